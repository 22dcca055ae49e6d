using Csmr.Grains.Checkpoints;

namespace Csmr.Gateway.Console;

/// <summary>The jobs of all silos that have ended, for the latest events. The silos are asked once in two seconds at most.</summary>
/// <param name="checkpoints">Asks the silos.</param>
/// <param name="clock">The time.</param>
internal sealed class EndedJobs(IClusterCheckpoints checkpoints, TimeProvider clock)
{
    private static readonly TimeSpan Freshness = TimeSpan.FromSeconds(2);

    // A silo that does not answer must not hold up the overview.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private Task _asking = Task.CompletedTask;
    private long? _askedAt;
    private volatile JobStatus[] _known = [];

    /// <summary>Gets the jobs.</summary>
    /// <returns>The jobs of the last answer.</returns>
    public async Task<IReadOnlyList<JobStatus>> GetAsync()
    {
        Task asking;
        lock (_lock)
        {
            if (_asking.IsCompleted && (_askedAt is not { } at || clock.GetElapsedTime(at) > Freshness))
            {
                (_asking, _askedAt) = (AskAsync(), clock.GetTimestamp());
            }

            asking = _asking;
        }

        await asking.WaitAsync(Patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _known;
    }

    private async Task AskAsync() => _known = [.. (await checkpoints.ListJobsAsync()).Items.Where(static job => job.EndedAtMs is not null)];
}
