using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Replicas;

/// <summary>
/// A leader's watch over atomic calls that wait for other groups: it tells its group which ones are overdue, and knows the oldest one
/// for the status. Used within the log grain's turns only.
/// </summary>
/// <param name="propose">Proposes to this group's own log.</param>
internal sealed class StuckWatch(IReplicaGrain executor, ExecutionQueue execution, ReplicaOptions options, Action<byte[]> propose)
{
    private const int LookTicks = 20;

    private readonly OverdueTimer _timer = new(options.OverdueMs / options.TickMs);
    private Task<PendingStatus>? _look;
    private int _ticks;

    /// <inheritdoc cref="ReplicaStatus.Stuck"/>
    public PendingEntry? Stuck { get; private set; }

    public bool HasWork => execution.Oldest.PendingMs is not null;

    public void Tick(bool isLeading, long nowMs)
    {
        if (_timer.Tick(isLeading ? execution.Oldest.WaitMs : null, execution.TimeMs) is { } overdue)
        {
            propose(overdue.Pack());
        }

        if (isLeading && nowMs - execution.Oldest.PendingMs > options.OverdueMs)
        {
            Check(nowMs);
        }
        else
        {
            Stuck = null;
            _look = null;
            _ticks = 0;
        }
    }

    private void Check(long nowMs)
    {
        if (_look is { IsCompleted: true })
        {
            var oldest = _look is { IsCompletedSuccessfully: true, Result.Calls: [var first, ..] } ? first : null;
            Stuck = oldest?.AgeMs > options.OverdueMs ? oldest : null;
            _look = null;
        }

        if (_look is null && ++_ticks % LookTicks == 0)
        {
            _look = executor.PendingAsync(nowMs);
            _look.Ignore();
        }
    }
}
