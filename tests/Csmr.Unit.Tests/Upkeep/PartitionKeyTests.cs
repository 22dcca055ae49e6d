using Csmr.Administration.Balancing;
using Csmr.Composition.Plans;
using Csmr.Replication.Keys;
using Csmr.Services.KeyValue;
using Csmr.Unit.Tests.Replication;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>SH6: splits and moves keep the keys of one partition key together, in all shards.</summary>
public sealed class PartitionKeyTests
{
    private static readonly KvMachineType Store = new();
    private static readonly GroupId First = new("bank.0");
    private static readonly GroupId Spare = new("bank.spare0");
    private static readonly GroupId Third = new("bank.spare1");
    private static readonly GroupId Customers = new("customers.0");
    private static readonly GroupId Tellers = new("tellers.0");
    private static readonly GroupPlan Bank = MakeGroup(First, Customers, Tellers);

    [Theory]
    [InlineData("rome/anna", "/", "rome/", "rome0")]
    [InlineData("rome/a/b", "/", "rome/", "rome0")]
    [InlineData("rome/", "/", "rome/", "rome/")]
    [InlineData("rome", "/", "rome", "rome")]
    [InlineData("rome/anna", null, "rome/anna", "rome/anna")]
    [InlineData("a:::b", "::", "a::", "a:;")]
    public void Border_InsideAPartitionKey_IsRounded(string border, string? separator, string down, string up) =>
        Assert.Equal((down, up), (PartitionKeys.RoundDown(border, separator), PartitionKeys.RoundUp(border, separator)));

    [Fact]
    public void Survey_WeighsAllShardsTogether_AndSplitsInFrontOfAPartitionKey()
    {
        // The middle of the customers is in 'bern', and that of all keys in 'rome'.
        var survey = Survey((Customers, "bern/", 30), (Customers, "rome/", 10), (Tellers, "rome/", 35), (Tellers, "york/", 5));

        var half = survey.HalveBytes().Half!;

        Assert.Equal((First, "rome", null), (half.OriginalGroup, half.From, half.To));
        Assert.Equal(50 / 80.0, half.Share, tolerance: 0.02);
    }

    [Fact]
    public void Survey_OfOnePartitionKey_FindsNoPart() =>
        Assert.Equal(1, Survey((Customers, "rome/", 30), (Tellers, "rome/", 30)).HalveBytes().Half!.Share);

    [Fact]
    public void Survey_SplitsBetweenTwoPartitionKeys_IfOneBeginsWithTheOther() =>
        Assert.Equal("rome/", Survey((Customers, "rome-2/", 30), (Tellers, "rome/", 30)).HalveBytes().Half!.From);

    [Fact]
    public void Keys_ThatHaveMovedInAllShards_AreNotParted()
    {
        Assert.Null(PartitionKeys.FindParted(Bank, []));
        Assert.Null(PartitionKeys.FindParted(Bank, [new(Customers, "kiel", null, Spare, 1), new(Tellers, "kiel", null, Spare, 3)]));
    }

    [Fact]
    public void Key_ThatIsTooLargeForAMove_IsNotParted() => Assert.Null(PartitionKeys.FindParted(
        Bank, [new(Customers, "k", "r/a", Spare, 1), new(Customers, "r/a\0", null, Spare, 1), new(Tellers, "k", null, Spare, 1)]));

    [Fact]
    public void Move_ThatEndedInsideAPartitionKey_IsParted() => Assert.Equal(
        new PartedKeys(new KeyPart(First, "rome/", "rome0", 0), First, Spare),
        PartitionKeys.FindParted(Bank, [new(Customers, "kiel", "rome/m", Spare, 1), new(Tellers, "kiel", "rome/m", Spare, 1)]));

    [Fact]
    public void Shard_ThatIsBehind_FollowsTheNewestLocation() => Assert.Equal(
        new PartedKeys(new KeyPart(First, "kiel", null, 0), Spare, Third),
        PartitionKeys.FindParted(
            Bank, [new(Customers, "kiel", null, Spare, 1), new(Customers, "kiel", null, Third, 2), new(Tellers, "kiel", null, Spare, 1)]));

    [Fact]
    public void Balancer_GathersPartedKeys_UnlessAMoveRuns()
    {
        var parted = PartitionKeys.FindParted(Bank, [new(Customers, "kiel", "rome", Spare, 1)]);
        MemberView[] members = [new(new ReplicaId(0), "n1")];
        var view = new BalanceView(
            new BalanceSettings(),
            [new NodeView("n1", IsUp: true)],
            [new(Bank, "n1", 0, members) { Parted = parted }, new(MakeGroup(Spare, new GroupId("customers.spare0")), "n1", 0, members)]);

        Assert.Equal("move the keys from \"kiel\" to \"rome\" into bank.spare0", BalancePlanner.Decide(view).Step?.Action);
        Assert.Null(BalancePlanner.Decide(view with { IsMovingKeys = true }).Step);
    }

    private static GroupPlan MakeGroup(GroupId id, params GroupId[] shards) => new()
    {
        Id = id,
        Shards = Array.ConvertAll(shards, shard => new ShardPlan
        {
            Id = shard,
            Group = id,
            Service = shard.Name.Split('.')[0],
            Machine = Store,
            Settings = MachineSettings.Defaults(Store.Definition),
        }),
        Separator = "/",
        Replicas = [new ReplicaPlan(new ReplicaId(0), "n1", IsWitness: false)],
        F = 0,
        Durability = Durability.Fsync,
    };

    private static KeySurvey Survey(params (GroupId Shard, string Prefix, int Count)[] keys)
    {
        var locations = KeyLocationsTests.Create(Spare, Store);
        foreach (var (shard, prefix, count) in keys)
        {
            var machine = locations.FindMachine(shard) ?? locations.Shards.Create(shard);
            locations.SetMachine(shard, machine);
            locations.SetRange(shard, new KeyRangeLocation("", null, 1, Spare, []));
            for (var key = 0; key < count; key++)
            {
                Value[] arguments = [Value.Of($"{prefix}{key:00}"), Value.OfJson("1"u8.ToArray()), Value.Null];
                machine.Apply(new Invocation(Store.Definition.Find("put")!, arguments), new ApplyContext(new Slot(1), 1, SessionId.None));
            }
        }

        return new KeySurvey(Spare, locations, counter: null) { FindFirstGroup = static _ => First, Separator = "/" };
    }
}
