using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.Mutation;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>G8 to G10 with a real server: the log gives the same answers after a kill, whatever has changed around the entity.</summary>
[Collection(AloneCollection.Name)]
public sealed class SameAnswerTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: halls}
        assemblies: [Hall.dll]
        services:
          halls: {machine: hall, threads: 2}
        compose:
          api:
            extend: halls
            operations:
              twice:
                in: {key: string, n: long}
                steps:
                  - {call: halls.run, with: {key: $in.key, n: 1}}
                  - {id: second, call: halls.run, with: {key: $in.key, n: $in.n}}
                return: $second.result
        expose: [api]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly TemporaryDirectory _place = new();

    public SameAnswerTests() => File.WriteAllText(_place.Sub("manifest.yaml"), Manifest);

    public void Dispose() => _place.Dispose();

    [Fact]
    [Trait("Long", "system")]
    public async Task BadCalls_FailAlone_AlsoInTheReplay()
    {
        Write("""
            private int _seats;
            public int Run(int n) { for (var i = 0; i < 10; i += n) _seats++; return _seats; }
            public int Open(int n) => _seats = new List<long>(n).Capacity;
            [Read] public long Sum(long n) => n == 0 ? 0 : n + Sum(n - 1);
            public string Export(int n) { _seats++; return new string('x', n); }
            """);
        await RunAsync(
            new Place(),
            ("run", 1, "10"),
            ("run", 0, "500 entity.too-long"),
            ("twice", 0, "500 entity.too-long"),
            ("open", int.MaxValue, "500 entity.too-much-memory"),
            ("sum", -1, "500 entity.too-deep"),
            ("export", 70_000_000, "409 entity.too-large"),
            ("run", 1, "20"));
        await RunAsync(new Place(), ("run", 1, "30"));
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Server_WithAnotherOrderOfTexts_DoesNotStart_UntilTheBuildNamesItsOrder()
    {
        const string Members = """
            private string _seen = "";
            public string Run(int n) => _seen += new[] { "anna", "Bob" }.Order().First()
                + default(DateTime).ToString("zz") + $"{(DateTime?)new DateTime(2030, 1, 1):zz}" + System.Globalization.CultureInfo.CurrentUICulture;
            """;
        var abroad = new Place
        {
            Environment = new Dictionary<string, string>
            {
                ["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "0",
                ["TZ"] = "America/Sao_Paulo",
                ["LC_ALL"] = "de_DE.UTF-8",
            },
        };
        Write(Members);
        var output = await RunAsync(abroad, ("run", 0, "anna+00+00"));
        Assert.Contains("Hall.Run compares texts by culture in Enumerable.Order.", output);
        await using (var server = Start(new Place()))
        {
            Assert.Equal(2, await server.WaitForExitAsync(Limit));
            Assert.Contains("group halls has compared texts in the order 'ICU ", server.Output);
        }

        Write(Members.Replace("Order()", "Order(StringComparer.Ordinal)", StringComparison.Ordinal));
        await using (var server = Start(abroad))
        {
            await CheckAsync(server, ("run", 0, "anna+00+00Bob+00+00"));
            await WaitForSnapshotsAsync();
        }

        await RunAsync(new Place(), ("run", 0, "anna+00+00Bob+00+00Bob+00+00"));
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Build_OfARelease_GetsItsOwnLibraryWithTheLevel_AndIsNotRefused()
    {
        // The server has a library of this name, in which the member is named Standard.
        SourceAssembly.Write(_place.Sub("Cronos.dll"), "namespace Cronos; public enum CronFormat { Own }");
        const string Members = """
            private string _seen = "";
            public string Run(int n) => _seen += default(Cronos.CronFormat).ToString()[0];
            public int Draw() => new[] { 1, 2 }.Shuffle().First();
            """;
        await using var release = new ReleasedServer(ReleasedFiles.Of("1.1.0"));
        Write(Members, _place.Sub("Cronos.dll"), release);
        var released = new Place { Build = release.Folder };
        await RunAsync(released, ("run", 0, "S"));
        await RunAsync(released, ("run", 0, "SS"));
        await using (var server = Start(new Place()))
        {
            await AwaitSwitchAsync(server);
            await CheckAsync(server, ("run", 0, "SSO"));
            Assert.Contains("Hall.Draw uses Enumerable.Shuffle.", server.Output);
        }

        await RunAsync(new Place(), ("run", 0, "SSOO"));
        Write($"{Members} public void Other() {{ }}", _place.Sub("Cronos.dll"));
        await using var refused = Start(new Place());
        Assert.Equal(2, await refused.WaitForExitAsync(Limit));
        Assert.Contains("Entity Hall cannot be used.", refused.Output);
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Library_ThatTheEarlierIdDoesNotCover_ChangesOnlyWithASwitch()
    {
        var library = _place.Sub("Microsoft.Sample.Fees.dll");
        void WriteFee(int fee) => SourceAssembly.Write(library, $"public static class Fees {{ public static int Of() => {fee}; }}");
        WriteFee(1);
        await using var release = new ReleasedServer(ReleasedFiles.Of("1.1.0"));
        Write("""private string _seen = ""; public string Run(int n) => _seen += Fees.Of();""", library, release);
        await RunAsync(new Place { Build = release.Folder }, ("run", 0, "1"));

        await using (var server = Start(new Place()))
        {
            await AwaitSwitchAsync(server);
            await CheckAsync(server, ("run", 0, "11"));
        }

        WriteFee(2);
        await using var last = Start(new Place());
        await AwaitSwitchAsync(last);
        await CheckAsync(last, ("run", 0, "112"));
    }

    private static Task AwaitSwitchAsync(ServerProcess server) =>
        WaitAsync(() => server.Output.Contains("has gone over from build", StringComparison.Ordinal));

    private static async Task WaitAsync(Func<bool> holds) =>
        Assert.True(await Wait.UntilAsync(Limit, () => Task.FromResult(holds()), TestContext.Current.CancellationToken));

    private static async Task CheckAsync(ServerProcess server, params (string Operation, int N, string Answer)[] calls)
    {
        await server.WaitReadyAsync();
        foreach (var (operation, n, expected) in calls)
        {
            using var body = JsonContent.Create(new { key = "k", n });
            body.Headers.Add("Csmr-Timeout-Ms", "60000");
            using var answer = await server.Http.PostAsync(new Uri($"/v1/{operation}", UriKind.Relative), body);
            var json = await answer.Content.ReadFromJsonAsync<JsonElement>();
            Assert.Equal(expected, json.TryGetProperty("result", out var result) ? $"{result}" : $"{answer.StatusCode:D} {json.GetProperty("code")}");
        }
    }

    private Task WaitForSnapshotsAsync() => WaitAsync(() => Enumerable.Range(1, 3).All(node =>
        File.ReadAllText(_place.Sub($"data/n{node}/builds/groups.json")).Contains("\"IsReleased\": true", StringComparison.Ordinal)));

    private void Write(string members, string? library = null, ReleasedServer? release = null) => SourceAssembly.Write(
        _place.Sub("Hall.dll"),
        "using System; using System.Collections.Generic; using System.Linq; using Csmr.Entities; "
        + $"{(release is null ? "[Creates, Entity(StepsMax = 200_000_000)]" : "[Entity]")} public class Hall {{ {members} }}",
        isOptimized: true,
        [.. library is null ? [] : new[] { library }, .. SourceAssembly.ListOfRelease(release?.Folder)]);

    private ServerProcess Start(Place place)
    {
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        string[] files = ["--manifest", _place.Sub("manifest.yaml"), "--data", _place.Sub("data")];
        return ServerProcess.Start(url, place, null, [.. files, "--gateway-port", "0", "--finish-upgrade-hours", "never", "--urls", url.OriginalString]);
    }

    private async Task<string> RunAsync(Place place, params (string Operation, int N, string Answer)[] calls)
    {
        await using var server = Start(place);
        await CheckAsync(server, calls);
        await server.KillAsync();
        return server.Output;
    }
}
