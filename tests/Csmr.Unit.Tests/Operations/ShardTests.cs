using Csmr.Calls;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast.Resets;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>The rules of shared groups, at the replicas.</summary>
public sealed class ShardTests
{
    private const string Apart = "jars: {machine: tip-jar}";
    private const string MovesTo = "jars: {machine: tip-jar, movesTo: coffers}";
    private const string MovedTo = "jars: {machine: tip-jar, movedTo: coffers}";
    private const string Shared = "jars: {machine: tip-jar, group: coffers}";
    private const string WithBoxes = "boxes: {machine: strongbox, group: coffers}";
    private const string WithSavings = "savings: {machine: coffer, group: coffers}";

    private static readonly GroupId Coffers = new("coffers");
    private static readonly GroupId Spare = new("coffers.spare0");
    private static readonly GroupId Jars = new("jars");
    private static readonly object Anna = new { key = "anna" };

    /// <summary>SH1.</summary>
    [Fact]
    public void NewService_BeforeTheSwitch_GetsNoEntitiesOfAnotherOne()
    {
        var store = ShardBuilds.Start(Apart);
        store.Execute("add", new { key = "anna", amount = 1 });
        store.GatewayPlan = ShardBuilds.Compile(WithSavings, exposed: "savings").Plan!;

        Assert.Equal(NamedCalls.NotEnabled, store.Execute("list-coffer", new { }).Code);
    }

    /// <summary>SH2.</summary>
    [Fact]
    public void Service_ArrivesWithABuild_AndKeepsItsEntitiesWhileItIsAway()
    {
        var store = ShardBuilds.Start(WithBoxes);
        ShardBuilds.RollOut(store, Shared);
        Assert.Equal(1, Drop(store));

        ShardBuilds.RollOut(store, WithBoxes);
        store.GatewayPlan = ShardBuilds.Compile(Shared).Plan!;
        Assert.Equal(NamedCalls.NotEnabled, store.Execute("drop", Anna).Code);

        ShardBuilds.RollOut(store, Shared);
        Assert.Equal(2, Drop(store));
    }

    /// <summary>SH2.</summary>
    [Fact]
    public void GroupAfterAReset_WithKeysOfARemovedService_TakesItsFirstBuild()
    {
        var store = ShardBuilds.Open(WithBoxes);
        var moved = new MovedKeys(Jars, new KeyRangeLocation("m", null, 1, Spare, []));
        Find(store, Spare).Apply(new ResetNotice(ResetStep.Begin, 1, [Coffers]) { Moved = [moved] }.Pack());

        ShardBuilds.RollOut(store, WithBoxes);

        Assert.Equal(WithBoxes, Find(store, Spare).Leader.Build);
    }

    /// <summary>SH3.</summary>
    [Fact]
    public void StoredClass_WithoutAManifest_StaysInItsGroup() => Assert.Contains(
        "machine: \"tip-jar\", group: \"tip-jar\"",
        ManifestSources.WriteDefault("shop", [typeof(TipJar)], stored: new Dictionary<string, string> { ["tip-jar"] = "tip-jar" }),
        StringComparison.Ordinal);

    /// <summary>SH4.</summary>
    [Fact]
    public void Request_ToAnotherShardOfTheSameClass_IsAnotherRequest()
    {
        var store = ShardBuilds.Start(Apart);
        var group = Find(store, Coffers);
        store.Submit(group, BuildSwitch.Pack(Apart, WithSavings, services: []));
        var deposit = Send(store, "add", new { key = "anna", amount = 1 }, number: 1);

        var other = deposit with { Invocation = new MovedKeyCall(new GroupId("savings"), Epoch: 0, deposit.Invocation).Pack() };

        Assert.Equal((CommandReplyKind.Replayed, CommandReplyKind.IdReused), (Ask(group, deposit), Ask(group, other)));
    }

    /// <summary>SH5.</summary>
    [Fact]
    public void Restore_SupersedesOnlyTheAnswersOfItsService()
    {
        var store = ShardBuilds.Start(Shared);
        var group = Find(store, Coffers);
        var ofCoffer = Send(store, "add", new { key = "anna", amount = 1 }, number: 1);
        var ofJar = Send(store, "drop", Anna, number: 2);

        store.Submit(group, TransferOperations.Pack(TransferOperations.Stage, Value.Of("r"), Value.Of(1)));
        store.Submit(group, TransferOperations.Pack(TransferOperations.Commit, Value.Of("r")));
        group.RestartSecond();

        Assert.Equal((CommandReplyKind.Superseded, CommandReplyKind.Replayed), (Ask(group, ofCoffer), Ask(group, ofJar)));
        Assert.Equal(2, Drop(store));
        Assert.True(group.HasEqualReplicas);
    }

    /// <summary>SH7.</summary>
    [Fact]
    public void Service_ThatHasMoved_KeepsItsEntities_AndItsGuestShardGoes()
    {
        var store = MoveJars();

        Assert.Equal(3, Drop(store));
        Assert.Equal(["jars"], Find(store, Coffers).Leader.Executor.Shards.Others);
    }

    /// <summary>SH2. A node refuses this manifest, unless it has lost its disk.</summary>
    [Fact]
    public void Service_ThatLeavesInTheMiddleOfItsMove_ComesBackWithItsEntities()
    {
        var store = ShardBuilds.Start(MovesTo);
        store.Move(Jars, "", to: null, Coffers);
        Assert.Equal(1, Drop(store));
        var group = Find(store, Coffers);

        var description = ((IEntityStoreType)store.GatewayPlan.Shard(Jars)!.Machine).Description;
        store.Submit(group, BuildSwitch.Pack(MovesTo, Apart, [new ServiceSwitch("jars", Misfit: null, description)]));
        group.RestartSecond();

        ShardBuilds.RollOut(store, MovesTo);
        Assert.Equal(2, Drop(store));
    }

    /// <summary>SH8. The group 'jars' is dropped, and the spare has keys of the shard 'jars'.</summary>
    [Fact]
    public void DropOfAFormerGroup_LeavesTheKeysOfItsShard()
    {
        var store = MoveJars();
        store.Move(Jars, "", to: null, Spare);
        store.Settle();

        foreach (var step in (ResetStep[])[ResetStep.Close, ResetStep.End, ResetStep.Forget])
        {
            Find(store, Spare).Apply(new ResetNotice(step, 1, [Jars]).Pack());
        }

        Assert.Equal(3, Drop(store));
    }

    [Theory]
    [InlineData("jars: {machine: tip-jar, movesTo: cofers}", "no entities stay in such a group")]
    [InlineData("jars: {machine: tip-jar, movesTo: jars}", "no entities stay in such a group")]
    [InlineData("jars: {machine: tip-jar, movesTo: other}", "no entities stay in such a group")]
    [InlineData("jars: {machine: tip-jar, movesTo: coffers, movedTo: coffers}", "more than one of")]
    [InlineData("jars: {machine: tip-jar, movedTo: coffers, group: bank}", "more than one of")]
    [InlineData("jars: {machine: tip-jar, movesTo: coffers, partitions: {hash: {groups: 2}}}", "differ in 'partitions'")]
    [InlineData("jars: {machine: tip-jar, movesTo: coffers, durability: memory}", "'durability: memory'")]
    [InlineData("jars: {machine: kv, movesTo: coffers}", "is no entity")]
    [InlineData(MovesTo + "\n  boxes: {machine: strongbox, group: jars}", "other services share its group")]
    public void Move_ThatCannotWork_IsRefused(string services, string reason)
    {
        var result = ShardBuilds.Compile(services);

        Assert.Null(result.Plan);
        Assert.Contains(result.Findings, finding => finding.ToString().Contains(reason, StringComparison.Ordinal));
    }

    [Fact]
    public void Move_OfAServiceWithAStepThatCannotFollowItsKey_IsRefused()
    {
        const string Chain = """

            compose:
              api:
                extend: coffers
                operations:
                  chain:
                    in: {key: string}
                    steps:
                      - {id: one, call: tellers.act, with: {one: $in.key, deed: look}}
                      - {call: jars.drop, with: {key: $one.result}}
                    return: {ok: true}
            """;

        Assert.NotNull(ShardBuilds.Compile(Apart + Chain, exposed: "api").Plan);
        var refused = ShardBuilds.Compile(MovesTo + Chain, exposed: "api");
        Assert.Contains(refused.Findings, static finding => finding.ToString().Contains("or remove 'movesTo'", StringComparison.Ordinal));
    }

    private static MovingStore MoveJars()
    {
        var store = ShardBuilds.Start(Apart);
        Assert.Equal(1, Drop(store));
        ShardBuilds.RollOut(store, MovesTo);
        store.Move(Jars, "", to: null, Coffers);
        Assert.Equal(2, Drop(store));
        ShardBuilds.RollOut(store, MovedTo);
        return store;
    }

    private static FollowedGroup Find(MovingStore store, GroupId id) => store.Groups.Single(group => group.Id == id);

    private static long Drop(MovingStore store) => store.Execute("drop", Anna) is { IsDone: true } done ? done.Fields[0].AsLong() : -1;

    private static Command Send(MovingStore store, string operation, object arguments, ulong number)
    {
        Assert.True(store.Bind(operation, arguments).TryNext(out var step));
        var command = new Command(new RequestId(new SessionId(7, number), 1, 0), 2_000_000, 0, false, step.Pack());
        Find(store, step.Group).Apply(FollowedGroup.Pack(command));
        return command;
    }

    private static CommandReplyKind? Ask(FollowedGroup group, Command command) =>
        RequestStatusQuery.ReadAnswer(group.Read(0, RequestStatusQuery.For(command).Pack()), out _)?.Kind;
}
