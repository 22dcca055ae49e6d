using Csmr.Chaos.Upgrades;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>Three replicas and a gateway as real processes, with entities that are compiled from a text.</summary>
internal sealed class DataCluster(TemporaryDirectory place, ServerCluster servers) : IAsyncDisposable
{
    private const string Head = "#nullable enable\nusing System; using Csmr.Entities; using Csmr.Entities.Indexes;\n";

    public static TimeSpan Limit { get; } = TimeSpan.FromMinutes(2);

    public ServerCluster Servers => servers;

    public CsmrRestClient Client { get; } = new(new CsmrRestClientOptions { Address = $"{servers["gw1"].Url}", Timeout = Limit });

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<DataCluster> StartAsync(
        string manifest, string source, Action<ServerClusterOptions>? change = null, Func<ServerClusterOptions, Task>? prepare = null)
    {
        var place = new TemporaryDirectory();
        var options = new ServerClusterOptions
        {
            Manifest = _ => $"{manifest}\nassemblies: [Entities.dll]\n",
            Directory = place.Path,
            Gateways = 1,
            IsArchived = false,
            UsesSeeds = true,
            KeepsCheckpoints = true,
        };

        // Each test meets both kinds of replica.
        options.KeepOnDisk("n1");
        options.KeepOnDisk("n2");
        change?.Invoke(options);
        await (prepare?.Invoke(options) ?? Task.CompletedTask);

        // An older server loads only entities that are compiled for its release.
        var older = options.Belongings.OfType<ReleasedServer>().SingleOrDefault();
        SourceAssembly.Write(place.Sub("Entities.dll"), Head + source, libraries: SourceAssembly.ListOfRelease(older?.Folder));
        return new DataCluster(place, await ServerCluster.StartAsync(options, Cancellation));
    }

    public string Sub(string name) => place.Sub(name);

    public ServerProcess StartCsmr(params string[] arguments) => ServerProcess.StartCli([.. arguments, "--url", $"{servers["gw1"].Url}"]);

    /// <summary>Runs a command that must succeed, and returns what it has printed.</summary>
    public async Task<string> CsmrAsync(params string[] arguments)
    {
        await using var csmr = StartCsmr(arguments);
        Assert.True(await csmr.WaitForExitAsync(Limit) == 0, csmr.Output);
        return csmr.Output;
    }

    public async Task KillAndStartAsync(params string[] names)
    {
        await Task.WhenAll(names.Select(name => servers[name].KillAsync()));
        await Task.WhenAll(names.Select(name => servers[name].StartAsync()));
        await servers.WaitWholeAsync(Limit, Cancellation);
    }

    /// <summary>Gives one server after the other a new build, by kills.</summary>
    public async Task RollOutAsync(string source)
    {
        SourceAssembly.Write(place.Sub("Entities.dll"), Head + source);
        await KillAndStartAsync("n1", "gw1");
        await KillAndStartAsync("n2");
        await KillAndStartAsync("n3");
    }

    /// <summary>Waits until <c>csmr upgrade status</c> has a certain exit code and text.</summary>
    public async Task AwaitStatusAsync(Func<int?, string, bool> isWanted)
    {
        var status = "";
        Assert.True(await Wait.SparinglyAsync(Limit, AskAsync, Cancellation), status);

        async Task<bool> AskAsync()
        {
            await using var csmr = StartCsmr("upgrade", "status");
            return isWanted(await csmr.WaitForExitAsync(Limit), status = csmr.Output);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await servers.DisposeAsync();
        place.Dispose();
    }
}
