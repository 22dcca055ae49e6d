using Csmr.Replication.Seeds;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Membership;

/// <summary>
/// The rules Y5 and Y6. The model is harsher than Orleans: each server tries to vote against each other one all the time, as if no probe
/// had an answer, and one vote is enough.
/// </summary>
public sealed class DeathVoteTests
{
    private const long StepMs = 500;
    private const long DeadAfterMs = 8_000;
    private const long CheckMs = 10_000;

    [Fact]
    public void Servers_UnderCutsOutagesAndKills_AreDeclaredDeadOnlyIfTheyAreGone() => Simulate([.. Enumerable.Range(1, 60)]);

    [Fact]
    [Trait("Long", "seeds")]
    public void Servers_WithManySeeds_AreDeclaredDeadOnlyIfTheyAreGone() => Simulate(FurtherSeeds.After(60, seeds: 400));

    private static void Simulate(int[] seeds) => FurtherSeeds.Run(seeds, static seed => new World(new SimulationRandom((ulong)seed)).Run());

    private sealed class Server(string name, bool hasReplicas, long phaseMs)
    {
        public string Name => name;

        public bool HasReplicas => hasReplicas;

        public long PhaseMs => phaseMs;

        public SignsOfLife Signs { get; } = new(DeadAfterMs);

        public HashSet<Server> CutFrom { get; } = [];

        public long Sign { get; set; }

        public bool IsJoining { get; set; }

        /// <summary>Until then it does not use the table: it stands still, or has no connection.</summary>
        public long AwayUntilMs { get; set; }
    }

    private sealed class World(SimulationRandom random)
    {
        private readonly List<Server> _servers = [];
        private long _nowMs;
        private long _tableSkewMs;

        public long Run()
        {
            var replicas = 2 + random.Below(4);
            _servers.AddRange(Enumerable.Range(0, replicas + 2).Select(i => new Server($"s{i}", i < replicas, StepMs * random.Below(20))));
            CutLinks();
            for (var faults = 0; faults < 6; faults++)
            {
                Disturb();
                Pass(CheckMs + (StepMs * random.Below(8)));
            }

            _servers.ForEach(static server => server.CutFrom.Clear());
            Pass(CheckMs);
            var victim = Pick();
            if (replicas > 2 && random.Chance(500))
            {
                _servers.ForEach(other => Cut(victim, other));
                Pass(SignsOfLife.CutOffMs);
                Pass(CheckMs + DeadAfterMs + SignsOfLife.RoundMs, victim);
            }
            else
            {
                victim.AwayUntilMs = long.MaxValue;
                Pass(DeadAfterMs + SignsOfLife.RoundMs, victim);
            }

            Assert.False(_servers.Contains(victim), $"Y6: {victim.Name} is not declared dead");
            return _nowMs;
        }

        private static void Cut(Server one, Server other)
        {
            one.CutFrom.Add(other);
            other.CutFrom.Add(one);
        }

        private Server Pick() => _servers[random.Below(_servers.Count)];

        // Any one link, or both gateways from half of the replica servers.
        private void CutLinks()
        {
            if (random.Chance(500))
            {
                Cut(Pick(), Pick());
                return;
            }

            _servers[..((_servers.Count - 1) / 2)].ForEach(replica => _servers[^2..].ForEach(gateway => Cut(replica, gateway)));
        }

        private void Disturb()
        {
            switch (random.Below(3))
            {
                case 0:
                    // The table is away. The servers find it again one after another.
                    var outageMs = StepMs * random.Below(60);
                    _servers.ForEach(server => server.AwayUntilMs = _nowMs + outageMs + (StepMs * random.Below(outageMs > 6_000 ? 10 : 3)));
                    Pass(outageMs);
                    break;
                case 1:
                    _tableSkewMs = random.Between(-3_600_000, 3_600_000);
                    break;
                default:
                    var slow = Pick();
                    slow.IsJoining = random.Chance(500);
                    slow.AwayUntilMs = _nowMs + (slow.IsJoining ? 18_000 : 4_000);
                    Pass(slow.AwayUntilMs - _nowMs + SignsOfLife.RoundMs);
                    slow.IsJoining = false;
                    break;
            }
        }

        private void Pass(long ms, Server? victim = null)
        {
            for (var endMs = _nowMs + ms; _nowMs < endMs;)
            {
                _nowMs += StepMs;
                foreach (var server in _servers.FindAll(server => server.AwayUntilMs <= _nowMs))
                {
                    Step(server);
                    if (_servers.Find(other => other != server
                        && server.Signs.MayVote(other.Name, other.Sign, other.IsJoining, _nowMs)) is { } dead)
                    {
                        Assert.True(dead == victim, $"Y5: {server.Name} declares {dead.Name} dead at {_nowMs} ms");
                        _servers.Remove(dead);
                    }
                }
            }
        }

        private void Step(Server server)
        {
            if ((_nowMs + server.PhaseMs) % SignsOfLife.RoundMs == 0)
            {
                server.Sign = server.Signs.IsWithheld ? server.Sign : _nowMs + _tableSkewMs;
                server.Signs.NoteRound(_servers.Select(static row => (row.Name, row.Sign)), _nowMs);
            }

            if ((_nowMs + server.PhaseMs) % CheckMs == 0)
            {
                var asked = _servers.FindAll(other => other != server && other.HasReplicas && server.Signs.IsFresh(other.Name, _nowMs));
                var unreached = asked.Count(server.CutFrom.Contains);
                server.Signs.NoteReach(asked.Count - unreached, unreached, _nowMs);
            }
        }
    }
}
