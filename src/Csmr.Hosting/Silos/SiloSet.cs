using System.Runtime.InteropServices;
using Csmr.Gateway.Hosting;
using Csmr.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime;

namespace Csmr.Hosting.Silos;

/// <summary>The silos of this process.</summary>
internal sealed partial class SiloSet : IAsyncDisposable
{
    // The other silos do not answer a dead one, so an orderly stop would only wait for its time-outs.
    private static readonly TimeSpan DeadStopLimit = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyList<SiloSettings> _settings;
    private readonly List<SiloNode> _nodes = [];
    private volatile bool _hasStarted;
    private volatile bool _hasStopped;

    /// <summary>Creates the set. Nothing is opened yet.</summary>
    /// <param name="settings">The settings of the silos.</param>
    public SiloSet(IReadOnlyList<SiloSettings> settings) => _settings = settings;

    /// <summary>The settings of the started silos.</summary>
    public IReadOnlyList<SiloSettings> Settings => _nodes.ConvertAll(static node => node.Settings);

    /// <summary>The maximum time for stopping one silo. It is longer than the time-outs within the stop.</summary>
    public TimeSpan StopLimit { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The maximum time for a cancelled or failed start, and the reserve beyond all other limits of a stop.</summary>
    public TimeSpan CalledOffLimit { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum time for which the silos serve calls after a signal to stop.</summary>
    public TimeSpan DrainLimit { get; init; }

    /// <summary>Ends the process at once with an exit code, if a limit is exceeded.</summary>
    public Action<int> EndProcess { get; init; } = ExitNow;

    /// <summary>Reports an abnormal end of the process.</summary>
    public Action<string> Fail { get; init; } = static message => Console.Error.WriteLine($"csmr: {message}");

    /// <summary>Completes with the cause when something outside of the silos ends the process; null for nothing.</summary>
    public Task<Exception>? Failed { get; init; }

    /// <summary>Cancelled if a stopping silo cannot sign off. Orleans would try for minutes, so the silo is left behind.</summary>
    public CancellationToken CannotSignOff { get; init; }

    /// <summary>The services of the silo that serves REST, or of the last silo if none does.</summary>
    public IServiceProvider Services => (_nodes.Find(static node => node.Settings.Urls is not null) ?? _nodes[^1]).Host.Services;

    /// <summary>Whether a silo has begun to stop.</summary>
    public bool IsStopping => _nodes.Exists(HasBegunToStop);

    /// <summary>Starts all silos.</summary>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>Completes when the silos accept calls.</returns>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var calledOff = cancellationToken.Register(() => EndInTime(CalledOffLimit));
        PortReservation.Require(_settings);
        foreach (var settings in _settings)
        {
            _nodes.Add(SiloNode.Open(settings));
        }

        Services.GetService<ServingState>()?.FindStoppedReplicas = () =>
            _nodes.SelectMany(static node => node.StoppedGroups.Select(group => (group, $"The replica of {group} at {node.Settings.Name} has stopped.")));

        try
        {
            var start = StartInTurnAsync(cancellationToken);
            if (Failed is { } failed && await Task.WhenAny(start, failed) == failed)
            {
                throw await failed;
            }

            await start;
            _hasStarted = true;
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // Orleans reports a cancelled start with various exceptions.
            throw new OperationCanceledException(cancellationToken);
        }
        catch (Exception cause)
        {
            EndInTime(CalledOffLimit, StartFailures.Explain(cause));
            throw;
        }
    }

    /// <summary>
    /// Waits for a signal to stop. From then on, the process ends after the sum of all limits, even if a stop hangs: for example, a write to an output that no process reads
    /// would block before the first silo stops.
    /// </summary>
    /// <param name="stop">Cancelled by a signal.</param>
    /// <returns>Completes when the process should stop.</returns>
    /// <exception cref="StartException">A silo cannot continue.</exception>
    public async Task WaitForStopAsync(CancellationToken stop)
    {
        var signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Register(signal.SetResult);
        var failures = _nodes.Select(static node => node.Failed).Append(Failed).OfType<Task<Exception>>().ToArray();
        var endings = _nodes.Select(static node => WaitForStoppingAsync(node)).ToArray();
        var first = await Task.WhenAny([signal.Task, .. failures, .. endings]);
        var rounds = _nodes.Select(static node => node.Settings.Directory is null).Distinct().Count();
        After(DrainLimit + (rounds * StopLimit) + CalledOffLimit, () => EndProcess(first == signal.Task ? 0 : StartException.Trouble));
        if (Array.Find(failures, failure => failure == first) is { } failure)
        {
            throw new StartException(StartException.Trouble, (await failure).Message);
        }

        if (Array.IndexOf(endings, first) is >= 0 and var index && !IsStoppedByProgram(_nodes[index]))
        {
            throw new StartException(StartException.Trouble, ExplainStop(_nodes[index]));
        }
    }

    // Silos that join at the same moment write the membership table at once, and Orleans makes the losers wait for seconds.
    private async Task StartInTurnAsync(CancellationToken cancellationToken)
    {
        // No silo may form groups of a manifest that a later one refuses.
        _nodes.ForEach(static node => node.CheckData());
        foreach (var node in _nodes)
        {
            // Orleans reports a silo that has stopped itself as a cancelled start, and some stages do not end at all.
            var start = node.StartAsync(cancellationToken);
            var stopping = WaitForStoppingAsync(node);
            await Task.WhenAny(start, stopping);
            if (node.StopReason.Text is not null)
            {
                throw new StartException(StartException.Trouble, ExplainStop(node));
            }

            try
            {
                await start;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && HasBegunToStop(node))
            {
                if (!IsStoppedByProgram(node))
                {
                    throw new StartException(StartException.Trouble, ExplainStop(node));
                }
            }
        }
    }

    private static bool HasBegunToStop(SiloNode node) =>
        node.Host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;

    private static bool IsStoppedByProgram(SiloNode node) =>
        node.Settings.HasProgramServices && node.StopReason.Text is null && FailedServices.Find(node.Host.Services) is null;

    private static string ExplainStop(SiloNode node)
    {
        var (silo, services) = (node.Settings, node.Host.Services);
        var self = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var known = node.StopReason.Text ?? FailedServices.Report(services);
        var reason = known is null ? ". The lines above contain the reason" : $": {known}";

        // If several containers or machines advertise the same address, each new silo replaces the one before.
        var isReplaced = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Keys.Any(other => other.IsSuccessorOf(self));
        return $"server {silo.Name} has stopped unexpectedly{reason}" + (isReplaced
            ? $". Another server advertises {silo.Advertised}:{silo.SiloPort} too. If the cluster has several machines or containers, start each process with --advertise and its IP address, its host name, or auto"
            : "");
    }

    /// <summary>
    /// Stops all silos, those that serve REST first. A silo that does not stop in time is left behind, because the process must end before its supervisor starts a new
    /// one.
    /// </summary>
    /// <returns>Completes when all silos have stopped or their time is over.</returns>
    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Where(static node => node.Settings.Directory is null))
        {
            await StopAsync(node);
        }

        await Task.WhenAll(_nodes.Where(static node => node.Settings.Directory is not null).Select(StopAsync));
        _hasStopped = true;
    }

    /// <summary>Ends the process at once, without running any cleanup.</summary>
    /// <param name="code">The exit code.</param>
    internal static void ExitNow(int code)
    {
        if (OperatingSystem.IsWindows())
        {
            Environment.Exit(code);
        }

        Exit(code);
    }

    [LibraryImport("libc", EntryPoint = "_exit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void Exit(int code);

    /// <summary>
    /// Ends the process if a start hangs. If a silo is stopped while it starts, Orleans sometimes loops forever (<c>LocalGrainDirectory.ProcessMembershipUpdates</c>, 10.4) and
    /// blocks the pool, so that timers and <see cref="Environment.Exit"/> do not work any more. Only a separate thread can then end the process. Acknowledged data are on the disk.
    /// If the start succeeds in the end, a normal stop with its own limit follows.
    /// </summary>
    /// <param name="limit">The maximum time.</param>
    /// <param name="failure">The reason why the start has failed; null if it was cancelled.</param>
    private void EndInTime(TimeSpan limit, StartException? failure = null) => After(limit, () =>
    {
        if (!_hasStarted && (failure is null || !_hasStopped))
        {
            if (failure is not null)
            {
                Fail(failure.Message);
            }

            EndProcess(failure?.ExitCode ?? 0);
        }
    });

    private static void After(TimeSpan limit, Action act) => new Thread(() =>
    {
        Thread.Sleep(limit); // a thread of its own, because a timer would need the pool
        act();
    })
    {
        IsBackground = true,
        Name = "csmr-stop",
    }.Start();

    private async Task StopAsync(SiloNode node)
    {
        var isDead = node.StopReason.IsDead;
        try
        {
            await node.DisposeAsync().AsTask().WaitAsync(isDead ? DeadStopLimit : StopLimit, CannotSignOff);
        }
        catch (Exception) when (isDead)
        {
            // The last line of the process must name its death. Acknowledged writes are on the disk.
        }
        catch (OperationCanceledException) when (CannotSignOff.IsCancellationRequested)
        {
            // The silo has handed over its leaderships. Acknowledged writes are on the disk.
        }
        catch (TimeoutException)
        {
            Fail(
                $"server {node.Settings.Name} has not stopped within {StopLimit.TotalSeconds:0.#} s. The process ends anyway. Acknowledged writes are on the disk.");
        }
    }

    private static Task WaitForStoppingAsync(SiloNode node)
    {
        var ending = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(ending.SetResult);
        return ending.Task;
    }
}
