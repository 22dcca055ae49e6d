using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Indexes;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>Indexes with the items of a list, and with texts in any case.</summary>
public sealed class ListIndexTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: blog}
        services:
          essays: {machine: essay, partitions: {hash: {groups: 2}}, spares: 1}
          other: {machine: kv}
        expose: [essays, essay-copies]
        changes: [essays]
        """;

    private static readonly string[] Tags = ["red", "Red", "RED", "réd", "RÉD", "green", "", "ΟΔΟΣ", "οδος"];

    private InMemoryCluster Cluster => field ??= InMemoryCluster.FromText(Manifest);

    private IEssayCalls Essays => Cluster.Service<IEssayCalls>();

    [Fact]
    public async Task Text_InAnyCase_IsFoundAndSorted_AndAnsweredAsItIsStored()
    {
        foreach (var author in (string[])["zoe", "ÄNNE", "Bob", "änne", "anna"])
        {
            await Essays.WriteAsync($"by {author}", author, []);
        }

        Assert.Equal(["ÄNNE", "änne"], ListAuthors(await Essays.FindByAuthorAsync("Änne")));
        Assert.Equal(["anna", "Bob", "zoe", "ÄNNE", "änne"], ListAuthors(await Essays.FindByAuthorAsync()));
        Assert.Equal(["Bob"], ListAuthors(await Essays.FindByAuthorAsync(from: "B", to: "C")));

        static IEnumerable<string> ListAuthors(IndexPage<IEssayCalls.ByAuthor> page) => page.Items.Select(static item => item.Value.Author);
    }

    [Fact]
    public async Task Item_OfAList_FindsItsEntityOnce()
    {
        await Essays.WriteAsync("a", "anna", ["Red", "green", "red", null]);
        await Essays.WriteAsync("b", "bob", ["RED"]);
        await Essays.WriteAsync("c", "carl", null);

        var found = (await Essays.FindByTagsAsync("red")).Items;
        Assert.Equal([("a", "Red"), ("b", "RED")], found.Select(static item => (item.Key, item.Value.Tags)));
        Assert.Equal(3, await Essays.CountByTagsAsync());
        Assert.Equal(2, await Essays.CountByDaysAsync(DayOfWeek.Monday, from: "b"));

        await Essays.WriteAsync("a", "anna", ["green"]);
        await Essays.DropAsync("b");
        Assert.Equal((0, 1), (await Essays.CountByTagsAsync("red"), await Essays.CountByTagsAsync("GREEN")));
    }

    [Fact]
    public async Task Items_PastALimit_AreRefused_AlsoInAnOperation()
    {
        var (key, tags) = (new string('k', 500), Enumerable.Range(0, 1000).Select(static number => $"{number,600}").ToArray());
        await Essays.WriteAsync("short", "anna", tags);

        Func<Task>[] calls =
        [
            () => Essays.WriteAsync("short", "anna", [.. tags, "one more"]),
            () => Essays.WriteAsync(key, "anna", tags),
            () => Cluster.Service<IEssayCopiesCalls>().CopyAsync("short", key),
        ];
        foreach (var call in calls)
        {
            var refusal = await Assert.ThrowsAnyAsync<CsmrException>(call);
            Assert.Equal("entity.too-large", refusal.Code);
            Assert.Contains("for the index 'tags'", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(1000, await Essays.CountByTagsAsync());
    }

    [Fact]
    public void NewIndex_OfAnEntityPastTheLimit_SaysThatItIsIncomplete_UntilTheListIsShort()
    {
        var before = new MachineUnderTest(new EntityType(typeof(PlainBag)));
        before.Call("fill", ("key", "large"), ("count", 5000));
        before.Call("fill", ("key", "small"), ("count", 2));
        var bags = new MachineUnderTest(new EntityType(typeof(IndexedBag)));
        bags.Restore(before.Snapshot());
        Assert.True(bags.Call("fill", ("key", "large"), ("count", 4000)).Outcome.IsDone);

        Assert.StartsWith(
            "Refused entity.index-incomplete: The entity 'large' has too many items",
            bags.Call("count-bag-by-items", ("items", 1)).ToString(),
            StringComparison.Ordinal);

        bags.Call("fill", ("key", "large"), ("count", 3));
        Assert.Equal(Value.Of(2), bags.Call("count-bag-by-items", ("items", 1))["count"]);
    }

    /// <summary>Only one group refuses. The answers of the others must not pass for the whole.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void NewIndex_OverPartitions_IsIncomplete_WhereverTheLongListIs(bool isMoved)
    {
        var builds = new BagBuilds();
        var store = new MovingStore(new Random(1), builds.Compile(builds.First), builds);
        Switch(builds.First);
        Array.ForEach(Tags, tag => store.Execute("fill", new { key = $"k{tag}", count = 2 }));
        store.Execute("fill", new { key = "large", count = 5000 });
        Switch("indexed");
        if (isMoved)
        {
            store.Move(store.Bind("read-bag", new { key = "large" }).Call.Destinations[0], "large", null, store.Groups[2].Id);
        }

        Assert.Equal("entity.index-incomplete", store.Execute("count-bag-by-items", new { items = 1 }).Code);
        Assert.Equal("entity.index-incomplete", store.Execute("find-bag-by-items", new { items = 1, limit = 1 }).Code);

        store.Execute("fill", new { key = "large", count = 3 });
        Assert.Equal(Tags.Length + 1, store.Execute("count-bag-by-items", new { items = 1 }).Fields[0].AsLong());

        void Switch(string build)
        {
            Array.ForEach(store.Groups, group => store.Submit(group, BuildSwitch.Pack(group.Leader.Code.Id, build)));
            store.GatewayPlan = builds.Compile(build);
        }
    }

    /// <summary>IX1. Moved keys and restarts build the index anew.</summary>
    [Fact]
    public void Lists_AfterEachRandomStep_AreFoundAsInAModel()
    {
        var random = new Random(1);
        var source = ManifestSources.FromText("blog", Manifest, static () => [typeof(Essay).Assembly]);
        var store = new MovingStore(random, ManifestCompiler.Compile(source, ShippedMachines.Catalog).Plan!);
        var model = new SortedDictionary<string, string[]>(StringComparer.Ordinal);
        for (var step = 0; step < 200; step++)
        {
            var key = $"k{random.Next(8)}";
            model[key] = random.GetItems(Tags, random.Next(4));
            Assert.True(store.Execute("write", new { key, author = "anna", tags = model[key] }).IsDone);
            if (random.Next(10) == 0)
            {
                store.Move(store.Groups[random.Next(2)].Id, key, null, store.Groups[random.Next(3)].Id);
                store.Groups[random.Next(3)].RestartSecond();
            }

            var tag = Tags[random.Next(Tags.Length)];
            var expected = model.Where(one => one.Value.Contains(tag, StringComparer.OrdinalIgnoreCase)).Select(static one => one.Key);
            var page = JsonElement.Parse(store.Execute("find-essay-by-tags", new { tags = tag }).Fields[0].AsJson());
            Assert.Equal(expected, page.EnumerateArray().Select(static item => $"{item.GetProperty("key")}"));
        }

        Assert.All(store.Groups, static group => Assert.True(group.HasEqualReplicas));
    }

    /// <summary>Cursors have folded texts, and replicas must agree. So another result needs a new level.</summary>
    [Fact]
    public void Folding_OfEachCharacter_IsAsItWas()
    {
        var all = string.Concat(Enumerable.Range(0, char.MaxValue + 1).Select(static code => (char)code));
        var pairs = all.Zip((string)CaseFolding.Fold(all)!).Where(static pair => pair.First != pair.Second).ToArray();
        var text = string.Concat(pairs.Select(static pair => $"{pair.First}{pair.Second}"));

        Assert.Equal("straße ıİ οδοσ \u017f", CaseFolding.Fold("STRAẞE ıİ οδος \u017f"));
        Assert.Equal((698, "62ee03b5868c42a7"), (pairs.Length, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8)));
    }

    private sealed class BagBuilds : IBuilds
    {
        private const string Bags = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: bags}
            services:
              store: {machine: bag, partitions: {hash: {groups: 2}}, spares: 1}
              other: {machine: bag}
            expose: [store]
            changes: [store]
            """;

        private readonly Dictionary<string, EntityType> _types = new()
        {
            ["plain"] = new(typeof(PlainBag)),
            ["indexed"] = new(typeof(IndexedBag)),
        };

        public string First => "plain";

        public bool HasEarlier => true;

        public bool Has(string build) => true;

        public MachineBuild Find(string build) => new(build, _types[build], MachineSettings.Defaults(_types[build].Definition));

        public void Release() => throw new NotSupportedException();

        public Plan Compile(string build) =>
            ManifestCompiler.Compile(ManifestSource.FromText("bags.yaml", Bags), ShippedMachines.Catalog.With(_types[build])).Plan!;
    }

    private abstract class Bag
    {
        public int[] Items { get; private set; } = [];

        public void Fill(int count) => Items = [.. Enumerable.Range(0, count)];
    }

    [Entity("bag")]
    [Creates]
    private sealed class PlainBag : Bag;

    [Entity("bag")]
    [Creates]
    [Index(nameof(Items))]
    private sealed class IndexedBag : Bag;
}

[Entity]
[Index(nameof(Author), IgnoreCase = true)]
[Index(nameof(Tags), IgnoreCase = true)]
[Index(nameof(Days), nameof(Author))]
public sealed class Essay
{
    public string Author { get; private set; } = "";

    public IReadOnlyList<string?>? Tags { get; private set; }

    public HashSet<DayOfWeek> Days { get; } = [DayOfWeek.Monday, DayOfWeek.Friday];

    [Creates]
    public void Write(string author, string?[]? tags) => (Author, Tags) = (author, tags?.ToList());

    public void Drop(EntityContext context) => context.Delete();
}

[Operations]
public static class EssayCopies
{
    public static void Copy(Essay from, [Creates] Essay to) => to.Write(from.Author, from.Tags?.ToArray());
}
