using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Multicast;

/// <summary>
/// M15: counts the bytes that one atomic call puts into the logs, the memory and the snapshots of up to 64 groups. Its gateway may stop
/// after its first message, and all groups must still execute the call (M4).
/// </summary>
public sealed class CostSimulation
{
    /// <summary>The name of this simulation.</summary>
    public const string Engine = "cost";

    private const long TimeMs = 1_000_000;
    private const long RetentionMs = 100_000_000;

    // The figures of the invariant. They are not taken from the product, which must keep them.
    private const int WholeCopiesBytesMax = 256 << 10;
    private const int OutlineBytes = 4;
    private const int PairBytes = 200;
    private const int StepObjectBytes = 160;

    private readonly SimulationRandom _random;
    private readonly WalkedGroup[] _groups;
    private readonly List<byte[]> _replies = [];
    private long _requests;
    private long _logged;
    private long _held;
    private long _stored;

    private CostSimulation(ulong seed)
    {
        _random = new SimulationRandom(seed);
        var count = seed % 16 == 0 ? MulticastCall.DestinationsMax : _random.Below(15) + 2;
        _groups = [.. Enumerable.Range(0, count).Select(static number => new WalkedGroup(new GroupId($"g{number:00}"), RetentionMs))];
    }

    /// <summary>Runs a seed.</summary>
    public static RunOutcome Run(ulong seed)
    {
        var simulation = new CostSimulation(seed);
        Violation? violation = null;
        try
        {
            simulation.Run();
        }
        catch (Exception exception)
        {
            violation = Violation.Of(exception, 0);
        }

        return new RunOutcome(Engine, seed, violation, (ulong)simulation._logged, simulation._groups.Length, 1, 0);
    }

    private static long Measure(StepResult result)
    {
        var writer = new WireWriter();
        result.Write(writer);
        return writer.Length;
    }

    private static string MakeKey(int number, int bytes) => $"{number}".PadRight(bytes, 'k');

    private void Run()
    {
        // A small call may have large results. In a large call, the keys are the load.
        var hasLargeResults = _random.Chance(400);
        Array.ForEach(_groups, group => Prepare(group, lists: hasLargeResults ? 20 : 0));
        var steps = MakeSteps(hasLargeResults);
        var body = new MulticastCall([.. _groups.Select(static group => group.Id)], ListLanguage.Pack(steps)).Pack();
        var whole = MakeCommand(body) with
        {
            IsComposite = true,
            GiveUp = GiveUpRule.UntilPromised,
            SuggestedClock = TimeMs * 1000,
            AllowsTentative = true,
        };
        var storedBefore = MeasureSnapshots();
        _logged = 0;

        var results = Call(whole).SelectMany(MulticastCall.ReadResults).ToDictionary(static one => one.Step, static one => one.Result);

        var passed = steps.Where(static step => step.After >= 0).Where(step => steps[step.After].Group != step.Group)
            .Select(static step => (step.After, step.Group)).Distinct().Sum(need => Measure(results[need.After]));
        var bound = FindBound(body.Length, steps.Length) + passed;
        var own = results.Values.Sum(Measure);
        Require("logs", _logged, bound);
        Require("memory", _held, (2 * (bound + own)) + (_groups.Length * steps.Length * StepObjectBytes));
        Require("snapshots", _stored - storedBefore, 3 * (bound + own));
    }

    private long FindBound(long bytes, int steps)
    {
        var groups = _groups.Length;
        var outline = (steps * OutlineBytes) + _groups.Sum(static group => group.Id.Name.Length + 1);
        var copies = bytes * groups * (groups - 1) <= WholeCopiesBytesMax ? bytes * groups * groups : (2 * bytes) + (2 * groups * outline);
        return copies + (groups * groups * PairBytes);
    }

    private void Require(string place, long bytes, long bound)
    {
        if (bytes > bound)
        {
            throw new ViolationException("M15", $"a call over {_groups.Length} groups takes {bytes} bytes in their {place}, not {bound}");
        }
    }

    private void Prepare(WalkedGroup group, int lists)
    {
        group.Apply(Entry.Read(Entry.Pack(TimeMs, MulticastWalk.Raised)), _replies, isCopied: false);
        for (var list = 0; list < lists; list++)
        {
            Submit(group, MakeCommand(ListMachineType.Pack(ListMachineType.Append, list, MakeKey(list, 500))));
        }
    }

    private ListStep[] MakeSteps(bool hasLargeResults)
    {
        var steps = new ListStep[_groups.Length + (hasLargeResults ? 0 : _random.Below(300))];
        var keyBytes = _random.Chance(300) ? 4 : 1000;
        for (var step = 0; step < steps.Length; step++)
        {
            var invocation = hasLargeResults
                ? ListMachineType.Pack(ListMachineType.Scan, 0)
                : ListMachineType.Pack(ListMachineType.Append, step, MakeKey(step, keyBytes));
            var after = step > 0 && _random.Chance(300) ? _random.Below(step) : -1;
            steps[step] = new ListStep(step < _groups.Length ? step : _random.Below(_groups.Length), invocation, after);
        }

        return steps;
    }

    /// <summary>Sends a call, and returns the answers that the groups keep.</summary>
    private Outcome[] Call(Command whole)
    {
        var split = SplitCall.IsNeeded(whole.Invocation.Length, _groups.Length) ? ListLanguage.Split(whole) : null;
        var first = _groups[split?.Lead ?? _random.Below(_groups.Length)];
        var others = _random.Chance(500) ? _groups.Where(group => group != first).ToArray() : [];
        Submit(first, split?.ToLead() ?? whole);
        Array.ForEach(split is null ? others : [], group => Submit(group, whole));
        Exchange();
        Array.ForEach(split is null ? [] : others, group => Submit(group, split!.ToQuestion()));
        return Array.ConvertAll(_groups, group => group.Machine.Find(whole.Id)?.Outcome
            ?? throw new ViolationException("M4", $"{group.Id} has not executed the call"));
    }

    /// <summary>Each group sends its new messages, in any order of the channels, until none is left.</summary>
    private void Exchange()
    {
        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        for (var hasSent = true; hasSent;)
        {
            hasSent = false;
            _held = Math.Max(_held, _groups.Sum(static group => group.Machine.PendingBytes));
            _stored = Math.Max(_stored, MeasureSnapshots());
            foreach (var from in _groups.OrderBy(_ => _random.Next()).ToArray())
            {
                outgoing.Clear();
                from.Machine.ListOutgoing(outgoing);
                foreach (var (to, _, newest) in outgoing)
                {
                    hasSent |= Send(from, Array.FindIndex(_groups, group => group.Id == to), newest);
                }
            }
        }
    }

    private bool Send(WalkedGroup from, int to, long newest)
    {
        var known = from.Known.GetValueOrDefault(to);
        if (known < newest && _random.Chance(800))
        {
            var batch = from.Machine.PackOutgoing(_groups[to].Id, known, int.MaxValue);
            from.Known[to] = ReplicatedMachine.ReadReceived(Apply(_groups[to], batch));
        }

        return known < newest;
    }

    private long MeasureSnapshots() => _groups.Sum(static group => new ReplicaCopy(group.Machine).Snapshot().LongLength);

    private Command MakeCommand(byte[] invocation) =>
        new(new RequestId(new SessionId(7, (ulong)++_requests), 1), RetentionMs / 2, 0, false, invocation);

    private void Submit(WalkedGroup group, in Command command)
    {
        var writer = new WireWriter();
        CommandBatch.Write([command], writer);
        Apply(group, writer.ToArray());
    }

    private byte[] Apply(WalkedGroup group, byte[] proposal)
    {
        _logged += proposal.Length;
        group.Apply(new Entry(TimeMs, [proposal]), _replies, isCopied: false);
        return _replies[0];
    }
}
