using System.ComponentModel.DataAnnotations;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Cli;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Client.Rest;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Cluster.Tests.Troubles;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Composition.Compiling;
using Csmr.Entities;
using Csmr.Gateway.Hosting;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>An operation in C# is an ordinary one for the three clients, <c>csmr</c>, OpenAPI and access control.</summary>
public sealed class OperationReachTests(OperationReachTests.Served served) : IClassFixture<OperationReachTests.Served>
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: water}
        services:
          tanks: {machine: tank, partitions: {ranges: [{to: m}, {from: m}]}}
        expose: [pumps, tanks]
        """;

    public interface IPumps
    {
        Task<Pumped> PumpAsync(string from, string[] to, int litres, CallOptions? options = null);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_OfAllThreeKinds_GetTheSameAnswers()
    {
        await using var orleans = new CsmrClient(served.Cluster.Get<IClusterClient>());
        await using var rest = Connect(served.Rest, key: null);
        await PumpAsync(orleans, "orleans");
        await PumpAsync(rest, "rest");
        await PumpAsync(InMemoryCluster.FromEntities([typeof(Tank)]), "memory");
    }

    [Fact]
    public async Task Csmr_DescribesIt_AndCallsIt()
    {
        string[] pump = ["call", "pump", "from=a-csmr", """to=["b-csmr","z-csmr"]"""];
        await served.Rest.RequireAsync(ExitCode.Good, @"pump[\s\S]*from[\s\S]*to[\s\S]*litres", "operations", "pump");
        await served.Rest.RequireAsync(ExitCode.Good, @"""left"":\s*40\b", [.. pump, "litres=30", "--json"]);
        await served.Rest.RequireAsync(ExitCode.Bad, "The tank is empty", [.. pump, "litres=30"]);
        await served.Rest.RequireAsync(ExitCode.Good, @"\b130\b", "call", "read-tank", "key=z-csmr");
    }

    [Fact]
    public async Task OpenApi_HasItsKeysRulesAndResult_AndNoRouteOfItsSteps()
    {
        var document = await served.Rest.Http.GetFromJsonAsync<JsonElement>("/openapi/v1.json", Token);
        var paths = document.GetProperty("paths").EnumerateObject().Select(static path => path.Name).ToArray();
        Assert.Contains("/v1/pump", paths);
        Assert.Equal(["/v1/read-tank--many"], paths.Where(static path => path.Contains("--", StringComparison.Ordinal)));

        var schemas = document.GetProperty("components").GetProperty("schemas");
        var arguments = schemas.GetProperty("PumpArguments").GetProperty("properties");
        Assert.Equal(
            ["from string", "to array", "litres integer"],
            arguments.EnumerateObject().Select(static one => $"{one.Name} {one.Value.GetProperty("type")}"));
        Assert.Equal(3, arguments.GetProperty("to").GetProperty("maxItems").GetInt32());
        Assert.Equal(100, arguments.GetProperty("litres").GetProperty("maximum").GetInt32());
        var answer = schemas.GetProperty("PumpAnswer").GetProperty("properties");
        Assert.Equal(["result"], answer.EnumerateObject().Select(static field => field.Name).Except(["steps"]));
    }

    [Fact]
    public async Task Caller_NeedsTheRightToTheOperation_AndNoneToItsEntities()
    {
        using var files = new AccessFiles();
        files.Write($$$"""
            apiVersion: csmr/v1
            kind: Access
            roles: {pumping: {call: [pumps.pump]}, looking: {call: [tanks.*, tanks.read-tank]}}
            principals:
              shop: {roles: [pumping], keys: [{sha256: {{{AccessFiles.HashOf(files.Shop)}}}}]}
              watcher: {roles: [looking], keys: [{sha256: {{{AccessFiles.HashOf(files.Watcher)}}}}]}
            """);
        var options = new RestOptions { AccessFile = files.Path };
        await using var guarded = new RestHost { Plan = served.Cluster.Plan, Cluster = served.Cluster, Options = options };
        await guarded.InitializeAsync();
        await using var pumping = Connect(guarded, files.Shop);
        await using var looking = Connect(guarded, files.Watcher);
        var (pump, read) = (new { from = "a-access", to = (string[])["z-access"], litres = 1 }, new { key = "z-access" });

        await pumping.InvokeAsync("pump", pump, null, Token);
        await RequireFailureAsync("forbidden", pumping.InvokeAsync("read-tank", read, null, Token));
        await RequireFailureAsync("forbidden", looking.InvokeAsync("pump", pump, null, Token));
        await RequireFailureAsync("forbidden", looking.NewTransaction().Call("one", "pump", pump).RunAsync(null, Token));
        await RequireFailureAsync("unknown-operation", looking.InvokeAsync("tanks.entity--take", read, null, Token));
        Assert.Equal(101, (await looking.InvokeAsync("read-tank", read, null, Token)).Result.GetProperty("litres").GetInt32());
    }

    private static CsmrRestClient Connect(RestHost host, string? key) =>
        new(new CsmrRestClientOptions { Address = $"{host.Http.BaseAddress}", ApiKey = key });

    private static async Task PumpAsync(ICsmrCaller client, string name)
    {
        var pumps = client.Service<IPumps>("pumps");
        string[] to = [$"b-{name}", $"z-{name}"];
        var once = new CallOptions { IdempotencyKey = name };
        Assert.Equal(new Pumped(Left: 40), await pumps.PumpAsync($"a-{name}", to, 30, once));
        Assert.Equal(new Pumped(Left: 40), await pumps.PumpAsync($"a-{name}", to, 30, once));
        await RequireFailureAsync("empty", pumps.PumpAsync($"a-{name}", to, 30));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => pumps.PumpAsync($"a-{name}", [.. to, .. to], 1));
        var filled = await client.InvokeAsync("read-tank", new { key = to[0] }, null, Token);
        Assert.Equal(130, filled.Result.GetProperty("litres").GetInt32());
    }

    private static async Task RequireFailureAsync(string code, Task call)
    {
        var failure = await Assert.ThrowsAnyAsync<CsmrException>(() => call);
        Assert.Equal((code, Certainty.NotDone), (failure.Code, failure.Certainty));
    }

    public sealed class Served : IAsyncLifetime
    {
        internal SiloCluster Cluster { get; private set; } = null!;

        internal RestHost Rest { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var source = ManifestSources.FromText("water", Manifest, static () => [typeof(Tank).Assembly]);
            Cluster = await SiloCluster.StartAsync(ManifestCompiler.Compile(source, ShippedMachines.Catalog).Plan!);
            Rest = await RestHost.OverAsync(Cluster);
        }

        public async ValueTask DisposeAsync()
        {
            await Rest.DisposeAsync();
            await Cluster.DisposeAsync();
        }
    }
}

public sealed record Pumped(int Left);

[Entity]
[Creates]
public sealed class Tank
{
    public int Litres { get; private set; } = 100;

    public int Add(int litres) => Litres += Litres + litres >= 0 ? litres : throw new RefusedException("empty", "The tank is empty.");
}

[Operations]
public static class Pumps
{
    public static Pumped Pump(Tank from, [MaxLength(3)] Tank[] to, [Range(1, 100)] int litres)
    {
        foreach (var tank in to)
        {
            tank.Add(litres);
            from.Add(-litres);
        }

        return new Pumped(from.Litres);
    }
}
