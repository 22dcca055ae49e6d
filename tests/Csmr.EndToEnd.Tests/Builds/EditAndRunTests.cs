using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>An author changes a method, and starts the server with the same data.</summary>
[Collection(AloneCollection.Name)]
public sealed class EditAndRunTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly TemporaryDirectory _place = new();

    public EditAndRunTests() => File.WriteAllText(_place.Sub("manifest.yaml"), LedgerSource.Manifest);

    private string[] Builds => [.. Directory.GetDirectories(_place.Sub("data/n1/builds")).Select(Path.GetFileName).OfType<string>()];

    private string[] Flags => ["--manifest", _place.Sub("manifest.yaml"), "--data", _place.Sub("data"), "--gateway-port", "0"];

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task ChangedMethod_AfterAKill_KeepsOldAnswers_AndTakesTheNextCall()
    {
        await RunAsync(LedgerSource.With(1), ("book", "[1,1,1]"), ("book", "[2,1,2]"), ("add", "1"));
        await RunAsync(LedgerSource.With(100), ("book", "[3,100,102]"), ("add", "101"));
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task ChangedType_EndsTheStartWithItsAdvice_UnlessItIsWider_OrTheWayBack()
    {
        await RunAsync(LedgerSource.With(1, "private int _mark;"), ("book", "[1,1,1]"));

        SourceAssembly.Write(_place.Sub("Ledger.dll"), LedgerSource.With(10, "private string _mark;"));
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await using (var refused = ServerProcess.Start(url, new Place(), null, [.. Flags, "--urls", url.OriginalString]))
        {
            Assert.Equal(2, await refused.WaitForExitAsync(Limit));
            Assert.Matches(@"csmr: group ledgers stays with build \w+, .* 'mark' of Ledger was Int32 and is String", refused.Output);
        }

        await RunAsync(LedgerSource.With(1, "private int _mark;"), ("book", "[2,1,2]"));
        await RunAsync(LedgerSource.With(100, "private long _mark;"), ("book", "[3,100,102]"));
        await RunAsync(LedgerSource.With(1, "private int _mark;"), ("book", "[4,1,103]"));
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Migration_WaitsWhileAnotherClassIsRefused_SoTheOldBuildStarts()
    {
        const string Services = "services:\n  tags: {machine: tag, spares: 1}";
        var manifest = LedgerSource.Manifest.Replace("services:", Services, StringComparison.Ordinal);
        File.WriteAllText(_place.Sub("manifest.yaml"), manifest.Replace("[ledgers,", "[tags, ledgers,", StringComparison.Ordinal));
        const string Migrates = "[Migration(1)] private void Bump() => _count += 1000;";
        static string Tag(string type) => $"[Creates, Entity] public class Tag {{ private {type} _size; public long Grow() => ++_size; }}";
        await RunAsync(LedgerSource.With(1) + Tag("long"), ("book", "[1,1,1]"), ("grow", "1"));

        SourceAssembly.Write(_place.Sub("Ledger.dll"), LedgerSource.With(1, Migrates) + Tag("int"));
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await using (var refused = ServerProcess.Start(url, new Place(), null, [.. Flags, "--urls", url.OriginalString]))
        {
            Assert.Equal(2, await refused.WaitForExitAsync(Limit));
            Assert.Contains("csmr: group tags stays with build", refused.Output);
            Assert.DoesNotMatch(@"Group ledgers .* has gone over", refused.Output);
        }

        await RunAsync(LedgerSource.With(1) + Tag("long"), ("book", "[2,1,2]"), ("grow", "2"));
        await RunAsync(LedgerSource.With(1, Migrates) + Tag("long"), ("book", "[1003,1,3]"), ("grow", "3"));
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Defect_InAMethod_GivesOneEntry_WithTheKeyAndTheStack()
    {
        await using var server = await StartAsync(LedgerSource.With(1, "public long Share() => 1 / _count;"));

        Assert.Contains("machine-failed", await CallAsync(server, "share"), StringComparison.Ordinal);
        Assert.Equal("[1,1,1]", await CallAsync(server, "book"));
        await server.TerminateAsync();

        Assert.Single(server.Output.Split('\n'), static line => line.Contains("failed in operation", StringComparison.Ordinal));
        Assert.Matches(@"'share' for key 'k'.*\n +System.DivideByZeroException.*\n +at Ledger.Share", server.Output);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Operation_ThatIsNotDeterministic_IsNamed()
    {
        const string Operations = """
            [Operations] public static class Audits { public static int Audit(Ledger ledger) => ledger.Count(); }
            """;
        File.WriteAllText(
            _place.Sub("manifest.yaml"), LedgerSource.Manifest.Replace("[ledgers,", "[audits, ledgers,", StringComparison.Ordinal));
        const string Members =
            "static readonly System.Collections.Generic.List<int> Calls = []; public int Count() { Calls.Add(0); return Calls.Count; }";
        var source = LedgerSource.With(1, Members).Replace("[Entity]", """[Entity(TrustedMembers = ["Ledger.Calls"])]""", StringComparison.Ordinal);
        await using var server = await StartAsync(source + Operations);

        using var answer = await server.Http.PostAsJsonAsync("/v1/audit", new { ledger = "k" });

        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        var isNamed = () => Task.FromResult(server.Output.Contains("Audits.Audit is not deterministic", StringComparison.Ordinal));
        Assert.True(await Wait.UntilAsync(Limit, isNamed, TestContext.Current.CancellationToken), server.Output);
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Build_ThatOverflowsTheStack_IsReplacedByAFlag_AndThenDeleted()
    {
        await RunAsync(LedgerSource.With(1), ("book", "[1,1,1]"));
        var first = Assert.Single(Builds);

        // Trusted code counts no steps.
        var endless = LedgerSource.With(10, "public long Dive() => Dive() + 1;")
            .Replace("[Entity]", "[Entity(TrustedAssemblies = [\"Ledger\"])]", StringComparison.Ordinal);
        await using (var server = await StartAsync(endless))
        {
            Assert.Equal("[2,10,11]", await CallAsync(server, "book"));
            await Assert.ThrowsAsync<HttpRequestException>(() => CallAsync(server, "dive"));
            await server.WaitForExitAsync(Limit);
            Assert.Contains("Ledger.Dive()", server.Output);
        }

        var crashing = Assert.Single(Builds.Except([first]));
        var mended = LedgerSource.With(10, "public long Dive() => 0;");
        await using (var server = await StartAsync(mended, "--replace-build", crashing))
        {
            Assert.Equal("[3,10,21]", await CallAsync(server, "book"));
            await WaitUntilDeletedAsync(server, first);
        }

        await RunAsync(mended, ("book", "[4,10,31]"));
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Replica_ThatFetchesTheSnapshotOfAnIdleGroup_DeletesOldBuilds()
    {
        await RunAsync(LedgerSource.With(1), ("book", "[1,1,1]"));
        var first = Assert.Single(Builds);
        await RunAsync(LedgerSource.With(10), ("book", "[2,10,11]"), ("add", "10"));
        var second = Assert.Single(Builds.Except([first]));

        // Without the groups' build, n2 cannot execute the next switch.
        Directory.Delete(_place.Sub($"data/n2/builds/{second}"), recursive: true);
        await using var server = await StartAsync(LedgerSource.With(100));

        await WaitUntilDeletedAsync(server, first);
        Assert.Equal("[3,100,111]", await CallAsync(server, "book"));
    }

    private static async Task<string> CallAsync(ServerProcess server, string operation)
    {
        using var answer = await server.Http.PostAsJsonAsync($"/v1/{operation}", operation == "add" ? new object() : new { key = "k" });
        var json = await answer.Content.ReadFromJsonAsync<JsonElement>();
        return (json.TryGetProperty("result", out var result) ? result : json).GetRawText();
    }

    private async Task WaitUntilDeletedAsync(ServerProcess server, string build)
    {
        string[] nodes = ["n1", "n2", "n3"];
        string? FindKeeper() => Array.Find(nodes, node => Directory.Exists(_place.Sub($"data/{node}/builds/{build}")));
        var isDeleted = await Wait.UntilAsync(Limit, () => Task.FromResult(FindKeeper() is null), TestContext.Current.CancellationToken);
        Assert.True(isDeleted, $"{FindKeeper()} keeps build {build}:\n{server.Tail}");
    }

    private Task<ServerProcess> StartAsync(string source, params string[] flags)
    {
        SourceAssembly.Write(_place.Sub("Ledger.dll"), source);
        return ServerProcess.StartReadyAsync([.. Flags, .. flags]);
    }

    private async Task RunAsync(string source, params (string Operation, string Result)[] calls)
    {
        await using var server = await StartAsync(source);
        foreach (var (operation, result) in calls)
        {
            Assert.Equal(result, await CallAsync(server, operation));
        }

        await server.KillAsync();
    }
}
