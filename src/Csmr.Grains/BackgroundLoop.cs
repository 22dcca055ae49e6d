using Csmr.Grains.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains;

/// <summary>The parts of a silo's host that each <see cref="BackgroundLoop"/> needs.</summary>
public sealed record LoopContext(TimeProvider Clock, IHostApplicationLifetime Lifetime, StopReason StopReason, ILoggerFactory Logs);

/// <summary>The next step of a <see cref="BackgroundLoop"/> whose round has failed.</summary>
public sealed class OnFailure
{
    private readonly TimeSpan? _first;
    private readonly TimeSpan _longest;

    private OnFailure(TimeSpan? first, TimeSpan longest)
    {
        _first = first;
        _longest = longest;
    }

    /// <summary>Stops the server. This is for a loop without which the server would give wrong answers.</summary>
    public static OnFailure StopServer { get; } = new(first: null, TimeSpan.Zero);

    /// <summary>Runs the next round after a pause. Each further failure in a row doubles the pause.</summary>
    /// <param name="first">The first pause.</param>
    /// <param name="longest">The longest pause; null for a minute.</param>
    public static OnFailure Retry(TimeSpan first, TimeSpan? longest = null) => new(first, longest ?? TimeSpan.FromMinutes(1));

    /// <summary>Returns the next pause; null to stop the server.</summary>
    /// <param name="last">The pause after the last round, if that has failed too.</param>
    internal TimeSpan? GetPause(TimeSpan? last) => 2 * last > _longest ? _longest : (2 * last) ?? _first;
}

/// <summary>
/// Work that a server repeats in the background. If a round throws, this class logs it, counts it, and follows <see cref="OnFailure"/>.
/// A plain <see cref="BackgroundService"/> would stop the server without a reason.
/// </summary>
/// <param name="name">The name in the log and in the metric. <c>docs/operate/failures.md</c> lists all names.</param>
public abstract partial class BackgroundLoop(string name, OnFailure onFailure, LoopContext context) : BackgroundService
{
    protected TimeProvider Clock => context.Clock;

    /// <summary>The pause before the first round; null if the loop has no work.</summary>
    protected virtual TimeSpan? FirstPause => TimeSpan.Zero;

    /// <summary>Runs one round.</summary>
    /// <returns>The pause before the next round; null to end the loop.</returns>
    protected abstract Task<TimeSpan?> RunOnceAsync(CancellationToken stopping);

    /// <summary>Lets a loop that retries report a foreseen failure, such as a full disk, in its own words.</summary>
    /// <returns>Whether it did. If not, the log gets a warning with the exception.</returns>
    protected virtual bool TryReport(Exception cause) => false;

    /// <summary>Runs after the last round.</summary>
    protected virtual void OnEnded()
    {
    }

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        GrainMeter.LoopFailures.Expect(name);
        TimeSpan? afterFailure = null;
        var next = FirstPause;
        while (next is { } pause)
        {
            try
            {
                await Task.Delay(pause, Clock, stoppingToken);
                next = await RunOnceAsync(stoppingToken);
                afterFailure = null;
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested || context.Lifetime.ApplicationStopping.IsCancellationRequested)
            {
                // A stop takes away what the round uses. That is no failure.
                break;
            }
            catch (Exception cause)
            {
                afterFailure = onFailure.GetPause(afterFailure);
                next = afterFailure;
                NoteFailure(cause, next);
            }
        }

        OnEnded();
    }

    private void NoteFailure(Exception cause, TimeSpan? pause)
    {
        GrainMeter.LoopFailures.Add(name);
        var log = context.Logs.CreateLogger(GetType());
        var reason = $"{cause.GetType().Name}: {cause.Message}";
        if (pause is null)
        {
            LogStopping(log, cause, name, reason);
            context.StopReason.Note($"its background loop '{name}' has failed ({reason})");
            context.Lifetime.StopApplication();
        }
        else if (!TryReport(cause))
        {
            LogRetrying(log, cause, name, pause.Value.TotalSeconds, reason);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The background loop '{Loop}' has failed, and tries again in {Seconds} s: {Reason}")]
    private static partial void LogRetrying(ILogger logger, Exception cause, string loop, double seconds, string reason);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The background loop '{Loop}' has failed, so the server stops: {Reason}")]
    private static partial void LogStopping(ILogger logger, Exception cause, string loop, string reason);
}
