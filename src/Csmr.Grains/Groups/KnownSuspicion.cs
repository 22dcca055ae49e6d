using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Groups;

/// <summary>What the replicas of a group have last told this silo about wrong ones among them. Thread-safe.</summary>
internal sealed class KnownSuspicion
{
    private volatile Suspicion _last = Suspicion.None;
    private volatile bool _isLeaderDoubted;

    public Suspicion Last => _last;

    /// <summary>K6: then no call may bring a value of the group into another one, or into a checkpoint.</summary>
    public bool IsLeaderDoubted => _isLeaderDoubted;

    public static GroupResult Refuse(GroupId group) =>
        GroupResult.NotExecuted(NotExecutedReason.Undecided) with { Location = KeyLocation.ForUnmoved(group) };

    // A leader is believed also with an earlier slot, because the group may have begun anew.
    public void Note(ReplicaStatus status)
    {
        if (status.IsServing)
        {
            _last = status.Suspicion;
            _isLeaderDoubted = status.Trust == Trust.Doubted;
        }
        else if (status.Suspicion is var told && told.VerifiedAt > _last.VerifiedAt)
        {
            _last = told;
        }
    }
}
