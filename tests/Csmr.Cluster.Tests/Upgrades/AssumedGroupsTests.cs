using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Grains.Silos;
using Csmr.Harness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Plans;
using Csmr.Hosting.Silos;
using Csmr.Replication.Ports;
using Csmr.UserCode;
using Csmr.UserCode.Entities;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>SH3: which groups the classes of a program without a manifest get, and which of two servers gives way.</summary>
public sealed class AssumedGroupsTests
{
    private static readonly Type[] Both = [typeof(Buyer), typeof(Seller)];

    [Theory]
    [InlineData("", "buyer=entities seller=entities")]
    [InlineData("buyer=buyer", "buyer=buyer seller=entities")]
    [InlineData("buyer=seller", "buyer=seller seller=seller")]
    [InlineData("entities=entities", "buyer=entities-2 seller=entities-2")]
    [InlineData("gone=entities-2", "buyer=entities-2 seller=entities-2")]
    public void NewClasses_ShareAGroup_AndStoredOnesStay(string stored, string expected) =>
        Assert.Equal(expected, Show(PlanOf(Both, stored)));

    [Fact]
    public void DefaultGroup_DoesNotTakeTheNameOfAClass_UnlessItIsSharedAlready()
    {
        Type[] classes = [typeof(Buyer), typeof(Namesake)];

        Assert.Equal("buyer=entities-2 entities=entities-2", Show(PlanOf(classes, "")));
        Assert.Equal("buyer=entities entities=entities", Show(PlanOf(classes, "buyer=entities")));
    }

    [Fact]
    public void Class_GetsTheGroupThatItNames_UnlessItIsStored()
    {
        Type[] classes = [typeof(Buyer), typeof(Report)];
        var stored = PlanOf(classes, "report=entities");
        using var warnings = new StringWriter();

        ClassGroups.WarnOfWishes(stored, warnings);

        Assert.Equal("buyer=entities report=reports", Show(PlanOf(classes, "")));
        Assert.Equal("buyer=entities report=entities", Show(stored));
        Assert.Contains("'report' asks for the group 'reports', but stays in 'entities'", warnings.ToString());
    }

    [Theory]
    [InlineData("", "report=reports")]
    [InlineData(", group: other", "report=other")]
    public void GroupOfAClass_ComesAfterThatOfItsService_AndBeforeTheDefault(string keys, string expected)
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shop}
            defaults: {group: entities}
            services: { report: {machine: report{{keys}} } }
            expose: [report]
            """;

        Assert.Equal(expected, Show(SamplePlan.OfText(manifest, new EntityType(typeof(Report)))));
    }

    [Fact]
    public void Group_WithAWrongName_IsRefused() => Assert.Contains(
        "'My Reports' cannot be the name of its group",
        Assert.Throws<MachineCatalogException>(static () => new EntityType(typeof(Misnamed))).Message);

    [Fact]
    public void Replica_KnowsTheGroupsThatItHas_AndThoseThatWereFormedElsewhere()
    {
        using var data = new TemporaryDirectory();
        var directory = Directory.CreateDirectory(data.Sub("n1")).FullName;
        var before = PlanOf(Both, "buyer=buyer seller=seller");
        new GroupPropertiesFile(directory).Keep(before.Groups[0], before);
        File.WriteAllText(Path.Combine(directory, "formed.json"), """{"buyer":0,"seller":0}""");
        var options = new ServerOptions { Role = ServerRole.Replica, Name = "n1", DataDirectory = data.Path };
        var classes = new ClassGroups(options, new Dictionary<string, string> { ["buyer"] = "other" });

        Assert.Equal(Parse("buyer=buyer seller=seller"), classes.Read(["buyer", "seller", "report"]));
        var plan = classes.MarkAssumed(PlanOf([.. Both, typeof(Report)], ""));
        Assert.Equal(["report"], plan.AssumedShards);
        Assert.False(plan.AssumesAll);
    }

    [Fact]
    public void NewCluster_Starts_WhenAllNodesHaveAnswered()
    {
        var gateway = new Server("gateway", "");

        gateway.Meet(new Server("n1", ""));
        gateway.Meet(new Server("n2", ""));
        gateway.Meet(new Server("other-gateway", ""));
        Assert.False(gateway.Assumed.Usable.IsCompleted);
        Assert.Equal(["n3"], gateway.Assumed.ListAwaited());

        gateway.Meet(new Server("n3", ""));
        Assert.True(gateway.Assumed.Usable.IsCompleted);
        Assert.Empty(gateway.Hello.AssumedShards!);
    }

    [Fact]
    public void Server_WithoutData_Starts_WhenOneWithDataAgrees_AlsoWithANewClass()
    {
        var gateway = new Server("gateway", "");

        Assert.Equal(Yielding.Neither, gateway.Meet(new Server("n1", "buyer=entities")));

        Assert.True(gateway.Assumed.Usable.IsCompleted);
        Assert.Equal(["seller"], gateway.Hello.AssumedShards!);
    }

    [Theory]
    [InlineData("")]
    [InlineData("buyer=buyer")]
    public async Task Server_ThatOnlyAssumesAGroup_GivesWay(string stored)
    {
        var assuming = new Server("n1", stored);
        var knowing = new Server("n2", "buyer=buyer seller=seller");

        Assert.Equal(Yielding.OtherSilo, knowing.Meet(assuming));
        Assert.Equal(Yielding.ThisSilo, assuming.Meet(knowing));

        Assert.False(knowing.Assumed.Found.IsCompleted);
        Assert.Equal("seller", (await assuming.Assumed.Found).Groups["seller"]);
    }

    [Fact]
    public void Server_ThatHasLearnedItsGroups_IsAheadOfOneThatStillGuesses()
    {
        const string Learned = "buyer=buyer seller=seller";
        var classes = new ClassGroups(new ServerOptions { Role = ServerRole.Gateway }, Parse(Learned));
        var learner = new AssumedGroups(classes.MarkAssumed(PlanOf(Both, Learned)), "n1");

        Assert.Equal(Yielding.OtherSilo, learner.Compare(new Server("gateway", "").Hello, "gateway"));
        Assert.Equal(Yielding.ThisSilo, learner.Compare(new Server("n3", "buyer=entities").Hello, "n3"));
    }

    [Fact]
    public void Servers_ThatStoreAClassInDifferentGroups_HaveAConflict()
    {
        var one = new Server("n1", "buyer=buyer");
        var other = new Server("n2", "buyer=entities");

        Assert.Equal(Yielding.Neither, one.Meet(other));
        Assert.Contains("'buyer' is in group 'buyer' here and in 'entities'", one.Hello.FindConflict(other.Hello, "n2"));
    }

    private static Dictionary<string, string> Parse(string groups) => groups.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(static pair => pair.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1]);

    private static Plan PlanOf(Type[] classes, string stored) => SamplePlan.OfText(
        ManifestSources.WriteDefault("shop", classes, stored: Parse(stored)), [.. classes.Select(static one => new EntityType(one))]);

    private static string Show(Plan plan) =>
        string.Join(' ', plan.Shards.Select(static shard => $"{shard.Id}={shard.Group}").Order(StringComparer.Ordinal));

    private sealed class Server
    {
        private readonly string _name;
        private readonly Plan _plan;

        public Server(string name, string stored)
        {
            string[] classes = ["buyer", "seller"];
            _name = name;
            _plan = PlanOf(Both, stored) with { AssumedShards = [.. classes.Except(Parse(stored).Keys)], AssumesAll = stored.Length == 0 };
            Assumed = new AssumedGroups(_plan, name);
        }

        public AssumedGroups Assumed { get; }

        public SiloHello Hello => Assumed.AddTo(SiloHello.Create(_plan, ProtocolVersion.OfThisProgram, new SiloLevelInMemory()));

        public Yielding Meet(Server other) => Assumed.Compare(other.Hello, other._name);
    }

    [Entity]
    [Creates]
    private class Buyer
    {
        private int _visits;

        public int Buy() => ++_visits;
    }

    [Entity]
    [Creates]
    private class Seller
    {
        private int _sales;

        public int Sell() => ++_sales;
    }

    [Entity("entities")]
    [Creates]
    private sealed class Namesake : Seller;

    [Entity(Group = "reports")]
    [Creates]
    private sealed class Report
    {
        private int _notes;

        public int Note() => ++_notes;
    }

    [Entity(Group = "My Reports")]
    [Creates]
    private sealed class Misnamed : Seller;
}
