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

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task ChangedMethod_AfterAKill_KeepsOldAnswers_AndTakesTheNextCall()
    {
        await RunAsync(LedgerSource.With(1), ("book", "[1,1,1]"), ("book", "[2,1,2]"), ("add", "1"));
        await RunAsync(LedgerSource.With(100), ("book", "[3,100,102]"), ("add", "101"));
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
            string[] nodes = ["n1", "n2", "n3"];
            bool IsFreed() => !Array.Exists(nodes, node => Directory.Exists(_place.Sub($"data/{node}/builds/{first}")));
            Assert.True(await Wait.UntilAsync(Limit, () => Task.FromResult(IsFreed()), TestContext.Current.CancellationToken));
        }

        await RunAsync(mended, ("book", "[4,10,31]"));
    }

    private static async Task<string> CallAsync(ServerProcess server, string operation)
    {
        using var answer = await server.Http.PostAsJsonAsync($"/v1/{operation}", operation == "add" ? new object() : new { key = "k" });
        var json = await answer.Content.ReadFromJsonAsync<JsonElement>();
        return (json.TryGetProperty("result", out var result) ? result : json).GetRawText();
    }

    private Task<ServerProcess> StartAsync(string source, params string[] flags)
    {
        SourceAssembly.Write(_place.Sub("Ledger.dll"), source);
        return ServerProcess.StartReadyAsync(
            ["--manifest", _place.Sub("manifest.yaml"), "--data", _place.Sub("data"), "--gateway-port", "0", .. flags]);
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
