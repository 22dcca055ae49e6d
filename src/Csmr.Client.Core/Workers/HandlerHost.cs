using Csmr.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Csmr.Client;

/// <summary>
/// Runs the loop of a worker or a leader from the start of an application to its stop. No failure of the loop ends the host.
/// </summary>
internal abstract class HandlerHost : IHostedLifecycleService, IDisposable
{
    public const string LogCategory = "Csmr.Client.Workers";

    private const string UnexposedHint = " The handler needs it: list its queue, schedule or lock service under 'expose'.";

    // After the host's time for its shutdown: first for the handlers to end, then for the calls that give their work back.
    private static readonly TimeSpan HandlerGrace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopGrace = HandlerGrace + TimeSpan.FromSeconds(2);

    private readonly IServiceScopeFactory _scopes;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _aborted = new();
    private Task _loop = Task.CompletedTask;
    private long _failures;

    /// <summary>Creates the host of a handler.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name of the queue, the schedule or the lock.</param>
    protected HandlerHost(IServiceProvider services, string name)
    {
        (Name, _scopes) = (name, services.GetRequiredService<IServiceScopeFactory>());
        Time = (services.GetCaller() as IClusterCaller)?.Time ?? TimeProvider.System;
        Log = services.GetService<ILoggerFactory>()?.CreateLogger(LogCategory) ?? NullLogger.Instance;
    }

    public string Name { get; }

    /// <summary>The client's clock, so that a test with a cluster in memory moves only one.</summary>
    public TimeProvider Time { get; }

    public ILogger Log { get; }

    /// <summary>Cancelled when the host begins to stop.</summary>
    protected CancellationToken Stopping => _stopping.Token;

    /// <summary>Cancelled when the host's time for its shutdown is over.</summary>
    protected CancellationToken Aborted => _aborted.Token;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // The loop must not inherit the trace of the code that starts the host.
        using (ExecutionContext.SuppressFlow())
        {
            _loop = Task.Run(RunAsync, CancellationToken.None);
        }

        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // The host stops its services one after the other, but calls this method of all of them first.
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _ = _stopping.CancelAsync();
        cancellationToken.UnsafeRegister(state => _ = _aborted.CancelAsync(), null);
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await StoppingAsync(cancellationToken).ConfigureAwait(false);
        await WaitForEndAsync(_loop, StopGrace).ConfigureAwait(false);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // The sources have no timers, and handlers may still use their tokens.
    public void Dispose()
    {
        _ = _stopping.CancelAsync();
        _ = _aborted.CancelAsync();
    }

    /// <summary>Works until <see cref="Stopping"/> is cancelled.</summary>
    protected abstract Task RunAsync();

    /// <summary>Repeats a call of the loop until it succeeds.</summary>
    /// <returns>The result; the default if the host stops first.</returns>
    protected async Task<T?> InsistAsync<T>(Func<Task<T>> call)
    {
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                var result = await call().ConfigureAwait(false);
                if (_failures > 0)
                {
                    _failures = 0;
                    Log.Recovered(Name);
                }

                return result;
            }
            catch (Exception cause) when (!Stopping.IsCancellationRequested)
            {
                // An outage is logged once, without a stack.
                var (isOutage, pause) = (BackOff.IsOutage(cause), BackOff.AfterCall(cause, ++_failures));
                var level = !isOutage ? LogLevel.Error : _failures == 1 ? LogLevel.Warning : LogLevel.Debug;
                var hint = cause is CsmrException { Status: CallStatus.UnknownOperation } ? UnexposedHint : "";
                Log.CallFailed(level, cause is CsmrException ? null : cause, Name, pause.TotalSeconds, cause.Message + hint);
                await PauseAsync(pause).ConfigureAwait(false);
            }
            catch (Exception)
            {
                break;
            }
        }

        return default;
    }

    protected async Task PauseAsync(TimeSpan pause) =>
        await Task.Delay(pause, Time, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Runs a handler in a scope of its own.</summary>
    /// <returns>Its exception, or null. A handler that outlasts the shutdown counts as cancelled.</returns>
    protected async Task<Exception?> HandleAsync(Func<IServiceProvider, Task> handle)
    {
        var handling = Task.Run(RunInScopeAsync, CancellationToken.None);
        await WaitForEndAsync(handling, HandlerGrace).ConfigureAwait(false);
        return handling.IsCompleted ? await handling.ConfigureAwait(false) : new OperationCanceledException(Aborted);

        async Task<Exception?> RunInScopeAsync()
        {
            try
            {
                // A scope may write when it is disposed of, so its failure is the handler's.
                await using var scope = _scopes.CreateAsyncScope();
                await handle(scope.ServiceProvider).ConfigureAwait(false);
                return null;
            }
            catch (Exception failure)
            {
                return failure;
            }
        }
    }

    // The host measures its shutdown with the real clock.
    private async Task WaitForEndAsync(Task task, TimeSpan grace)
    {
        await task.WaitAsync(Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await task.WaitAsync(grace, TimeProvider.System, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
