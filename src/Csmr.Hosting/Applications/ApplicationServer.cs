using Csmr.Client.Hosting;
using Csmr.Gateway.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Plans;
using Csmr.Hosting.Silos;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Csmr.Hosting.Applications;

/// <summary>
/// Runs the server in an application. Its silos have hosts of their own, because one host can have only one. They start before the
/// application's services, and stop after them.
/// </summary>
internal sealed class ApplicationServer(
    ServerOptions options, IServiceProvider application, IHostApplicationLifetime lifetime, ILoggerFactory logs)
    : IHostedLifecycleService, IAsyncDisposable
{
    // A test registers it in place of the server. Its package is not referenced here.
    private const string TestCluster = "Csmr.Client.InMemory.InMemoryCluster";

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServingState _state = new() { IsStarting = true };
    private readonly Lock _lock = new();
    private Action<SiloSet>? _waiting;
    private CancellationTokenRegistration _calledOff;
    private ServerRun? _run;
    private Task _draining = Task.CompletedTask;
    private volatile Task? _stopping;
    private volatile bool _isStopping;

    /// <summary>Completes when <see cref="Cluster"/> takes calls.</summary>
    public Task Started => _started.Task;

    public IClusterClient Cluster => Services.GetRequiredService<IClusterClient>();

    /// <summary>The services of the server's gateway.</summary>
    public IServiceProvider Services => _run!.Silos.Services;

    /// <summary>Runs an action as soon as the silos have started. If it throws, the application does not start.</summary>
    public void WhenStarted(Action<SiloSet> action)
    {
        if (Started.IsCompleted)
        {
            action(_run!.Silos);
        }
        else
        {
            _waiting += action;
        }
    }

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        application.GetRequiredService<ApplicationTelemetry>().Start();
        if (application.GetCaller().GetType().FullName == TestCluster)
        {
            return;
        }

        var borrowed = new BorrowedLogs(logs);
        var log = new ServerLog(LogFormat.Line, TextWriter.Null, TextWriter.Null) { Copy = borrowed.CreateLogger(ServerLog.Category) };
        _run = new ServerRun(options, UserProgram.Running, log)
        {
            Adjust = silo => silo with
            {
                Logging = logging => logging.Services.AddSingleton<ILoggerFactory>(borrowed),
                Services = services => services.AddSingleton(_state),
            },
            OwnStopLimit = GetShutdownTimeout(),
            EndProcess = EndProcessUnlessStopped,
        };
        _calledOff = lifetime.ApplicationStopping.Register(ExpectCancelledStart);
        try
        {
            if (application.GetService<IWebHostEnvironment>() is not null)
            {
                ApplicationSettings.RequireTwoPorts(application.GetRequiredService<IConfiguration>(), PortRules.GetUrls(options));
            }

            await _run.StartAsync(cancellationToken);
        }
        catch (Exception cause) when (!cancellationToken.IsCancellationRequested)
        {
            await StopSilosAsync();
            throw ApplicationSettings.Explain(cause);
        }

        _waiting?.Invoke(_run.Silos);
        _started.SetResult();
        _draining = DrainAtStopAsync(_run, log);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _calledOff.Unregister();
        _state.IsStarting = false;
        return Task.CompletedTask;
    }

    // The web server still takes requests meanwhile.
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (FailedServices.Find(application) is { } failed)
        {
            SetFailed();
            UncaughtEnd.Expect(
                uncaught => FailedServices.IsFailureOf(failed, uncaught),
                Environment.ExitCode,
                $"The program has stopped, because the service {failed.GetType().Name} has failed.");
        }

        lifetime.StopApplication();
        await _draining.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => StopSilosAsync();

    // After a failed start, the host is not stopped.
    public ValueTask DisposeAsync() => new(StopSilosAsync());

    private static void SetFailed()
    {
        if (Environment.ExitCode == 0)
        {
            Environment.ExitCode = StartException.Trouble;
        }
    }

    // A failed service, or a failed server, also stops a host that is starting.
    private void ExpectCancelledStart()
    {
        var code = FailedServices.Find(application) is null ? Environment.ExitCode : StartException.Trouble;
        UncaughtEnd.Expect(static uncaught => uncaught is OperationCanceledException, code, "The program has stopped during its start.");
    }

    private TimeSpan GetShutdownTimeout()
    {
        var longest = TimeSpan.FromDays(7);
        var set = application.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        return set == Timeout.InfiniteTimeSpan || set > longest ? longest : set;
    }

    private async Task DrainAtStopAsync(ServerRun run, ServerLog log)
    {
        try
        {
            await run.Silos.WaitForStopAsync(lifetime.ApplicationStopping);
            await run.DrainAsync();
        }
        catch (StartException failure) when (!_isStopping)
        {
            log.Fail(failure.Message);
            SetFailed();
            lifetime.StopApplication();
        }
    }

    // The process may have other work after the host has ended, as a test has.
    private void EndProcessUnlessStopped(int code)
    {
        if (_stopping is not { IsCompleted: true })
        {
            SiloSet.ExitNow(code);
        }
    }

    private Task StopSilosAsync()
    {
        _isStopping = true;
        lock (_lock)
        {
            return _stopping ??= _run?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        }
    }
}
