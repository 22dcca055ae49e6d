using Csmr.Machines;
using Csmr.Replication.Paxos;

namespace Csmr.Unit.Tests.Replication;

/// <summary>Groups of real nodes that get ticks or beats as their <see cref="IdleRule"/> says, with random calls and wake-ups.</summary>
public sealed class IdleTests
{
    private const int Seeds = 30;
    private const int BeatTicks = 40;
    private const int ElectionTicks = 40;

    [Fact]
    public void Group_IsCalledAndWokenAtAnyTime_NobodyStandsForElection()
    {
        foreach (var group in MakeGroups())
        {
            var calls = 0;
            for (var step = 0; step < 30; step++)
            {
                group.Run(group.Random.Next(2) == 0 ? group.Random.Next(200) : group.Random.Next(70, 90));
                switch (group.Random.Next(3))
                {
                    case 0:
                        group.Call(leader => group.Nodes.Propose(leader, $"{calls++}"));
                        break;
                    case 1:
                        group.Call(leader => group.Nodes.Read(leader));
                        break;
                    default:
                        group.WakeFollowers(static random => random.Next(3) > 0);
                        break;
                }
            }

            group.Run(4);
            Assert.DoesNotContain(group.Nodes.Sent, static message => message is PreVote);
            Assert.All(group.Nodes.Delivered, delivered => Assert.Equal(calls, delivered.Count));
        }
    }

    [Fact]
    public void Group_HasNoWork_IsIdleSoonAndSendsOneHeartbeatForEachBeat()
    {
        const int Beats = 20;
        foreach (var group in MakeGroups())
        {
            group.Call(leader => group.Nodes.Propose(leader, "last"));
            group.Run(IdleRule.LeaderTicks + 5);
            group.Nodes.Sent.Clear();
            for (var tick = 0; tick < Beats * BeatTicks; tick++)
            {
                Assert.All(group.Rules, static rule => Assert.True(rule.IsIdle));
                group.Run(1);
            }

            Assert.Equal(Beats * 2 * (group.Rules.Length - 1), group.Nodes.Sent.Count);
        }
    }

    [Fact]
    public void Leader_DiesWhileIdle_IsReplacedAfterSomeBeatsOrSoonAfterAWakeUp()
    {
        foreach (var (index, group) in MakeGroups().Index())
        {
            group.Run(200 + group.Random.Next(BeatTicks));
            group.Nodes.Crash(group.Nodes.Leader);
            var isWoken = index % 3 == 0;
            group.WakeFollowers(_ => isWoken);
            group.Run((isWoken ? 0 : 5 * BeatTicks) + (3 * ElectionTicks));
            Assert.True(group.Nodes.Leader >= 0 && group.Nodes.Nodes[group.Nodes.Leader].Status.IsServing);
        }
    }

    [Fact]
    public void Followers_DieWhileIdle_TheLeaderStepsDownAfterSomeBeats()
    {
        foreach (var group in MakeGroups())
        {
            group.Run(200 + group.Random.Next(BeatTicks));
            var leader = group.Nodes.Leader;
            foreach (var follower in Enumerable.Range(0, group.Rules.Length).Where(i => i != leader))
            {
                group.Nodes.Crash(follower);
            }

            group.Run((4 * BeatTicks) + ElectionTicks);
            Assert.Equal(-1, group.Nodes.Leader);
        }
    }

    /// <summary>A replica of an older release would miss the heartbeats.</summary>
    [Fact]
    public void Group_BelowTheLevel_StaysAwake()
    {
        var group = new PacedGroup(seed: 0, Replay.GroupsIdle - 1);
        group.Run(300);
        Assert.DoesNotContain(group.Rules, static rule => rule.IsIdle);
    }

    [Fact]
    public void Leader_WhoseHostHasWork_StaysAwake()
    {
        var group = new PacedGroup(seed: 0, Replay.GroupsIdle) { LeaderHasWork = true };
        group.Run(300);
        Assert.Equal([group.Nodes.Leader], Enumerable.Range(0, 3).Where(i => !group.Rules[i].IsIdle));
    }

    private static IEnumerable<PacedGroup> MakeGroups() =>
        Enumerable.Range(0, Seeds).Select(static seed => new PacedGroup(seed, Replay.GroupsIdle));

    /// <summary>Each host has its beats at other moments. Every second wake-up of a follower for its leader is lost.</summary>
    private sealed class PacedGroup
    {
        private readonly int[] _phases;
        private readonly int[] _wakeUps;

        public PacedGroup(int seed, int level)
        {
            var size = seed % 2 == 0 ? 3 : 5;
            (Random, _wakeUps) = (new Random(seed), new int[size]);
            Nodes = new NodeGroup(size, adjust: options => options with { Seed = (ulong)Random.Next(), LagSlotsMax = 128 });
            Nodes.ElectLeader();
            Nodes.Tick(10);
            var leader = Nodes.Nodes[Nodes.Leader];
            Assert.Null(leader.Change(token: -1, leader.Configuration.Raised(level, leader.Configuration.MachineVersion), Nodes.Now(0)));
            Nodes.Tick(10);

            _phases = [.. Nodes.Nodes.Select(_ => Random.Next(BeatTicks))];
            Rules = [.. Nodes.Nodes.Select(static node => new IdleRule(node))];
            Array.Fill(Nodes.StandsStill, value: true);
            Nodes.Sent.Clear();
            Nodes.Loses = (from, to, message) =>
            {
                Rules[to.Ordinal].OnMessage(from, message);
                return false;
            };
        }

        public Random Random { get; }

        public NodeGroup Nodes { get; }

        public IdleRule[] Rules { get; }

        public bool LeaderHasWork { get; init; }

        public void Call(Action<int> call)
        {
            Rules[Nodes.Leader].Wake();
            call(Nodes.Leader);
            Nodes.Settle();
        }

        public void WakeFollowers(Func<Random, bool> isChosen)
        {
            foreach (var i in Enumerable.Range(0, Rules.Length).Where(i => i != Nodes.Leader && isChosen(Random)))
            {
                Rules[i].Wake();
            }
        }

        public void Run(int ticks)
        {
            for (var tick = 0; tick < ticks; tick++)
            {
                for (var i = 0; i < Rules.Length; i++)
                {
                    var beat = Nodes.Ticks % BeatTicks == _phases[i] ? Nodes.Nodes[i].Options.HeartbeatTicks : 0;
                    for (var left = Rules[i].IsIdle ? beat : 1; left > 0 && !Nodes.IsDown[i]; left--)
                    {
                        Tick(i);
                    }
                }

                Nodes.Tick();
            }
        }

        private void Tick(int i)
        {
            Nodes.Nodes[i].Tick(Nodes.Now(i));
            Rules[i].OnTick(LeaderHasWork && i == Nodes.Leader);
            if (Rules[i].LeaderToWake is { } leader && ++_wakeUps[i] % 2 == 0)
            {
                Rules[leader.Ordinal].Wake();
            }
        }
    }
}
