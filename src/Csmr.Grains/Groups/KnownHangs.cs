using Csmr.Calls;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Groups;

/// <summary>The calls in which replicas of one group hang, by the statuses that this silo has got. Thread-safe.</summary>
internal sealed class KnownHangs(TimeProvider clock)
{
    // A serving leader says when they have ended. Without one, they are forgotten after this time.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private volatile Report? _last;

    public LongCall[] Calls => _last is { End.IsOver: false } last ? last.Calls : [];

    public void Note(ReplicaStatus status)
    {
        if (status.KnowsHang)
        {
            _last = new Report(Array.FindAll(status.LongCalls!, static call => call.IsHanging), Deadline.After(Lifetime, clock));
        }
        else if (status is { IsServing: true, LongCalls: not null })
        {
            _last = null;
        }
    }

    /// <summary>L6: ends the reads that hang at a replica. The group may have no other replica that could refuse them.</summary>
    public void Refuse(List<PendingRequest> reads)
    {
        if (Calls is not [_, ..] calls)
        {
            return;
        }

        foreach (var read in reads)
        {
            if (LongReads.Find(calls, read.Command.Invocation) is { } hang)
            {
                read.End(LongReads.Refuse(hang));
            }
        }
    }

    private sealed record Report(LongCall[] Calls, Deadline End);
}
