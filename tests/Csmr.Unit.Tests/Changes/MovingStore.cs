using System.Text.Json;
using Csmr.Calls;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Ports;
using Csmr.Unit.Tests.Composition;

namespace Csmr.Unit.Tests.Changes;

/// <summary>A store of two groups and a spare one. Calls, moves and the messages between the groups arrive in any order.</summary>
internal sealed class MovingStore(
    Random random, Plan composition, IBuilds? builds = null, bool hasFollowers = true, Func<GroupPlan, IBuilds?>? findBuilds = null)
    : IKeyLocations
{
    private readonly List<(FollowedGroup To, byte[] Proposal)> _underWay = [];
    private readonly List<Func<bool>> _awaited = [];
    private ulong _requests;

    public MovingStore(Random random)
        : this(random, Plan)
    {
    }

    public static Plan Plan { get; } = ShippedCompiler.CompileText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: walk}
        services:
          store: {machine: kv, partitions: {hash: {groups: 2}}, spares: 1}
          other: {machine: kv}
        compose:
          api:
            extend: store
            operations:
              add-two:
                in: {one: string, other: string, amount: long, second: long}
                steps:
                  - {id: one, call: store.add, with: {key: $in.one, amount: $in.amount}}
                  - {id: other, call: store.add, with: {key: $in.other, amount: $in.second, maximum: 999}}
                return: {ok: true}
              wipe-in-vain:
                in: {prefix: string}
                steps:
                  - {id: wipe, call: store.delete-all, require: {atLeast: [$wipe.count, 1000]}}
                return: {ok: true}
        expose: [api]
        changes: [store]
        """).Plan!;

    public static StoreGroups Store => Plan.Followed[0].All;

    /// <summary>The groups of the store in their order, and then the other one.</summary>
    public FollowedGroup[] Groups { get; } =
    [
        .. composition.Followed[0].All.Holders.Union(composition.Groups.Select(static group => group.Id).Where(static id => id.Name != "other"))
            .Append(new GroupId("other"))
            .Select(id => composition.Group(id)!)
            .Select(group => new FollowedGroup(group, builds: findBuilds?.Invoke(group) ?? builds, hasFollowers: hasFollowers)),
    ];

    public Plan GatewayPlan { get; set; } = composition;

    /// <summary>Whether calls allow tentative steps; null if each second one does.</summary>
    public bool? AllowsTentative { get; set; }

    /// <summary>Whether a method whose entities are in one group goes as one command; null if most do.</summary>
    public bool? SendsOneCommand { get; set; }

    public bool IsEmpty => false;

    private bool IsQuiet => _underWay.Count == 0 && !Groups.Any(static group => group.Leader.Pending.Any());

    /// <summary>Knows of a move as soon as one group does, which is earlier than any gateway.</summary>
    public KeyLocation Find(GroupId originalGroup, string key) => Groups.SelectMany(static group => group.Leader.KeyRanges)
        .Where(known => known.OriginalGroup == originalGroup && known.Range.Contains(key))
        .Select(known => new KeyLocation(originalGroup, known.Range.Group, known.Range.Epoch))
        .Append(FindFirst(originalGroup))
        .MaxBy(static location => location.Epoch);

    public KeyLocation FindFirst(GroupId shard) => new(shard, GatewayPlan.Shard(shard)?.Group ?? shard, Epoch: 0);

    /// <summary>Sends a call once. The check gets its answer, unless a move has made it void.</summary>
    public PlanRun Call(string operation, object arguments, Action<Outcome>? check = null)
    {
        var run = Bind(operation, arguments);
        if (run.Method is { Group: { } group } method && (SendsOneCommand ?? random.Next(3) > 0))
        {
            var command = new Command(new RequestId(new SessionId(1, ++_requests), 1, 0), 2_000_000, 0, false, method.Step.Pack());
            var called = Groups.Single(one => one.Id == group);
            _underWay.Add((called, FollowedGroup.Pack(command)));
            _awaited.Add(() => TryEnd(run, called, command.Id, check));
            return run;
        }

        var id = Send(run.Call.Destinations, run.Call.Program, run.Call.Destinations, AllowsTentative ?? random.Next(2) == 0);
        if (check is not null)
        {
            _awaited.Add(() => TryEnd((run, id, check)));
        }

        return run;
    }

    public OperationPlan FindPlan(string operation) => GatewayPlan.Operations.Single(known => known.Name == operation);

    public PlanRun Bind(string operation, object arguments)
    {
        var plan = FindPlan(operation);
        Assert.True(ArgumentBinder.TryBind(plan.Parameters, JsonSerializer.SerializeToUtf8Bytes(arguments), out var values, out _));
        return new PlanRun(plan, values, this);
    }

    public void Move(GroupId home, string from, string? to, GroupId into)
    {
        var source = Find(home, from).Group;
        GroupId[] both = [.. new[] { source, into }.Distinct().OrderBy(static group => group.Name, StringComparer.Ordinal)];
        if (both.Length == 2)
        {
            Send(both, TransferPrograms.Move(home, from, to, Array.IndexOf(both, source), into, source), [source], isTentative: false);
        }
    }

    /// <summary>The commands that are under way never arrive. Their groups hear of the calls from each other.</summary>
    public void LoseCalls() => _underWay.Clear();

    /// <summary>Has a group execute a command at once.</summary>
    public void Submit(FollowedGroup group, byte[] invocation)
    {
        var id = new RequestId(new SessionId(1, ++_requests), 1, 0);
        group.Apply(FollowedGroup.Pack(new Command(id, 2_000_000, 0, false, invocation)));
        Assert.True(group.Leader.FindAwaited(id)?.Outcome is { IsDone: true }, group.Leader.FindAwaited(id)?.Outcome?.Message);
    }

    /// <summary>Lets one group execute an entry with some of the calls and messages for it.</summary>
    public void Step(FollowedGroup? only = null)
    {
        var group = only ?? Groups[random.Next(Groups.Length - 1)];
        var arrived = _underWay.Where(sent => sent.To == group && (only is not null || random.Next(3) > 0)).ToList();
        _underWay.RemoveAll(arrived.Contains);
        var senders = Groups.Where(other => other != group && (only is not null || random.Next(3) > 0));
        group.Apply([.. arrived.Select(static sent => sent.Proposal), .. senders.SelectMany(sender => ListMessages(sender, group))]);
        _awaited.RemoveAll(static tryEnd => tryEnd());
    }

    public void Settle()
    {
        for (var round = 0; round < 2 || !IsQuiet; round++)
        {
            Assert.True(round < 200, "the calls do not end");
            Array.ForEach(Groups, Step);
        }
    }

    /// <summary>Executes a call while nothing else goes on.</summary>
    public Outcome Execute(string operation, object arguments)
    {
        Outcome? answer = null;
        for (var tries = 0; answer is null; tries++)
        {
            // A move that has given up holds calls back for a second.
            Assert.True(tries < 20, $"{operation} is not executed");
            Settle();
            Call(operation, arguments, outcome => answer = outcome);
            Settle();
        }

        return answer;
    }

    private static IEnumerable<byte[]> ListMessages(FollowedGroup from, FollowedGroup to)
    {
        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        from.Leader.ListOutgoing(outgoing);
        return outgoing.Where(channel => channel.To == to.Id).Select(_ => from.Leader.PackOutgoing(to.Id, 0, 1 << 20));
    }

    private static bool TryEnd(PlanRun run, FollowedGroup group, RequestId id, Action<Outcome>? check)
    {
        if (group.Leader.FindAwaited(id)?.Outcome is not { } outcome)
        {
            return false;
        }

        run.SettleMethod(outcome, group.Id);
        check?.Invoke(run.Result());
        return true;
    }

    private RequestId Send(IReadOnlyList<GroupId> groups, CompositeProgram program, IReadOnlyList<GroupId> receivers, bool isTentative)
    {
        var call = new MulticastCall(groups, program.ToBytes());
        var packed = (call with { Request = MulticastCall.GetRequestFingerprint(call.Pack()) }).Pack();
        var command = new Command(new RequestId(new SessionId(1, ++_requests), 1, 0), 2_000_000, 0, false, packed)
        {
            IsComposite = true,
            SuggestedClock = (long)_requests * 10,
            AllowsTentative = isTentative,
        };
        _underWay.AddRange(Groups.Where(group => receivers.Contains(group.Id)).Select(group => (group, FollowedGroup.Pack(command))));
        return command.Id;
    }

    private bool TryEnd((PlanRun Run, RequestId Id, Action<Outcome> Check) call)
    {
        FollowedGroup[] called = [.. Groups.Where(group => call.Run.Call.Destinations.Contains(group.Id))];
        var answers = Array.ConvertAll(called, group => group.Leader.FindAwaited(call.Id) is { Kind: not CommandReplyKind.Tentative } reply
            ? reply.Outcome : null);
        if (!Array.TrueForAll(answers, static answer => answer is { IsDone: true }))
        {
            return false;
        }

        foreach (var (step, result, _) in answers.SelectMany(static answer => MulticastCall.ReadResults(answer!))
            .Where(one => !call.Run.HasEnded(one.Step)))
        {
            call.Run.Settle(step, result.Outcome is { } outcome ? StepEnd.Of(outcome)
                : result.Kind == StepResultKind.Skipped ? StepEnd.Skipped : StepEnd.Undone);
        }

        // A gateway sends a plain call as a single command, so its run has no result.
        call.Check(call.Run.Trace is [{ Outcome: { } only }] ? only : call.Run.Result());
        return true;
    }
}
