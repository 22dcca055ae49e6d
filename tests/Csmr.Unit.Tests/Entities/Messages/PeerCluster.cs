using System.Text.Json;
using Csmr.Calls;
using Csmr.Calls.Messages;
using Csmr.Composition.Compiling;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Services;
using Csmr.TestKit.Released;
using Csmr.Unit.Tests.Changes;
using Csmr.Unit.Tests.Services;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>Groups of <see cref="Peer"/> and a queue, with the planner of real leaders. Proposals arrive late and in any order.</summary>
internal sealed class PeerCluster : IKeyLocations
{
    private const long OverdueMs = 3000;

    private readonly Random _random;
    private readonly Dictionary<PeerGroup, DeliveryPlanner> _planners;
    private readonly List<Delivery> _deliveries = [];
    private ulong _requests;

    /// <summary>The borders divide the keys: <c>["m"]</c> gives two groups.</summary>
    public PeerCluster(Random random, string[] borders, int level = Levels.Newest)
        : this(random, CompilePeers(borders), level)
    {
    }

    /// <summary>Runs other machines in the same way.</summary>
    public PeerCluster(Random random, Plan plan, int level = Levels.Newest, IBuilds? builds = null)
    {
        _random = random;
        Plan = plan;
        Groups = [.. Plan.Groups.Select(group => new PeerGroup(group, level, group.Definition.IsEntity ? builds : null))];
        _planners = Groups.ToDictionary(static group => group, _ => new DeliveryPlanner(Plan, this));
    }

    public Plan Plan { get; set; }

    /// <summary>The queue, and then the peers.</summary>
    public PeerGroup[] Groups { get; }

    public long NowMs { get; set; } = 1_000_000;

    /// <summary>The trace of the next commands.</summary>
    public string? Trace { get; set; }

    /// <summary>Whether the next commands forbid growth.</summary>
    public bool IsFull { get; set; }

    /// <summary>Whether each call allows tentative steps, and not each second one.</summary>
    public bool IsAlwaysTentative { get; set; }

    /// <summary>The most bytes that one group sends to another at once.</summary>
    public int ChannelBytesMax { get; init; } = int.MaxValue;

    public bool IsEmpty => false;

    public bool IsQuiet => Array.TrueForAll(Groups, static group =>
        group.Coming.Count == 0 && !group.Leader.Pending.Any() && GroupOutboxes.FindDueTime(group.Leader) == long.MaxValue);

    public static string Manifest(string body) => $"apiVersion: csmr/v3\nkind: Composition\nmetadata: {{name: peers}}\n{body}";

    public static CompilationResult Compile(string body) => ManifestCompiler.Compile(
        ManifestSource.FromText("peers.yaml", Manifest(body)), ShippedMachines.Catalog.With(MachineAssemblies.GetEntity(typeof(Peer))));

    public static Plan CompilePeers(string[] borders, int jobsMax = 100_000, string group = "peers")
    {
        var ranges = string.Concat(borders.Select(static border => $"to: {border}}}, {{from: {border}, "));
        var compiled = Compile($$$"""
            services:
              peers: {machine: peer, group: {{{group}}}, partitions: {ranges: [{ {{{ranges}}} }]}}
              jobs: {machine: queue, settings: {jobsMax: {{{jobsMax}}} }}
            compose:
              api:
                extend: peers
                operations:
                  tell-both:
                    in: {key: string, to: string, isUndone: bool}
                    steps:
                      - {id: one, call: peers.tell, with: {key: $in.key, to: $in.to}}
                      - {id: other, call: peers.tell, with: {key: $in.to, to: $in.key}}
                      - {call: peers.refuse, with: {key: $in.to}, when: $in.isUndone}
                    return: $one.result
            expose: [api, jobs]
            """);
        return compiled.Plan ?? throw new InvalidOperationException(string.Join('\n', compiled.Findings));
    }

    public KeyLocation Find(GroupId originalGroup, string key) =>
        Groups.Select(group => group.Leader.Executor.Locations.Find(originalGroup, key)).MaxBy(static range => range?.Epoch) is { } newest
            ? new KeyLocation(originalGroup, newest.Group, newest.Epoch)
            : FindFirst(originalGroup);

    public KeyLocation FindFirst(GroupId shard) => new(shard, Plan.Shard(shard)?.Group ?? shard, Epoch: 0);

    /// <summary>Sends a call on its way.</summary>
    public void Call(string operation, object arguments) => Send(Bind(operation, arguments).Call);

    /// <summary>Has a call with one step executed in the next entry.</summary>
    public CommandReply Execute(string operation, object arguments) => Execute(Bind(operation, arguments));

    public Value Execute(GroupId group, OperationDefinition operation, params Value[] arguments) =>
        Execute(new PlanRun(MessagePlans.Single(group, operation, arguments), [], this)).Outcome?.Fields[0] ?? Value.Null;

    public CommandReply Execute(GroupId group, byte[] invocation) =>
        CommandBatch.ReadReplies(Get(group).Apply(new Entry(NowMs, [FollowedGroup.Pack(MakeCommand(invocation))]))[0], 1)[0];

    public JsonElement? Read(string key)
    {
        var state = Assert.IsType<Outcome>(Execute("read-peer", new { key }).Outcome).Fields[0];
        return state.IsNull ? null : JsonElement.Parse(state.AsJson());
    }

    public FailedMessage[] ListFailed() => [.. Groups.Skip(1).Where(static group => !group.IsDown).SelectMany(group =>
        OutboxPage.Read(Execute(group.Plan.Id, MessageOperations.List, Value.Of(""), Value.Of(""), Value.Of(0), Value.Of(999))).Failed)];

    public void Move(GroupId home, string from, string? to, GroupId into)
    {
        var source = Find(home, from).Group;
        if (source != into)
        {
            GroupId[] both = string.CompareOrdinal(source.Name, into.Name) < 0 ? [source, into] : [into, source];
            var program = TransferPrograms.Move(home, from, to, Array.IndexOf(both, source), into, source);
            Get(source).Coming.Add(FollowedGroup.Pack(MakeCommand(both, program)));
        }
    }

    public void Cut() =>
        Groups[0].Coming.Add(FollowedGroup.Pack(
            MakeCommand([.. Plan.Groups.Select(static group => group.Id)], TransferPrograms.Cut(Plan.Groups, $"cut{_requests}"))));

    /// <summary>Sends a switch of builds on its way.</summary>
    public RequestId SwitchBuild(PeerGroup group)
    {
        var command = MakeCommand(BuildSwitch.Pack("next", "next"));
        group.Coming.Add(FollowedGroup.Pack(command));
        return command.Id;
    }

    /// <summary>The batches of the old leader are still on their way.</summary>
    public void FailOver(PeerGroup group)
    {
        group.Restart();
        _planners[group] = new DeliveryPlanner(Plan, this);
    }

    /// <summary>Lets one group execute an entry, and its leader deliver.</summary>
    public void Step()
    {
        NowMs += 10;
        if (Groups[_random.Next(Groups.Length)] is not { IsDown: false } group)
        {
            return;
        }

        var arrived = group.Coming.FindAll(_ => _random.Next(3) > 0);
        group.Coming.RemoveAll(arrived.Contains);
        arrived.AddRange(group.Leader.FindOldestWaitMs() < NowMs - OverdueMs ? [new CallsOverdue(NowMs - OverdueMs).Pack()] : []);
        group.Apply(new Entry(NowMs, [.. arrived]));
        Transmit(group);
        _deliveries.ToList().ForEach(Follow);
        _planners[group].Begin(GroupOutboxes.Capture(group.Leader), NowMs).ForEach(round => SendNext(_planners[group], round));
    }

    /// <summary>Finds a group that has begun a delivery to another one in the last step.</summary>
    public PeerGroup? FindBeginningSender() => Array.Find(Groups, group =>
        _deliveries.Exists(one => one.Planner == _planners[group] && one.SinceMs == NowMs && one.Groups.Count > 1));

    public void CheckIndexes()
    {
        foreach (var (_, machine) in Groups.SelectMany(static group => group.Leader.Executor.Locations.Machines))
        {
            machine.CheckIndexes();
        }
    }

    public void RunUntil(Func<bool> isReached, string what, int seconds = 60)
    {
        for (var steps = 0; !isReached(); steps++)
        {
            if (steps == 100 * seconds)
            {
                Assert.Fail($"in {seconds} s, this has not happened: {what}\n{string.Join('\n', Groups.Select(Describe))}");
            }

            Step();
        }
    }

    public void Pass(int seconds)
    {
        for (var steps = 0; steps < 100 * seconds; steps++)
        {
            Step();
        }
    }

    /// <summary>Counts the coins of all keys, without a call.</summary>
    public int CountCoins() => Groups.Skip(1).SelectMany(static group => group.Leader.Executor.Locations.Machines)
        .SelectMany(static one => ((Csmr.Changes.IFollowableStore)one.Machine).ReadFrom(""))
        .Sum(static stored => JsonElement.Parse(stored.Value.Span).GetProperty("coins").GetInt32());

    /// <summary>Has a write executed that may have to wait, and returns its last reply.</summary>
    public CommandReplyKind Await(string operation, object arguments, int seconds)
    {
        Assert.True(Bind(operation, arguments).TryNext(out var step));
        var command = MakeCommand(step.Pack());
        var group = Get(step.Group);
        var kind = CommandBatch.ReadReplies(group.Apply(new Entry(NowMs, [FollowedGroup.Pack(command)]))[0], 1)[0].Kind;
        for (var steps = 0; kind == CommandReplyKind.Waiting && steps < 100 * seconds; steps++)
        {
            Step();
            kind = group.Leader.FindAwaited(command.Id)?.Kind ?? CommandReplyKind.Blocked;
        }

        return kind == CommandReplyKind.Replayed ? CommandReplyKind.Executed : kind;
    }

    public void Settle() => RunUntil(() => IsQuiet, "no message waits");

    /// <summary>Restores a checkpoint of a cluster with the same services. Their partitions may differ.</summary>
    public void Restore(PeerCluster other, string checkpoint)
    {
        foreach (var group in Groups)
        {
            var service = group.Plan.Shards[0].Service;
            var items = other.Groups.Where(one => one.Plan.Shards[0].Service == service).SelectMany(one => one.ListItems(checkpoint));
            var (part, id) = (new WireWriter(), Value.Of("id"));
            foreach (var item in items.Where(one => one.Key is null || group.Has(one.Key)))
            {
                StateCut.Write(part, item);
            }

            byte[][] steps =
            [
                TransferOperations.Pack(TransferOperations.Stage, id, Value.Of(group.Leader.Executor.Factory.Version)),
                TransferOperations.Pack(TransferOperations.Load, id, Value.Of(0), Value.OfJson(part.ToArray())),
                TransferOperations.Pack(TransferOperations.Commit, id),
            ];
            Assert.All(steps, step => Assert.Equal("", Execute(group.Plan.Id, step).Outcome!.Message));
        }
    }

    private string Describe(PeerGroup group) =>
        $"{group.Plan.Id}: {GroupOutboxes.Capture(group.Leader).Measure(NowMs)}, {group.Leader.Pending.Count()} pending calls";

    private PeerGroup Get(GroupId id) => Groups.Single(group => group.Plan.Id == id);

    private void Transmit(PeerGroup from)
    {
        var channels = new List<(GroupId To, long Oldest, long Newest)>();
        from.Leader.ListOutgoing(channels);
        foreach (var (to, _, _) in channels.Where(channel => !Get(channel.To).IsDown && _random.Next(3) > 0))
        {
            var reply = Get(to).Apply(new Entry(NowMs, [from.Leader.PackOutgoing(to, 0, ChannelBytesMax)]))[0];
            from.Coming.Add(ReplicatedMachine.PackReceived(to, ReplicatedMachine.ReadReceived(reply)));
        }
    }

    private PlanRun Bind(string operation, object arguments)
    {
        var plan = Plan.Operations.Single(known => known.Name == operation);
        Assert.True(ArgumentBinder.TryBind(plan.Parameters, JsonSerializer.SerializeToUtf8Bytes(arguments), out var values, out _));
        return new PlanRun(plan, values, this);
    }

    private CommandReply Execute(PlanRun run)
    {
        Assert.True(run.TryNext(out var step));
        return Execute(step.Group, step.Pack());
    }

    private void SendNext(DeliveryPlanner planner, DeliveryRound round)
    {
        if (round.Batches is [var batch, ..])
        {
            var call = CompositeCall.Of(EarlierCalls.OfDelivery(round.ToPlan(batch), Groups[0].Leader.Level), [], this);
            _deliveries.Add(new Delivery(planner, round, Send(call), call.Destinations, NowMs, NowMs + _random.Next(100, 2000)));
        }
        else
        {
            planner.End(round);
        }
    }

    private void Follow(Delivery one)
    {
        var answers = one.Groups.Select(group => Get(group).Leader.FindAwaited(one.Id)?.Outcome).ToList();
        var isDone = answers.TrueForAll(static answer => answer is not null);
        if (isDone || NowMs > one.UntilMs)
        {
            _deliveries.Remove(one);
            var last = isDone ? answers.SelectMany(static answer => MulticastCall.ReadResults(answer!)).MaxBy(static step => step.Step) : default;
            var isBudgetUsed = isDone && last.Result.Outcome is { IsDone: true, Fields: [{ IsNull: false }] };
            one.Planner.EndBatch(one.Round, new BatchEnd(isDone, isBudgetUsed, NowMs - one.SinceMs));
            SendNext(one.Planner, one.Round);
        }
    }

    private RequestId Send(CompositeCall call)
    {
        var command = MakeCommand(call.Destinations, call.Program) with
        {
            SuggestedClock = (long)_requests * 10,
            AllowsTentative = _random.Next(2) == 0 || IsAlwaysTentative,
        };
        call.Destinations.ToList().ForEach(group => Get(group).Coming.Add(FollowedGroup.Pack(command)));
        return command.Id;
    }

    private Command MakeCommand(IReadOnlyList<GroupId> groups, CompositeProgram program)
    {
        var call = new MulticastCall(groups, program.ToBytes());
        var packed = (call with { Request = MulticastCall.GetRequestFingerprint(call.Pack()) }).Pack();
        var giveUp = Groups[0].Leader.Level < Replay.GivesCallsUp ? GiveUpRule.Never : GiveUpRules.Choose(readsOnly: false, program);
        return MakeCommand(packed) with { IsComposite = true, GiveUp = giveUp };
    }

    private Command MakeCommand(byte[] packed) =>
        new(new RequestId(new SessionId(1, ++_requests), 1, 0), NowMs + 60_000, 0, false, packed) { Trace = Trace, MustNotGrow = IsFull };

    private sealed record Delivery(
        DeliveryPlanner Planner, DeliveryRound Round, RequestId Id, IReadOnlyList<GroupId> Groups, long SinceMs, long UntilMs);
}
