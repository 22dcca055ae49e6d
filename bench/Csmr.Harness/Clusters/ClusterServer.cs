using System.Globalization;
using System.Net;

namespace Csmr.Harness.Clusters;

/// <summary>
/// One replica or gateway of the cluster over all its processes, one after the other. It has a supervisor: a process that ends
/// without having been asked to is started again.
/// </summary>
public sealed class ClusterServer : IAsyncDisposable
{
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(1);

    private readonly ServerCluster _cluster;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _end = new();
    private Task _supervisor = Task.CompletedTask;

    internal ClusterServer(ServerCluster cluster, string name, bool isReplica, Place place)
    {
        (_cluster, Name, IsReplica, Place) = (cluster, name, isReplica, place);
        Directory = Path.Combine(place.DataDirectory ?? cluster.Sub("data"), name);
        Url = isReplica && !cluster.Options.ReplicasServeHttp ? null : new Uri($"http://{place.Address}:{PortAllocator.Next()}");
        OrleansGateway = new IPEndPoint(IPAddress.Parse(place.Address), PortAllocator.Next());
        SiloPort = PortAllocator.Next();
    }

    public string Name { get; }

    public bool IsReplica { get; }

    public Place Place { get; set; }

    /// <summary>The folder of the program that its next process runs; null for today's build.</summary>
    public string? Build
    {
        get => Place.Build;
        set => Place = Place with { Build = value };
    }

    /// <summary>Where a replica keeps its data.</summary>
    public string Directory { get; }

    /// <summary>Where it serves REST; null for a replica without HTTP.</summary>
    public Uri? Url { get; }

    /// <summary>Where Orleans clients reach it.</summary>
    public IPEndPoint OrleansGateway { get; private set; }

    public int SiloPort { get; private set; }

    /// <summary>The process that runs, or the last one that did; null before the first.</summary>
    public ServerProcess? Process { get; private set; }

    public bool IsRunning => Process is { HasExited: false };

    /// <inheritdoc cref="ServerProcess.IsStarting"/>
    public bool IsStarting => Process is { IsStarting: true };

    /// <summary>Whether the supervisor keeps a process running.</summary>
    public bool IsWanted { get; private set; }

    /// <summary>How often its process ended without having been asked to.</summary>
    public int UnaskedExits { get; private set; }

    /// <summary>The exit code and the last lines of the last such process; null if there was none.</summary>
    public string? LastUnaskedExit { get; private set; }

    /// <summary>Starts a process unless one runs, and keeps one running from now on.</summary>
    public Task StartAsync() => InTurnAsync(async () =>
    {
        IsWanted = true;
        await StartProcessAsync();
        if (_supervisor.IsCompleted)
        {
            _supervisor = Task.Run(SuperviseAsync);
        }
    });

    /// <summary>SIGKILL. No new process is started until somebody asks for one.</summary>
    public Task KillAsync() => InTurnAsync(async () =>
    {
        IsWanted = false;
        if (Process is { } process)
        {
            await process.KillAsync();
        }
    });

    /// <summary>Gives the next process other ports for silos and Orleans clients, as a pod that comes back has another address.</summary>
    public void Move()
    {
        OrleansGateway = new IPEndPoint(OrleansGateway.Address, PortAllocator.Next());
        SiloPort = PortAllocator.Next();
    }

    /// <summary>SIGTERM, and waits for the end.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> TerminateAsync()
    {
        var code = 0;
        await InTurnAsync(async () =>
        {
            IsWanted = false;
            code = Process is { } process ? await process.TerminateAsync() : 0;
        });
        return code;
    }

    /// <summary>SIGSTOP: it stands still, with all its connections open.</summary>
    public Task PauseAsync() => Process?.StopAsync() ?? Task.CompletedTask;

    /// <summary>SIGCONT.</summary>
    public void Continue() => Process?.Signal(OwnedProcess.SignalContinue);

    /// <summary>Starts one more process with the same name: with ports of its own, and the same data directory or another one.</summary>
    /// <param name="dataParent">The directory above its data directory; this member's where null.</param>
    public ServerProcess StartDouble(string? dataParent = null)
    {
        var url = Url is null ? null : new Uri($"http://{Place.Address}:{PortAllocator.Next()}");
        return ServerProcess.Start(
            url, OpenPorts(), _cluster.Sub($"{Name}-double.log"), Arguments(dataParent, url, PortAllocator.Next(), PortAllocator.Next()));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await KillAsync();
        await _supervisor;
        if (Process is { } process)
        {
            await process.DisposeAsync();
        }

        _turn.Dispose();
        _end.Dispose();
    }

    private async Task InTurnAsync(Func<Task> action)
    {
        await _turn.WaitAsync();
        try
        {
            await action();
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task StartProcessAsync()
    {
        if (IsRunning)
        {
            return;
        }

        if (Process is { } old)
        {
            await old.DisposeAsync();
        }

        Process = ServerProcess.Start(Url, OpenPorts(), _cluster.Sub($"{Name}.log"), Arguments(null, Url, SiloPort, OrleansGateway.Port));
    }

    private async Task SuperviseAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            await Task.Delay(RestartPause, _end.Token).ContinueWith(static _ => { }, TaskScheduler.Default); // pause: a supervisor's own pace
            await InTurnAsync(async () =>
            {
                if (!IsWanted || IsRunning || _end.IsCancellationRequested)
                {
                    return;
                }

                UnaskedExits++;
                LastUnaskedExit = $"{Name} ended by itself with code {Process!.ExitCode} and is started again; its last lines:\n"
                    + Process.Tail;
                _cluster.Options.Log(LastUnaskedExit);
                await StartProcessAsync();
            });
        }
    }

    // An address beyond loopback is in a network that the test has made. Servers of earlier releases pass over the variable.
    private Place OpenPorts() =>
        IPAddress.IsLoopback(IPAddress.Parse(Place.Address)) ? Place : Place.With("CSMR_OPEN", "rest,servers,clients");

    private List<string> Arguments(string? dataParent, Uri? url, int siloPort, int gatewayPort)
    {
        var culture = CultureInfo.InvariantCulture;
        string[] clustering = _cluster.UsesSeeds
            ? ["--clustering", "seeds", "--seeds", _cluster.Seeds]
            : ["--clustering", "postgres", "--postgres", _cluster.Postgres.ConnectionString];
        List<string> arguments =
        [
            "--role", IsReplica ? "replica" : "gateway", "--name", Name,
            .. clustering, "--advertise", Place.Address,
            "--silo-port", siloPort.ToString(culture), "--gateway-port", gatewayPort.ToString(culture),
            "--log", _cluster.Options.ServerLog,
        ];
        if (_cluster.Options.UsesManifest)
        {
            arguments.AddRange(["--manifest", _cluster.ManifestFile]);
        }

        if (IsReplica)
        {
            arguments.AddRange(["--data", dataParent ?? Path.GetDirectoryName(Directory)!, "--snapshot-journal-mib", _cluster.Options.SnapshotJournalMib.ToString(culture)]);
        }
        else if (_cluster.Options.KeepsCheckpoints)
        {
            arguments.AddRange(["--checkpoints", _cluster.Sub($"{Name}-checkpoints")]);
        }

        if (url is not null)
        {
            arguments.AddRange(["--urls", url.OriginalString]);
        }

        return arguments;
    }
}
