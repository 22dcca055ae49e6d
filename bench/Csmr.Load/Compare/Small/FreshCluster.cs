using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Load.Storage;

namespace Csmr.Load.Compare.Small;

/// <summary>A new cluster that has answered its first put: one process with all servers of CSMR, or three members of etcd.</summary>
internal sealed class FreshCluster : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    private readonly Stopwatch _age = Stopwatch.StartNew();
    private readonly TemporaryDirectory _folder = new();
    private readonly ProcessorLimit? _limit;
    private ServerProcess? _server;
    private EtcdCluster? _etcd;

    private FreshCluster(double? cores) => _limit = cores is null ? null : new ProcessorLimit(cores.Value);

    public RestPuts Puts { get; private set; } = null!;

    /// <summary>The time from the start to the answer of the first put.</summary>
    public BackTime Start { get; private set; }

    public IReadOnlyList<int> Processes => _etcd?.Processes ?? [_server!.Id];

    /// <summary>The size of the data of all three replicas.</summary>
    public long DiskBytes => _etcd is null ? Disk.BytesOf(_folder.Sub("data")) : 3 * _etcd.DiskBytes();

    /// <summary>Starts CSMR.</summary>
    /// <param name="cores">The limit of its processor time; null for none.</param>
    /// <param name="manifest">The text of the manifest; null for the default one, whose put is atomic over two of its four groups.</param>
    public static Task<FreshCluster> OfCsmrAsync(double? cores = null, string? manifest = null) => StartAsync(cores, async cluster =>
    {
        var (url, file) = (new Uri($"http://127.0.0.1:{PortAllocator.Next()}"), cluster._folder.Sub("csmr.yaml"));
        await File.WriteAllTextAsync(file, manifest ?? await File.ReadAllTextAsync(ServerProcess.Manifest("audited-store.yaml")));
        string[] flags = ["--manifest", file, "--data", cluster._folder.Sub("data"), "--urls", url.OriginalString];
        cluster._server = ServerProcess.Start(url, cluster._limit?.Place, logFile: null, flags);
        return RestPuts.ToCsmr(url);
    });

    public static Task<FreshCluster> OfEtcdAsync(double? cores = null) => StartAsync(cores, static async cluster =>
    {
        cluster._etcd = await EtcdCluster.StartAsync(cluster._limit?.Place);
        return RestPuts.ToEtcd((await cluster._etcd.UrlsAsync())[0]);
    });

    /// <summary>Waits until the leaders of CSMR have gathered on one node. Until then it is not at rest.</summary>
    public async Task UntilSettledAsync()
    {
        while (_server is not null && await CountLeadingNodesAsync(_server) > 1)
        {
            HarnessException.Require(_age.Elapsed < 3 * StartLimit, static () => "the leaders do not gather");
            await Task.Delay(TimeSpan.FromSeconds(10)); // pause: the question goes to each replica
        }
    }

    public async ValueTask DisposeAsync()
    {
        Puts?.Dispose();
        await (_server?.DisposeAsync() ?? _etcd?.DisposeAsync() ?? default);
        _limit?.Dispose();
        _folder.Dispose();
    }

    // A group without a known leader counts as another node.
    private static async Task<int> CountLeadingNodesAsync(ServerProcess server)
    {
        var groups = (await server.Http.GetFromJsonAsync<JsonElement>("/v1/groups")).GetProperty("groups").EnumerateArray();
        return groups.Select(static group => group.GetProperty("leader").GetString()).Distinct().Count();
    }

    private static async Task<FreshCluster> StartAsync(double? cores, Func<FreshCluster, Task<RestPuts>> start)
    {
        var cluster = new FreshCluster(cores);
        try
        {
            cluster.Puts = await start(cluster);
            var answers = await Wait.UntilAsync(StartLimit, async () => await cluster.Puts.PutAsync(0) == HttpStatusCode.OK);
            HarnessException.Require(answers, () => $"no put was done within {StartLimit}: {cluster._server?.Tail}");
            cluster.Start = new BackTime(cluster._age.Elapsed, Machine.CpuOf(cluster.Processes));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
