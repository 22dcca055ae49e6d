using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Lanes;

/// <content>A snapshot of round r is a snapshot at slot r for each lane. Its head has the configurations of all lanes.</content>
public sealed partial class LanedNode
{
    public bool LacksSnapshot => _lanes.Exists(static lane => lane.Node.LacksSnapshot);

    public bool HasLostSnapshot => _lanes.Exists(static lane => lane.Node.HasLostSnapshot);

    public Slot LostSlot => new(_lanes.Max(static lane => lane.Node.LostSlot.Number));

    public bool HasDroppedState => _lanes.Exists(static lane => lane.Node.HasDroppedState);

    public bool HasPeerFarBehind => _lanes.Exists(static lane => lane.Node.HasPeerFarBehind);

    public void TakeFromJournal(JournalRead read, ChosenEntries found)
    {
        _lanes[read.Lane].Node.TakeFromJournal(read, found);
        Advance();
    }

    public void NoteLag(bool isLagging)
    {
        foreach (var lane in _lanes)
        {
            lane.Node.NoteLag(isLagging);
        }
    }

    public void PauseCatchUp(bool isPaused)
    {
        foreach (var lane in _lanes)
        {
            lane.Node.PauseCatchUp(isPaused);
        }
    }

    public void DropState()
    {
        _merger?.DropState();
        StepAll(static node => node.DropState());
    }

    public void FetchState(Slot atLeast) => StepAll(node => node.FetchState(atLeast));

    public void FetchSnapshot() => StepAll(static node => node.FetchSnapshot());

    public void Compact(Slot slot) => StepAll(node => node.Compact(slot));

    public bool TryDropUpTo(Slot slot)
    {
        var areDropped = true;
        foreach (var lane in _lanes)
        {
            areDropped &= lane.Node.TryDropUpTo(slot);
        }

        return areDropped;
    }

    public void RewriteIdentity() => StepAll(static node => node.RewriteIdentity());

    public void SnapshotReceived(Slot slot, long offset)
    {
        _fetch.IsWriting = false;
        _fetch.Lane?.Node.SnapshotReceived(slot, offset);
        Advance();
    }

    public void SnapshotRejected()
    {
        _fetch.IsWriting = false;
        _fetch.Lane?.Node.SnapshotRejected();
        Advance();
    }

    public void Install(in SnapshotStart snapshot)
    {
        _fetch.IsWriting = false;
        StartFrom(snapshot);
        Advance();
    }

    public IReadOnlyList<JournalRecord> GetCompactedRecords() =>
        [.. _lanes.SelectMany(static lane => lane.Node.GetCompactedRecords().Select(record => record with { Lane = lane.Number }))];

    private static SnapshotStart GetStart(SnapshotStart snapshot, int lane) => snapshot.Configuration.IsEmpty
        ? snapshot
        : snapshot with { Configuration = GroupConfiguration.Read(snapshot.Configuration).Lanes[lane].Pack() };

    private void StartFrom(SnapshotStart snapshot)
    {
        if (!Options.IsWitness)
        {
            _merger!.Restore(snapshot, Effects);
        }

        _lanes.ForEach(lane => lane.Node.Install(GetStart(snapshot, lane.Number)));
    }

    // These messages belong to no lane.
    private void ReceiveSnapshot(ReplicaId from, Message message)
    {
        if (message is SnapshotAsk)
        {
            First.Receive(from, message);
        }
        else if (message is SnapshotPart)
        {
            _fetch.Lane?.Node.Receive(from, message);
        }
    }
}
