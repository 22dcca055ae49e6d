using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A manifest under which stored keys would not be found any more is refused where the data are, and by those that run; one that only grows is taken.</summary>
public sealed class ChangedManifestTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("csmr-changed-");

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: changed}
        nodes: [n1, n2, n3]
        services:
          early: {machine: kv}
          late: {machine: kv}
          hashed: {machine: kv, partitions: {hash: {buckets: 64, groups: 2}}}
          world: {machine: kv, partitions: {prefixes: [{prefix: eu/}], default: true}}
        compose:
          ranged: {partition: {ranges: [{to: n, service: early}, {from: n, service: late}]}}
          api:
            add:
              - {from: ranged}
              - {from: hashed, only: [get], rename: {get: get-hashed}}
              - {from: world, only: [get], rename: {get: get-world}}
        expose: [api]
        """;

    [Fact]
    public async Task KeysOfAnotherGroup_AreRefused_AndOneMoreCompositionIsTaken()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await UntilKeptAsync(cluster);
        await cluster.StopSiloAsync("n3");
        foreach (var (old, changed, group, had, has) in new[]
        {
            ("{to: n, service: early}, {from: n", "{to: f, service: early}, {from: f", "early", "[..n)", "[..f)"),
            ("{to: n, service: early}, {from: n, service: late}", "{to: n, service: late}, {from: n, service: early}", "early", "[..n)", "[n..)"),
            ("groups: 2", "groups: 3", "hashed.0", "buckets 0-31 of 64", "buckets 0-21 of 64"),
            ("buckets: 64", "buckets: 32", "hashed.0", "buckets 0-31 of 64", "buckets 0-15 of 32"),
            ("[{prefix: eu/}]", "[{prefix: eu/}, {prefix: us/}]", "world.1", "default without eu/*", "us/*"),
        })
        {
            Assert.Contains(old, Manifest, StringComparison.Ordinal);
            var settings = cluster.SettingsOf("n3") with { Plan = SamplePlan.OfText(Manifest.Replace(old, changed, StringComparison.Ordinal)) };

            // By what it keeps beside its data: also where no other silo runs.
            var refused = Assert.Throws<StartException>(() => SiloNode.Open(settings));
            Assert.Contains($"group '{group}'", refused.Message, StringComparison.Ordinal);
            Assert.Contains(had, refused.Message, StringComparison.Ordinal);
            Assert.Contains(has, refused.Message, StringComparison.Ordinal);

            // By what the others say: a gateway has no data.
            await using var gateway = SiloNode.Open(settings with
            {
                Name = "newer",
                Directory = null,
                Further = static silo =>
                    silo.Services.Configure<GatewayOptions>(static options => options.HandshakeTimeout = TimeSpan.FromSeconds(60)),
            });
            var failure = await Assert.ThrowsAnyAsync<Exception>(() => gateway.StartAsync(TestContext.Current.CancellationToken));
            Assert.Contains($"group '{group}'", Assert.IsType<IncompatibleSiloException>(failure.GetBaseException()).Message, StringComparison.Ordinal);
        }

        cluster.Plan = SamplePlan.OfText(Manifest.Replace(
            "compose:", "compose:\n  other: {partition: {by: {get: key}, hash: {services: [early, late]}}}", StringComparison.Ordinal));
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEveryReplicaFollowsAsync("early");
    }

    [Fact]
    public async Task OtherNodes_WithoutTheData_AreRefused_AndOneThatIsLeftOutIsWarnedOf()
    {
        await KeepAsync(Plans.Store());

        Assert.Empty(await WarningsAsync(Plans.Store()));
        Assert.Contains("node 'n3'", await WarningsAsync(Plans.OnNodes(Plans.Store(), "n1", "n2", "x3")), StringComparison.Ordinal);
        var refused = await Assert.ThrowsAsync<StartException>(() => WarningsAsync(Plans.OnNodes(Plans.Store(), "x1", "x2", "x3")));
        Assert.Contains("group 'events' has its data on n1, n2, n3", refused.Message, StringComparison.Ordinal);

        // Of another cluster: none of its business.
        Assert.Empty(await WarningsAsync(Plans.OnNodes(Plans.Store(), "x1", "x2", "x3") with { Name = "another" }));
    }

    [Fact]
    public async Task Replica_UnderANewName_BesideItsOldData_IsRefused()
    {
        await KeepAsync(Plans.Store());
        var options = new ServerOptions { DataDirectory = _data.FullName, Role = ServerRole.Replica, Name = "x1" };

        var refused = await Assert.ThrowsAsync<StartException>(() => SiloPlanner.MakeAsync(
            options, Plans.OnNodes(Plans.Store(), "x1", "x2", "x3"), TextWriter.Null, TestContext.Current.CancellationToken));

        Assert.Contains("the manifest contains none of these nodes", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>All groups would begin anew, empty, below the data of one silo. Where that has happened already, they go on there.</summary>
    [Fact]
    public async Task DirectoryOfASilo_IsNoneForAllSilos()
    {
        await KeepAsync(Plans.Store());
        var silos = Path.Combine(_data.FullName, "n1");
        var refused = await Assert.ThrowsAsync<StartException>(() => SiloPlanner.MakeAsync(
            new ServerOptions { DataDirectory = silos + Path.DirectorySeparatorChar }, Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken));
        Assert.EndsWith($"Use its parent directory: {_data.FullName}", refused.Message, StringComparison.Ordinal);

        Directory.CreateDirectory(Path.Combine(silos, "n1"));
        File.Copy(Path.Combine(silos, "identity"), Path.Combine(silos, "n1", "identity"));
        Assert.NotEmpty(await SiloPlanner.MakeAsync(new ServerOptions { DataDirectory = silos }, Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task PartitionsOfAServiceInMemory_MayChangeWhereNobodyRuns()
    {
        const string InMemory = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: changed}
            nodes: [n1, n2, n3]
            services: {cache: {machine: kv, durability: memory, partitions: {hash: {buckets: 64, groups: 2}}}}
            expose: [cache]
            """;
        await KeepAsync(SamplePlan.OfText(InMemory));

        await using var node = SiloNode.Open(SettingsOf("n1", SamplePlan.OfText(InMemory.Replace("groups: 2", "groups: 3", StringComparison.Ordinal))));
    }

    /// <summary>An append has no key: it finds its log from whichever partition it is called.</summary>
    [Fact]
    public void LogThatSomePartitionsShare_HasNoKeys()
    {
        var plan = SamplePlan.OfText("""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shared}
            services: {one: {machine: kv}, two: {machine: kv}, events: {machine: log}}
            compose:
              noted:
                extend: one
                operations:
                  put:
                    steps:
                      - {id: put, call: one.put}
                      - {id: event, call: events.append, with: {entry: $in.key}}
              ranged: {partition: {by: {put: key}, ranges: [{to: n, service: noted}, {from: n, service: two}]}}
            expose: [ranged]
            """);
        Assert.Equal(["[..n)"], plan.Group(new GroupId("one"))!.Shards[0].Keys);
        Assert.Empty(plan.Group(new GroupId("events"))!.Shards[0].Keys);
    }

    /// <summary>The first thing that a person wants to know, before what else differs.</summary>
    [Fact]
    public async Task DataOfAnotherComposition_AreRefusedAsThat()
    {
        await KeepAsync(Plans.Store());
        var another = SamplePlan.OfText("""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: another}
            services: {events: {machine: kv}}
            expose: [events]
            """);

        var refused = Assert.Throws<DataDirectoryException>(() => SiloNode.Open(SettingsOf("n1", another)));

        Assert.Contains("it belongs to cluster 'store', not 'another'", refused.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _data.Delete(recursive: true);

    private SiloSettings SettingsOf(string name, Plan plan) =>
        new() { Name = name, Cluster = plan.Name, Plan = plan, Clustering = new EmbeddedCluster().Use, Directory = Path.Combine(_data.FullName, name) };

    /// <summary>Makes the data of nodes whose groups were formed.</summary>
    private async Task KeepAsync(Plan plan)
    {
        foreach (var node in plan.Nodes)
        {
            var directory = SettingsOf(node, plan).Directory!;
            await using var journal = SegmentedJournal.Open(new JournalOptions { Directory = directory, Cluster = plan.Name, Node = node });
            var terms = new GroupPropertiesFile(directory);
            foreach (var group in plan.Groups)
            {
                terms.Keep(group, plan);
            }
        }
    }

    /// <summary>What is said of a plan when all silos of it are to run here.</summary>
    private async Task<string> WarningsAsync(Plan plan)
    {
        await using var warnings = new StringWriter();
        await SiloPlanner.MakeAsync(new ServerOptions { DataDirectory = _data.FullName }, plan, warnings, TestContext.Current.CancellationToken);
        return warnings.ToString();
    }

    private static Task UntilKeptAsync(SiloCluster cluster) => Until.TrueAsync(
        () => Path.Combine(cluster.DirectoryOf("n3"), "groups.json") is var file && File.Exists(file)
            && File.ReadAllText(file) is var kept && cluster.Plan.Groups.All(group => kept.Contains($"\"{group.Id}\"", StringComparison.Ordinal)),
        "n3 keeps what its groups were begun with");
}
