using Csmr.Replication.Seeds;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Liveness;

/// <summary>Runs the rounds of <see cref="SignsOfLife"/>, from the moment that the silo has a row until it signs off.</summary>
internal sealed partial class SignRounds(GuardedTable table, ReachCheck reach, TimeProvider clock, ILogger<SignRounds> logger)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private const int RoundsOfReachCheck = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(SignsOfLife.RoundMs);
    private static readonly TimeSpan RoundLimit = 5 * Pause;

    private readonly CancellationTokenSource _stopping = new();

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(SignRounds), ServiceLifecycleStage.AfterRuntimeGrainServices + 1, StartAsync, StopAsync);
        lifecycle.Subscribe(nameof(SignRounds), ServiceLifecycleStage.BecomeActive, static _ => Task.CompletedTask, StopAsync);
    }

    public void Dispose() => _stopping.Dispose();

    private Task StartAsync(CancellationToken cancellationToken)
    {
        var stopping = _stopping.Token;
        _ = Task.Run(() => RunAsync(stopping), CancellationToken.None);
        return Task.CompletedTask;
    }

    private Task StopAsync(CancellationToken cancellationToken) => _stopping.CancelAsync();

    // A round does not wait for the one before, which may hang on a broken connection.
    private async Task RunAsync(CancellationToken stopping)
    {
        for (var round = 1L; !stopping.IsCancellationRequested; round++)
        {
            _ = TryAsync(table.RunRoundAsync, stopping);
            if (round % RoundsOfReachCheck == 0)
            {
                _ = TryAsync(reach.CheckAsync, stopping);
            }

            await Task.Delay(clock.UntilStep(Pause, Pause / 4), clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task TryAsync(Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        try
        {
            using var limit = new CancellationTokenSource(RoundLimit, clock);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            await work(both.Token);
        }
        catch (Exception cause)
        {
            LogFailed(cause.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "A round of signs of life has failed: {Reason}")]
    private partial void LogFailed(string reason);
}
