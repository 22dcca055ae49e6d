using System.Text.Json;
using Csmr.Composition.Compiling;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Services;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>OP9: both groups of an operation run its method. Without tentative steps, only the home's group does.</summary>
public sealed class SharedRunTests
{
    private static readonly string[] Keys = ["a", "b", "c", "d", "e", "f"];
    private static readonly string[] Acts = ["delete", "remind", "gild", "is-gold", "grow", "break", "throw", "none"];

    private readonly MovingStore _store = new(new Random(1), OperationWalk.Plan) { AllowsTentative = true };

    [Theory]
    [InlineData(10, "")]
    [InlineData(1000, "no-funds")]
    public void Transfer_OverTwoGroups_EndsWithTheProposals(int amount, string code)
    {
        var (from, to) = (KeysOf(0)[0], KeysOf(1)[0]);
        Outcome? answer = null;
        _store.Call("transfer", new { from, to, amount }, outcome => answer = outcome);

        _store.Settle();

        Assert.Equal(code, answer?.Code);
        Assert.Equal([1, 1], CountMessages());
        Assert.Equal(code.Length == 0 ? (90m, 110m) : (100m, 100m), (ReadBalance(from), ReadBalance(to)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Operations_RunByBothGroups_GiveTheAnswersAndStatesOfOneGroup(int seed)
    {
        var random = new Random(seed);
        var alone = new MovingStore(new Random(1), OperationWalk.Plan) { AllowsTentative = false };
        for (var call = 0; call < 60; call++)
        {
            var (operation, arguments) = Draw(random, call);
            Assert.Equal(Describe(alone.Execute(operation, arguments)), Describe(_store.Execute(operation, arguments)));
        }

        foreach (var (key, operation) in Keys.SelectMany(static key => new[] { (key, "read-coffer"), (key, "cancel-reminders") }))
        {
            Assert.Equal(alone.Execute(operation, new { key }).Fields[0], _store.Execute(operation, new { key }).Fields[0]);
        }

        Assert.All(_store.Groups, static group => Assert.True(group.HasEqualReplicas));
        Assert.InRange(CountMessages().Sum(), 40, CountMessages(alone).Sum() / 2);
    }

    [Fact]
    public void Groups_WithDifferentBuilds_LeaveTheMethodToTheHome()
    {
        _store.Submit(_store.Groups[1], BuildSwitch.Pack("", "next"));
        var (from, to) = (KeysOf(0)[0], KeysOf(1)[0]);

        Assert.True(_store.Execute("transfer", new { from, to, amount = 10 }).IsDone);

        // The proposal, the change and the vote.
        Assert.Equal([3, 1], CountMessages());
        Assert.Equal([90, 110], [ReadBalance(from), ReadBalance(to)]);
    }

    /// <summary>The service is on its way into the group of another class, which has one of the two keys so far.</summary>
    [Fact]
    public void Transfer_BetweenAnOwnAndASharedGroup_ChangesBothEntities()
    {
        var plan = OperationWalk.Compile(", movesTo: jars", "jars: {machine: tip-jar, partitions: {hash: {groups: 2}}}");
        var store = new MovingStore(new Random(1), plan) { AllowsTentative = true };
        store.Move(FindGroup("z"), "z", to: null, new GroupId("jars.0"));
        store.Settle();
        Assert.Equal("jars.0", FindGroup("z").Name);

        Assert.True(store.Execute("transfer", new { from = "a", to = "z", amount = 10 }).IsDone);
        Assert.True(store.Execute("transfer", new { from = "z", to = "a", amount = 3 }).IsDone);

        Assert.Equal(("93", "107"), (Read("a"), Read("z")));

        GroupId FindGroup(string key) => store.Bind("read-coffer", new { key }).Call.Destinations[0];

        string Read(string key) => $"{store.Execute("total", new { all = new[] { key } }).Fields[0]}";
    }

    [Fact]
    public void Home_ThatIsLarge_StaysInItsGroup()
    {
        var (from, to) = (KeysOf(0)[0], KeysOf(1)[0]);
        Assert.True(_store.Execute("fill", new { key = from, bytes = 20_000 }).IsDone);

        Assert.True(_store.Execute("transfer", new { from, to, amount = 10 }).IsDone);

        Assert.InRange(_store.Groups[0].Leader.PackOutgoing(_store.Groups[1].Id, 0, int.MaxValue).Length, 1, 2000);
        Assert.Equal([90, 110], [ReadBalance(from), ReadBalance(to)]);
    }

    /// <summary>The home's group proposes both calls in one entry. The other group ends the first before it hears of the second.</summary>
    [Fact]
    public void RandomNumbers_OfTwoCallsInOneEntry_Differ()
    {
        var ids = new List<string>();
        foreach (var one in KeysOf(0)[..2])
        {
            _store.Call("act", new { one, deed = "ids", other = KeysOf(1)[0] }, answer => ids.AddRange($"{answer.Fields[0]}".Split(' ')));
        }

        _store.Step(_store.Groups[0]);
        _store.LoseCalls();
        _store.Groups[1].Apply(_store.Groups[0].Leader.PackOutgoing(_store.Groups[1].Id, after: 0, bytesMax: 1));
        _store.Settle();

        Assert.Equal([2, 2], CountMessages());
        Assert.Equal(4, ids.Distinct().Count());
    }

    [Fact]
    public void Defect_InAMethod_IsReportedByTheHomeAlone()
    {
        var answer = _store.Execute("act", new { one = KeysOf(0)[0], deed = "throw", other = KeysOf(1)[0] });

        Assert.Equal("machine-failed", answer.Code);
        Assert.Equal([1, 1], CountMessages());
        Assert.Equal([1, 0], _store.Groups[..2].Select(static group => group.Leader.Faults));
    }

    /// <summary>A method that hangs stops each group that runs it.</summary>
    [Theory]
    [InlineData("tip-jar", "tips", "pool", 1)]
    [InlineData("tip-jar", "tips", "tip", 3)]
    [InlineData("tip-jar", "labelled-tips", "pool-labelled", 3)]
    [InlineData("strongbox", "trusted-fees", "charge-both", 3)]
    public void Method_OfTwoServicesOrWithUncountedCode_RunsInOneGroup(string machine, string operations, string operation, int messages)
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: two}
            services:
              jars: {machine: {{machine}}, partitions: {hash: {groups: 2} } }
              other: {machine: coffer}
            expose: [{{operations}}, jars]
            changes: [jars]
            """;
        var source = ManifestSources.FromText("two", manifest, static () => [typeof(Coffer).Assembly]);
        var store = new MovingStore(new Random(1), ManifestCompiler.Compile(source, ShippedMachines.Catalog).Plan!) { AllowsTentative = true };
        var arguments = new { one = KeysOf(0)[0], other = KeysOf(1)[0] };
        var groups = store.Bind(operation, arguments)
            .Call.Destinations.Select(id => Array.FindIndex(store.Groups, group => group.Id == id));
        var other = groups.Single(static group => group != 0);

        Assert.Equal("2", $"{store.Execute(operation, arguments).Fields[0]}");
        Assert.Equal([messages, 1], [Received(store, 0, other), Received(store, other, 0)]);
        Assert.Equal("4", $"{store.Execute(operation, arguments).Fields[0]}");
    }

    [Fact]
    public void Bundle_IsTakenInItsOrder()
    {
        var (sender, receiver) = (_store.Groups[0], _store.Groups[1]);
        Array.ForEach(KeysOf(0)[..2], from => _store.Call("transfer", new { from, to = KeysOf(1)[0], amount = 1 }));
        _store.Step(sender);
        byte[][] batches =
            [sender.Leader.PackOutgoing(receiver.Id, 0, bytesMax: 1), sender.Leader.PackOutgoing(receiver.Id, 1, bytesMax: 1)];
        var replies = new List<byte[]>();

        receiver.Leader.Apply(receiver.Leader.AppliedUpTo.Next, new Entry(receiver.TimeMs, [ChannelBundle.Pack(batches)]), replies);

        Assert.Equal([1, 2], ChannelBundle.ReadReceived(Assert.Single(replies), batches.Length));
    }

    private static (string Operation, object Arguments) Draw(Random random, int call)
    {
        var (one, other, amount) = (Keys[random.Next(Keys.Length)], Keys[random.Next(Keys.Length)], random.Next(1, 120));
        return random.Next(3) switch
        {
            0 => ("lend", new { from = one, to = other, amount, call }),
            1 => ("gather", new { to = one, from = random.GetItems(Keys, random.Next(1, 5)), amount = amount / 4, call }),
            _ => ("act", (object)new { one, other, deed = Acts[random.Next(Acts.Length)] }),
        };
    }

    private static string Describe(Outcome answer) => $"{answer.Kind} {answer.Code} {answer.Message} {string.Join(' ', answer.Fields.ToArray())}";

    // A message stays in its outbox until a message of the other group acknowledges it. So the number comes from the receiver.
    private static long[] CountMessages(MovingStore store) => [Received(store, 0, 1), Received(store, 1, 0)];

    private static long Received(MovingStore store, int from, int to)
    {
        var reader = new WireReader(store.Groups[to].Leader.PackOutgoing(store.Groups[from].Id, 0, 0).AsMemory(1));
        reader.String();
        return reader.Number();
    }

    private long[] CountMessages() => CountMessages(_store);

    private string[] KeysOf(int group) =>
        Array.FindAll(Keys, key => _store.Bind("read-coffer", new { key }).Call.Destinations[0] == _store.Groups[group].Id);

    private decimal ReadBalance(string key) => _store.Execute("read-coffer", new { key }).Fields[0] is { IsNull: false } state
        ? JsonElement.Parse(state.AsJson()).GetProperty("balance").GetDecimal()
        : Coffer.Opening;
}
