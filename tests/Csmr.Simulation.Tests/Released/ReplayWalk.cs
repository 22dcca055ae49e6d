using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// A simulated run of all groups of a composition, of which each is only its log. Gateways of either build send calls; commands and messages between groups are lost, doubled,
/// late and damaged; states are cut, restored and moved; members change. Two builds execute each log (<see cref="TwinGroup"/>). The seed decides everything.
/// </summary>
/// <param name="plan">The composition, as today's build has it.</param>
/// <param name="builds">The composition, as today's build and another one have it.</param>
/// <param name="latest">The composition, as the latest release has it.</param>
/// <param name="level">The newest level that both builds know. The groups are raised to it.</param>
/// <param name="reached">Counts what the runs have come to.</param>
internal sealed partial class ReplayWalk(Plan plan, IBuiltPlan[] builds, Lazy<IBuiltPlan> latest, int level, Reached reached)
{
    private const int StepsMax = 500;
    private const int GatewayCount = 2;

    private readonly List<Flight> _flights = [];
    private readonly List<Flight> _sent = [];
    private readonly Dictionary<SessionId, long> _sequences = [];
    private readonly IBuiltGateway[][] _gateways = [.. Enumerable.Range(0, GatewayCount).Select(_ => Array.ConvertAll(builds, static build => build.OpenGateway()))];
    private readonly Dictionary<string, TwinGroup> _groups = new(StringComparer.Ordinal);
    private SimulationRandom _random = new(0);
    private InvocationGenerator _arguments = null!;
    private OperationPlan[] _operations = [];
    private bool _isDamaged;
    private bool _hasDamagedMove;
    private long _step;
    private long _entries;
    private long _answers;
    private ulong _trace;

    /// <summary>Runs a seed.</summary>
    /// <param name="seed">The seed.</param>
    /// <returns>How it ended.</returns>
    public RunOutcome Run(ulong seed)
    {
        Violation? violation = null;
        try
        {
            Begin(seed);
            for (_step = 0; _step < StepsMax; _step++)
            {
                RaiseInTime();
                Step();
                ProposeDue();
                DeclareOverdue();
                DeliverMessages();
            }

            End();
            LoadDamagedStates();
        }
        catch (InvariantBrokenException) when (_hasDamagedMove && _groups.Values.Any(static group => group.BothStoppedAt == "P1"))
        {
            // A damaged move may drop other keys than it has packed. A replica must stop before that, and both have.
            reached.Add("stopped by a damaged move");
        }
        catch (OneNumberTwiceException)
        {
            reached.Add("a damaged state has one number twice");
        }
        catch (ViolationException) when (_groups.Values.FirstOrDefault(static one => one.DiffersOnBadState) is { } group)
        {
            // Two releases may differ on a bad state, so no build can agree with both. The latest one runs beside today's, and counts.
            reached.Add("releases differ on a bad state");
            var thrown = Record.Exception(() => group.ReplayBeside(latest.Value));
            violation = thrown is null or OneNumberTwiceException ? null : Violation.Of(thrown, _step);
        }
        catch (Exception exception)
        {
            violation = Violation.Of(exception, _step);
        }

        return new RunOutcome("released", seed, violation, _trace, _entries, _answers, 0);
    }

    /// <summary>What is under way comes to its end, as far as it can.</summary>
    private void End()
    {
        for (var round = 0; round < 8; round++)
        {
            foreach (var flight in _flights.ToArray())
            {
                _flights.Remove(flight);
                Execute(_groups[flight.Group], [flight]);
            }

            foreach (var group in _groups.Values)
            {
                SendMessages(group, bytesMax: 100_000);
            }
        }

        foreach (var group in _groups.Values)
        {
            group.Restart();
        }
    }

    private void Begin(ulong seed)
    {
        _random = new SimulationRandom(seed);
        _arguments = new InvocationGenerator(plan.Groups[0].Definition, (int)seed);
        _isDamaged = _random.Chance(250);
        var isSmall = _random.Chance(200);
        foreach (var group in plan.Groups)
        {
            _groups.Add(group.Id.Name, new TwinGroup(group, builds, isSmall) { TimeMs = 1_000_000 + _random.Below(1000) });
        }

        // Those that begin at a few services, so that calls meet each other.
        _operations = [.. plan.Operations.GroupBy(static operation => operation.Steps[0].Service).OrderBy(_ => _random.Next()).Take(_random.Below(3) + 2).SelectMany(static service => service)];
        PlanRaises();
    }

    private void Step()
    {
        var what = _random.Below(1000);
        if (what < 300)
        {
            Call();
        }
        else if (what < 340)
        {
            CallDirectly();
        }
        else if (what < 390 && _sent.Count > 0)
        {
            _flights.Add(Again(_sent[_random.Below(_sent.Count)]));
        }
        else if (what < 400 && _isDamaged && _sent.Count > 0)
        {
            _flights.Add(Damaged(_sent[_random.Below(_sent.Count)]));
        }
        else if (what < 415)
        {
            Cut();
        }
        else if (what < 430)
        {
            Restore();
        }
        else if (what < 455)
        {
            Move();
        }
        else if (what < 465)
        {
            ChangeMembers(Any());
        }
        else if (what < 475)
        {
            // Leases end, and kept results, at some groups sooner than at others.
            Any().TimeMs += _random.Between(500, _random.Chance(100) ? 100_000_000 : 30_000);
        }
        else if (what < 485)
        {
            Any().Restart();
        }
        else if (what < 760 && _flights.Count > 0)
        {
            Deliver();
        }
        else
        {
            // Whoever has something to say; else an operation over several groups would hardly ever come to its end.
            var waiting = _groups.Values.Where(group => group.Outgoing().Any(to => to.Newest > group.Known.GetValueOrDefault(to.To))).ToArray();
            SendMessages(waiting.Length > 0 ? waiting[_random.Below(waiting.Length)] : Any(), _random.Chance(300) ? 1 : 100_000);
        }
    }

    private TwinGroup Any() => _groups.Values.ElementAt(_random.Below(_groups.Count));

    /// <summary>One or more of the proposals on their way to a group become its next entry.</summary>
    private void Deliver()
    {
        var first = _flights[_random.Below(_flights.Count)];
        var gathered = new List<Flight> { first };
        while (_random.Chance(300) && _flights.Find(flight => flight.Group == first.Group && !gathered.Contains(flight)) is { } next)
        {
            gathered.Add(next);
        }

        foreach (var flight in gathered.Where(_ => !_random.Chance(50)))
        {
            _flights.Remove(flight);
        }

        Execute(_groups[first.Group], gathered);
    }

    private void Execute(TwinGroup group, IReadOnlyList<Flight> flights)
    {
        group.TimeMs += _random.Below(20);
        var done = group.Execute(Entry.Pack(group.TimeMs, [.. flights.Select(static flight => (ReadOnlyMemory<byte>)flight.Proposal)]));
        (_entries, _trace) = (_entries + 1, Digests.Add(_trace, done.Digest));
        Keep(group, done.Cuts);
        for (var i = 0; i < flights.Count; i++)
        {
            if (flights[i].From is { } from)
            {
                _groups[from].Known[group.Name] = ReplicatedMachine.ReadReceived(done.Replies[i]);
            }
            else if (flights[i].Commands > 0)
            {
                var commands = CommandBatch.Read(flights[i].Proposal);
                Hear(CommandBatch.ReadReplies(done.Replies[i], commands.Length), commands);
            }
        }
    }

    private void Hear(CommandReply[] replies, Command[]? commands = null)
    {
        _answers += replies.Length;
        for (var i = 0; i < replies.Length; i++)
        {
            var reply = replies[i];
            reached.Add(reply, commands?[i].IsComposite ?? false, commands is null ? null : _jobs.GetValueOrDefault(commands[i].Id));
            if (reply.Outcome is { } outcome)
            {
                CountEffect(commands?[i].Id, outcome);
                _arguments.See(outcome);
            }
            else if (reply.Moved is { } moved)
            {
                _moved.Add(moved);
                var writer = new WireWriter();
                CommandBatch.WriteReply(reply, writer);
                Array.ForEach(_gateways[_random.Below(GatewayCount)], gateway => gateway.Learn(writer.ToArray()));
            }
        }
    }

    /// <summary>A leader sends what lies in the outboxes, from where it knows or, being new, from the beginning.</summary>
    private void SendMessages(TwinGroup from, int bytesMax)
    {
        // What was damaged may name groups that there are not.
        foreach (var (to, newest) in from.Outgoing().Where(waiting => _groups.ContainsKey(waiting.To)))
        {
            var known = _random.Chance(100) ? 0 : from.Known.GetValueOrDefault(to);
            Execute(
                known >= newest ? from : _groups[to],
                [known >= newest ? new Flight(from.Name, ReplicatedMachine.PackReceived(new GroupId(to), known), 0) : new Flight(to, from.PackOutgoing(to, known, bytesMax), 0) { From = from.Name }]);
        }
    }

    private void ChangeMembers(TwinGroup group)
    {
        var (now, any) = (group.Configuration, group.Configuration.Members[_random.Below(group.Configuration.Members.Count)]);
        var next = _random.Below(3) switch
        {
            0 => now.With($"n{_random.Below(9)}", _random.Chance(300)),
            1 => now.WithVoter(any.Id),
            _ when now.Members.Count > 2 => now.Without(any.Id),
            _ => now,
        };
        group.Execute(Entry.Pack(group.TimeMs, next));
        group.Configuration = next;
        reached.Add("members changed");
    }

    /// <summary>A proposal on its way to a group.</summary>
    /// <param name="Group">The group.</param>
    /// <param name="Proposal">The packed proposal.</param>
    /// <param name="Commands">How many commands it has; 0 for messages of a group, and for what was damaged.</param>
    private sealed record Flight(string Group, byte[] Proposal, int Commands)
    {
        /// <summary>The group whose messages it has.</summary>
        public string? From { get; init; }
    }
}
