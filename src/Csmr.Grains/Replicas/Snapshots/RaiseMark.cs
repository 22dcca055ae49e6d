using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>
/// V13: finds the last raise of the level that a start would replay together with proposals of a lower level. The replica takes a snapshot
/// behind that raise. A new group is raised before its first call, so it needs none.
/// <para>
/// Nothing is stored. If the server stops before the snapshot, the replica executes the raise again, and finds it again.
/// </para>
/// </summary>
/// <param name="level">The level of the state from which the replica starts.</param>
internal sealed class RaiseMark(int level)
{
    private int _level = level;
    private bool _hasProposals;

    /// <summary>The slot of that raise; none if there is no such raise.</summary>
    public Slot Slot { get; private set; }

    /// <summary>Notes an executed entry, and the level after it.</summary>
    public void Note(in Delivery delivery, int levelAfter)
    {
        if (levelAfter > _level && _hasProposals)
        {
            Slot = delivery.Slot;
        }

        _level = levelAfter;
        _hasProposals |= delivery.Entry.Proposals.Length > 0;
    }
}
