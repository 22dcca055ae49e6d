using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>Indexes as their authors and callers see them, in the cluster in memory.</summary>
public sealed class IndexTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: post}
        services:
          post: {machine: postcard, partitions: {hash: {groups: 3}}, spares: 1}
        expose: [post]
        """;

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero));

    private InMemoryCluster Cluster => field ??= InMemoryCluster.FromText(Manifest, _time);

    [Fact]
    public async Task Find_AnswersKeysAndIndexedMembersOnly_AndFollowsLaterCalls()
    {
        await CallAsync("post", new { key = "b", from = "anna", town = "Rome" });
        _time.Advance(TimeSpan.FromHours(1));
        await CallAsync("post", new { key = "a", from = "anna" });

        var items = (await CallAsync("find-postcard-by-from", new { fromEquals = "anna" })).GetProperty("result");
        Assert.Equal("""{"from":"anna","sentAt":"2030-01-31T12:00:00+00:00"}""", $"{items[0].GetProperty("value")}");
        Assert.Equal("b a", await KeysAsync("find-postcard-by-from", new { fromEquals = "anna" }));
        Assert.Equal("a", await KeysAsync("find-postcard-by-from", new { fromEquals = "anna", after = items[0].GetProperty("cursor") }));
        Assert.Equal("a", await KeysAsync("find-postcard-by-town-and-from", new { fromEquals = "anna" }));
        Assert.Equal("b", await KeysAsync("find-postcard-by-town-and-from", new { fromEquals = "anna", town = "Rome" }));
        Assert.Equal("a b", await KeysAsync("list-postcard", new { }));

        _time.Advance(TimeSpan.FromHours(23));
        Assert.Equal("""{"result":1}""", $"{await CallAsync("count-postcard-by-sender", new { })}");
    }

    [Fact]
    public async Task Transaction_FindsItsOwnWrite_AndAWaitingCountSeesOnlyAKeptOne()
    {
        var none = await Cluster.InvokeAsync("count-postcard-by-sender");
        var waiting = Cluster.InvokeAsync("count-postcard-by-sender", options: new CallOptions { WaitWhile = none.Tag });
        await Assert.ThrowsAnyAsync<CsmrException>(() => PostAsync(expected: 0));
        Assert.False(waiting.IsCompleted);
        await PostAsync(expected: 1);
        Assert.Equal(1, (await waiting).ResultAs<int>());

        Task PostAsync(int expected) => CallAsync("$transaction", JsonElement.Parse($$"""
            {"steps": [
              {"call": "post", "with": {"key": "a", "from": "anna"} },
              {"id": "all", "call": "count-postcard-by-sender", "require": {"equals": ["$all.count", {{expected}}]} }]}
            """));
    }

    [Fact]
    public async Task LongTexts_AreFoundExactly_AndTheirPagesEndAtAMebibyte()
    {
        var (start, keys) = (new string('x', 400_000), Enumerable.Range(10, 12).Select(static number => $"{number}").ToArray());
        foreach (var key in keys)
        {
            await CallAsync("post", new { key, from = key[1] % 3 == 0 ? $"y{key}" : start + key });
        }

        Assert.Equal("11", await KeysAsync("find-postcard-by-sender", new { fromEquals = $"{start}11" }));
        var found = new List<string>();
        for (string? after = null; after is not null || found.Count == 0;)
        {
            var page = await CallAsync("find-postcard-by-sender", new { after });
            Assert.InRange(page.GetRawText().Length, 1, 1 << 20);
            found.AddRange(ListKeys(page));
            after = page.GetProperty("next").GetString();
        }

        Assert.Equal(keys, found.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("{}", "'fromEquals' is missing")]
    [InlineData("""{"fromEquals":"a","limit":1001}""", "1000")]
    [InlineData("""{"fromEquals":"a","to":"noon"}""", "'to' is no DateTimeOffset. Write it as")]
    [InlineData("""{"fromEquals":"a","after":"anna"}""", "is no cursor")]
    [InlineData("""{"fromEquals":"a","after":"00"}""", "Begin again without it")]
    public async Task BadQuery_IsRefused_WithItsAdvice(string arguments, string advice) => Assert.Contains(
        advice,
        (await Assert.ThrowsAnyAsync<CsmrException>(() => CallAsync("find-postcard-by-from", JsonElement.Parse(arguments)))).Message);

    [Fact]
    public void BadDeclarations_AreRefusedAtLoad_WithTheirAdvice()
    {
        (string Attributes, string Members, string Advice)[] cases =
        [
            ("Index", "", "needs 1 to 8 different members"),
            ("Index(nameof(A), nameof(A))", "", "needs 1 to 8 different members"),
            ("Index(nameof(B))", "int B() => A;", "'B', which is not stored. Name a computed property, or one of these: A."),
            ("Index(nameof(B))", "[JsonIgnore] int B;", "'B', which is not stored"),
            ("Index(nameof(B))", "int[][] B = [];", "cannot sort 'B', which is a list of Int32[]"),
            ("Index(nameof(B))", "byte[] B = [];", "cannot sort 'B', which is a Byte[]"),
            ("Index(nameof(B), nameof(C))", "int[] B = [], C = [];", "has two lists. Give each an index of its own."),
            ("Index(nameof(A), IgnoreCase = true)", "", "has IgnoreCase, but no text"),
            ("Index(nameof(B))", "[JsonConverter(typeof(JsonStringEnumConverter))] System.DayOfWeek B;", "has a [JsonConverter]"),
            ("Index(nameof(A)), Index(nameof(A), nameof(B))", "int B;", "is named 'a', as another index is. Add Name"),
            ("Index(nameof(Größe))", "int Größe;", "Give it a Name"),
            ("Index(nameof(A))", "public void FindBadByA() { }", "would be named 'find-bad-by-a'. Rename a method."),
            ("Index(nameof(A))", """int B = int.Parse("x");""", "the constructor must not throw"),
        ];
        var classes = cases.Select(static (one, at) =>
            $$"""[Creates, Entity("bad"), {{one.Attributes}}] public class E{{at}} { int A; public int Add() => ++A; {{one.Members}} }""");
        using var folder = new BuildFolder();
        var build = Build.LoadToCompare(folder.Compile(
            "BadIndexes",
            $"using Csmr.Entities; using Csmr.Entities.Indexes; using System.Text.Json.Serialization; {string.Concat(classes)}"));
        Assert.All(cases, (one, at) =>
            Assert.Contains(one.Advice, Assert.Throws<MachineCatalogException>(() => new EntityType(build.GetType($"E{at}")!)).Message));
    }

    [Fact]
    public void Program_WithAnotherIndexAttribute_CompilesAndGetsNoIndex()
    {
        using var folder = new BuildFolder();
        var build = Build.LoadToCompare(folder.Compile("OtherIndex", """
            using Csmr.Entities; using Mapper;
            [Creates, Entity, Index(nameof(A))] public class Row { int A; public int Add() => ++A; }
            namespace Mapper { public class IndexAttribute(string name) : System.Attribute; }
            """));
        var offered = MachineAssemblies.ReadEntity(build.GetType("Row")!).Definition.Offered;
        Assert.Equal(["add", "read-row", "list-row"], offered.Select(static operation => operation.Name));
    }

    private static IEnumerable<string> ListKeys(JsonElement page) =>
        page.GetProperty("result").EnumerateArray().Select(static item => $"{item.GetProperty("key")}");

    private async Task<string> KeysAsync(string operation, object arguments) =>
        string.Join(' ', ListKeys(await CallAsync(operation, arguments)));

    private async Task<JsonElement> CallAsync(string operation, object arguments) => (await Cluster.InvokeAsync(operation, arguments)).Json;
}

[Entity]
[Creates]
[Index(nameof(_from), nameof(SentAt))]
[Index(nameof(_from), Name = "sender")]
[Index(nameof(Town), nameof(_from), nameof(SentAt))]
public sealed class Postcard
{
    private string _from = "";

    [JsonPropertyName("city, or \"village\"")]
    public string? Town { get; private set; }

    public DateTimeOffset SentAt { get; private set; }

    public string Post(EntityContext context, string from, string? town)
    {
        (_from, Town, SentAt) = (from, town, context.Now);
        context.CallLater(nameof(Fade), TimeSpan.FromDays(1));
        return _from[..1];
    }

    private void Fade(EntityContext context) => context.Delete();
}
