using System.Text;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Services;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Entities.Messages;

namespace Csmr.Unit.Tests.Replication;

/// <summary>FS8 and FS4: atomic calls that read a large value many times, and commands that wait for such calls.</summary>
public sealed class LongResultTests
{
    // The figures of the invariant. They are not taken from the product, which must keep them.
    private const int CallBytesMax = 16 << 20;
    private const int GroupBytesMax = 8 << 20;
    private const int ValueBytes = 1_000_000;

    private const long TimeMs = 1_000;
    private const string TooMuch = "step.too-much-to-answer";

    private static readonly Value Large = Value.OfJson(Encoding.UTF8.GetBytes($"\"{new string('v', ValueBytes - 2)}\""));

    private readonly Dictionary<(GroupId From, GroupId To), long> _received = [];
    private PeerGroup[] _groups = [];
    private PlanRun _run = null!;
    private ulong _requests;

    [Theory]
    [InlineData(0, 18)]
    [InlineData(18, 150, Traits = ["Long", "seeds"])]
    public void Call_WithManyLongResults_StaysWithinItsBytes_AndIsDoneWholeOrNotAtAll(int skipped, int seeds)
    {
        var refusals = FurtherSeeds.Run(FurtherSeeds.After(skipped, seeds), static seed => new LongResultTests().Simulate(seed));

        Assert.Equal([false, true], refusals.Distinct().Order());
    }

    [Theory]
    [InlineData(Levels.BoundsResults, 8)]
    [InlineData(Levels.BoundsResults - 1, 20)]
    public void TwentyReads_InOneGroup_EndAtTheLimit_ButOlderEntriesDoNot(int level, int executed)
    {
        var call = Start(1, level, Enumerable.Range(0, 20).Select(static step => Get(step, group: 0)));

        var results = Finish(Submit(call, new Random(1)), new Random(1));

        Assert.Equal(executed, results.Count(static one => WasExecuted(one.Result)));
    }

    [Theory]
    [InlineData(1, 8)]
    [InlineData(4, 16)]
    [InlineData(20, 0)]
    public void Operation_ThatKeepsItsSteps_DropsFurtherResults_AndStillWrites(int groups, int kept)
    {
        var reads = Enumerable.Range(0, 20).Select(step => Get(step, step % groups));
        var call = Start(groups, Levels.Newest, [.. reads, Put(20, group: 0, "1")], "onRefusal: keep");

        var results = Finish(Submit(call, new Random(1)), new Random(1));

        var failures = results.Select(static one => one.Result.Outcome!).Where(static outcome => !outcome.IsDone);
        Assert.Equal(Enumerable.Repeat((OutcomeKind.Fault, TooMuch), 20 - kept), failures.Select(static one => (one.Kind, one.Code)));
        Assert.True(results.Single(static one => one.Step == 20).Result.Outcome!.IsDone);
    }

    [Theory]
    [InlineData("g0.get, with: {key: large}", OutcomeKind.Refused)]
    [InlineData("g0.cas, with: {key: large, value: 1, expectedVersion: 0}, onRefusal: continue", OutcomeKind.Fault)]
    public void Gateway_ThatSendsTheStepsOneByOne_HoldsNoMoreThanTheLimit(string call, OutcomeKind ending)
    {
        Start(1, Levels.Newest, Enumerable.Range(0, 20).Select(step => $"{{id: s{step}, call: {call}}}"), "consistency: independent");

        while (_run.TryNext(out _))
        {
            _run.Answer(Outcome.Done(Large));
        }

        Assert.Equal(CallBytesMax / ValueBytes, _run.Trace.Count(static step => step.State == StepState.Done));
        Assert.Equal((ending, TooMuch), (_run.Result().Kind, _run.Result().Code));
    }

    [Fact]
    public void Write_BeforeTooManyReads_IsRolledBack()
    {
        var call = Start(1, Levels.Newest, [Put(0, group: 0, "1"), .. Enumerable.Range(1, 9).Select(static step => Get(step, group: 0))]);

        var results = Finish(Submit(call, new Random(1)), new Random(1));

        Assert.Equal((StepResultKind.Undone, TooMuch), (results[0].Result.Kind, results[^1].Result.Outcome!.Code));
    }

    [Theory]
    [InlineData(Levels.SharesPages, 16, true)]
    [InlineData(Levels.SharesPages, 17, false)]
    [InlineData(Levels.SharesPages - 1, 17, true)]
    public void GetMany_OverManyGroups_AnswersOnlyItsPart(int level, int keys, bool fits)
    {
        var others = string.Concat(Enumerable.Range(1, keys - 1).Select(static key => $", k{key}"));
        var puts = Enumerable.Range(1, 17).Select(static group => Put(group, group, "1"));
        var call = Start(18, level, [$"{{id: s0, call: g0.get-many, with: {{keys: [large{others}]}}}}", .. puts], "onRefusal: keep");

        var outcome = Finish(Submit(call, new Random(1)), new Random(1)).Single(static one => one.Step == 0).Result.Outcome!;

        Assert.Equal(fits, outcome.Code != "kv.answer-too-large");
    }

    [Fact]
    public void Write_ThatCannotBeRolledBack_IsNeverRefusedForEarlierResults()
    {
        string[] steps = [Put(0, group: 0, "1"), .. Enumerable.Range(1, 5).Select(static step => Get(step, group: 1)), Put(6, 1, "$s0.version")];
        var call = Start(2, Levels.Newest, steps);

        Assert.All(Finish(Submit(call, new Random(1)), new Random(1)), static one => Assert.True(one.Result.Outcome!.IsDone));
    }

    [Fact]
    public void Call_WithFewLongResults_NeedsNoVotes()
    {
        string[] steps = [Put(0, group: 0, "1"), .. Enumerable.Range(1, 6).Select(static step => Get(step, step % 2))];

        Assert.False(Start(2, Levels.Newest, steps).Program.IsUndoable);
    }

    [Theory]
    [InlineData(Levels.BoundsBatches, "xx........")]
    [InlineData(Levels.BoundsBatches - 1, "xxxxxxxxxx")]
    public void Commands_ThatWaitForOneCall_AreBoundedLikeABatch(int level, string executed)
    {
        var touch = "{id: s0, call: g0.touch, with: {key: large, ttlSeconds: 600}}";
        var call = ToCommand(Start(2, level, [touch, Get(1, group: 1)]));
        Apply(_groups[0], call);
        Command[] reads = [.. Enumerable.Range(0, 10).Select(_ => MakeCommand(TransferOperations.Pack("get", Value.Of("large"))))];
        Assert.All(reads, read => Assert.Equal(CommandReplyKind.Waiting, Apply(_groups[0], read).Kind));

        Send(_groups[0], _groups[1]);
        Send(_groups[1], _groups[0]);

        var replies = Array.ConvertAll(reads, read => _groups[0].Leader.FindAwaited(read.Id)!.Value);
        Assert.Equal(executed, string.Concat(replies.Select(static reply => reply.Kind == CommandReplyKind.Deferred ? '.' : 'x')));
        _groups[0].Restart();
        Assert.All(reads, read => Assert.Equal(Large, Apply(_groups[0], read).Outcome!.Fields[0]));
    }

    [Theory]
    [InlineData(0, 6)]
    [InlineData(6, 100, Traits = ["Long", "seeds"])]
    public void DeferredCommands_UnderNewLeadersAndRepeatedTries_AreExecutedOnce(int skipped, int seeds)
    {
        var deferred = FurtherSeeds.Run(FurtherSeeds.After(skipped, seeds), static seed => new LongResultTests().Defer(seed));

        Assert.Contains(true, deferred);
    }

    [Fact]
    public void Count_OfAStoreWithManyGroups_IsNotMarked()
    {
        const string Manifest = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: wide}
            services: {store: {machine: kv, partitions: {hash: {groups: 8}}}}
            expose: [store]
            """;
        var count = ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", Manifest), ShippedMachines.Catalog).Plan!.Operations
            .Single(static operation => operation.Name == "count");

        var call = new PlanRun(count, [.. count.Parameters.Select(static one => one.Name == "limit" ? Value.Of(2) : Value.Null)]).Call;

        Assert.Equal((16, false), (call.Program.Steps.Count, call.Program.IsUndoable));
    }

    [Fact]
    public void Request_WithManyLongResults_IsTheSameWithoutItsMarks()
    {
        var cas = "{id: s0, call: g0.cas, with: {key: k, value: 1, expectedVersion: 0}}";
        Start(1, Levels.Newest, [cas, .. Enumerable.Range(1, 9).Select(static step => Get(step, group: 0))]);

        Assert.All(_run.Call.Program.Steps.Skip(1), static step => Assert.True(step.MayBeRefused));
        Assert.All(_run.RequestedCall.Program.Steps.Skip(1), static step => Assert.False(step.MayBeRefused));
    }

    private static string Get(int step, int group, bool goesOn = false) =>
        $"{{id: s{step}, call: g{group}.get, with: {{key: large}}{(goesOn ? ", onRefusal: continue" : "")}}}";

    // It may be refused for its own reasons, and the call goes on then.
    private static string GetMany(int step, int group) =>
        $"{{id: s{step}, call: g{group}.get-many, with: {{keys: [large]}}, onRefusal: continue}}";

    private static string Put(int step, int group, string value) =>
        $"{{id: s{step}, call: g{group}.put, with: {{key: k{step}, value: {value}}}}}";

    private static bool WasExecuted(StepResult result) => result.Kind == StepResultKind.Undone || result.Outcome is { IsDone: true };

    private static CommandReply Apply(PeerGroup group, Command command)
    {
        var writer = new WireWriter();
        CommandBatch.Write([command], writer);
        return CommandBatch.ReadReplies(group.Apply(new Entry(TimeMs, [writer.ToArray()]))[0], 1)[0];
    }

    /// <summary>Draws reads, writes and copies. Returns whether the call was refused.</summary>
    private bool Simulate(int seed)
    {
        var random = new Random(seed);
        var groups = seed % 9 == 8 ? random.Next(5, 25) : random.Next(1, 5);
        var count = (seed % 3) switch { 0 => random.Next(2, 5), 1 => random.Next(5, 12), _ => random.Next(30, 65) };
        int[] places = [.. Enumerable.Range(0, count).Select(_ => random.Next(groups))];
        var isRead = Array.ConvertAll(places, _ => random.Next(4) > 0);
        var goesOn = random.Next(3) == 0;
        var readsLists = seed % 6 == 5;
        var steps = places.Select((group, step) =>
            !isRead[step] ? Put(step, group, DrawValue(step)) : readsLists ? GetMany(step, group) : Get(step, group, goesOn));
        var call = Start(groups, Levels.Newest, [.. steps]);

        var results = Finish(Submit(call, random), random);

        var readBytes = (long)ValueBytes * results.Count(one => isRead[one.Step] && WasExecuted(one.Result));
        Assert.InRange(readBytes, 0, CallBytesMax);
        var refusals = results.Select(static one => one.Result.Outcome).Where(static outcome => outcome is { IsDone: false }).ToList();
        Assert.All(refusals, static refusal => Assert.Equal((OutcomeKind.Refused, TooMuch), (refusal!.Kind, refusal.Code)));
        var part = Math.Min(GroupBytesMax, CallBytesMax / call.Destinations.Count);
        var fits = places.Where((_, step) => isRead[step]).CountBy(static group => group).All(one => one.Value * ValueBytes <= part);
        Assert.True(refusals.Count == 0 || !fits, "a call within the limit was refused");
        foreach (var step in Enumerable.Range(0, places.Length).Where(step => !isRead[step]))
        {
            var stored = Apply(_groups[places[step]], MakeCommand(TransferOperations.Pack("get", Value.Of($"k{step}"))));
            Assert.Equal(refusals.Count > 0, stored.Outcome!.IsNegative);
        }

        return refusals.Count > 0;

        string DrawValue(int step) => random.Next(step == 0 || readsLists ? 1 : 3) switch
        {
            0 => "1",
            1 when isRead[step - 1] => $"{{$first: [$s{step - 1}.value, 0]}}",
            _ => $"{{$first: [$s{random.Next(step)}.version, 0]}}",
        };
    }

    /// <summary>
    /// Reads and additions wait for one call. Their gateway sends them again at any time, and leaders change. Returns whether one was deferred.
    /// </summary>
    private bool Defer(int seed)
    {
        var random = new Random(seed);
        var group = StartWaitingCall();
        Apply(group, ToCommand(_run.Call));
        var isAddition = Enumerable.Range(0, 12).Select(_ => random.Next(2) == 0).ToArray();
        var add = TransferOperations.Pack("add", Value.Of("sum"), Value.Of(1), Value.Null, Value.Null);
        var commands = Array.ConvertAll(isAddition, adds => MakeCommand(adds ? add : TransferOperations.Pack("get", Value.Of("large"))));
        Array.ForEach(commands, command => Apply(group, command));
        var answers = new Outcome?[commands.Length];
        var wasDeferred = false;
        for (var round = 0; answers.Contains(null); round++)
        {
            Assert.InRange(round, 0, 1_000);
            var at = random.Next(commands.Length);
            switch (random.Next(8))
            {
                case 0:
                    group.Restart();
                    break;
                case < 3:
                    Send(_groups[at % 2], _groups[1 - (at % 2)]);
                    wasDeferred |= commands.Any(command => group.Leader.FindAwaited(command.Id)?.Kind == CommandReplyKind.Deferred);
                    break;
                default:
                    answers[at] = Apply(group, commands[at]).Outcome ?? answers[at];
                    break;
            }
        }

        var sums = answers.Where((_, at) => isAddition[at]).Select(static answer => answer!.Fields[0].AsLong());
        Assert.Equal(Enumerable.Range(1, isAddition.Count(static adds => adds)).Select(static sum => (long)sum), sums.Order());
        return wasDeferred;
    }

    /// <summary>Makes a call that holds the keys "large" and "sum" of the first group until the second one has answered.</summary>
    private PeerGroup StartWaitingCall()
    {
        var touch = "{id: s0, call: g0.touch, with: {key: large, ttlSeconds: 600}}";
        Start(2, Levels.Newest, [touch, "{id: s1, call: g0.add, with: {key: sum, amount: 0}}", Get(2, group: 1)]);
        return _groups[0];
    }

    /// <summary>Starts stores that each have the large value, and makes a call with some steps.</summary>
    private CompositeCall Start(int groups, int level, IEnumerable<string> steps, string rule = "onRefusal: undo")
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: long}
            services: { {{string.Join(", ", Enumerable.Range(0, groups).Select(static group => $"g{group}: {{machine: kv}}"))}} }
            compose: {api: {extend: g0, operations: {many: { {{rule}}, in: {}, steps: [{{string.Join(", ", steps)}}], return: true} } } }
            expose: [api]
            """;
        var compiled = ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", manifest), ShippedMachines.Catalog);
        var plan = compiled.Plan ?? throw new InvalidOperationException(string.Join('\n', compiled.Findings));
        _groups = [.. Enumerable.Range(0, groups).Select(group => new PeerGroup(plan.Group(new GroupId($"g{group}"))!, level))];
        Array.ForEach(_groups, group => Apply(group, MakeCommand(TransferOperations.Pack("put", Value.Of("large"), Large))));
        _run = new PlanRun(plan.Operations.Single(static operation => operation.Name == "many"), []);
        return _run.Call;
    }

    private (RequestId Id, PeerGroup[] Groups) Submit(CompositeCall call, Random random)
    {
        var command = ToCommand(call) with { AllowsTentative = random.Next(2) == 0, SuggestedClock = (TimeMs * 1000) + 1 };
        var groups = Array.FindAll(_groups, group => call.Destinations.Contains(group.Plan.Id));
        Array.ForEach(groups, group => Apply(group, command));
        return (command.Id, groups);
    }

    /// <summary>The groups send their messages in any order, and one of them starts again on the way.</summary>
    private SettledStep[] Finish((RequestId Id, PeerGroup[] Groups) call, Random random)
    {
        var groups = call.Groups;
        var restartAt = random.Next(20);
        for (var round = 0; groups.Any(static group => group.Leader.Pending.Any()); round++)
        {
            Assert.InRange(round, 0, 10_000);
            var from = groups[random.Next(groups.Length)];
            Send(from, groups[random.Next(groups.Length)]);
            if (round == restartAt)
            {
                from.Restart();
            }
        }

        return [.. groups.SelectMany(group => MulticastCall.ReadResults(group.Leader.Find(call.Id)!.Value.Outcome!))];
    }

    private void Send(PeerGroup from, PeerGroup to)
    {
        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        from.Leader.ListOutgoing(outgoing);
        var channel = (from.Plan.Id, to.Plan.Id);
        var known = _received.GetValueOrDefault(channel);
        if (outgoing.Exists(one => one.To == to.Plan.Id && one.Newest > known))
        {
            var batch = from.Leader.PackOutgoing(to.Plan.Id, known, int.MaxValue);
            _received[channel] = ReplicatedMachine.ReadReceived(to.Apply(new Entry(TimeMs, [batch]))[0]);
        }
    }

    private Command ToCommand(CompositeCall call) =>
        MakeCommand(new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack()) with { IsComposite = true };

    private Command MakeCommand(byte[] invocation) => new(new RequestId(new SessionId(1, ++_requests), 1), 100_000, 0, false, invocation);
}
