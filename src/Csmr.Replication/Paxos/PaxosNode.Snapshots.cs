using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <content>Snapshots: the start of the log, and how a replica gets entries that the other logs no longer hold.</content>
public sealed partial class PaxosNode
{
    /// <summary>
    /// Whether this replica needs another replica's snapshot before it can vote for new entries: the other logs start after the last slot that it knows as chosen. (A learner's votes
    /// do not count yet. A replica that has only lost its own snapshot still votes, and so does a witness that fetches one to free its journal.)
    /// </summary>
    public bool LacksSnapshot => IsVoter && _snapshotFetcher.NeedsAfter(_acceptor.ChosenUpTo);

    /// <summary>
    /// S4: whether this replica has no state that its log continues, because its snapshot is lost or damaged. It still votes, because
    /// votes depend on the log alone.
    /// </summary>
    private bool LacksState => HasDroppedState || (!Options.IsWitness && _delivered < _acceptor.Log.Base);

    /// <summary>Whether its own snapshot is lost or damaged, and it has got no other one yet.</summary>
    public bool HasLostSnapshot => LacksState && !HasDroppedState;

    /// <inheritdoc/>
    public Slot LostSlot => HasLostSnapshot ? _acceptor.Log.Base : Slot.None;

    /// <summary>Whether the host has given its state up, and no snapshot has been installed since.</summary>
    public bool HasDroppedState { get; private set; }

    /// <summary>S4: later entries stay in memory. A lane delivers entries that are in no state until their round is whole.</summary>
    internal Slot TrimLimit { get; set; } = new(long.MaxValue);

    /// <summary>S9: whether this replica leads, and its journal should keep more than usual for a peer.</summary>
    public bool HasPeerFarBehind => _leadership is { HasPeerFarBehind: true };

    /// <summary>The host has done one of <see cref="Effects.JournalReads"/>.</summary>
    public void TakeFromJournal(JournalRead read, ChosenEntries found) => _leadership?.TakeFromJournal(read, found);

    /// <inheritdoc cref="CatchUpPause"/>
    public void PauseCatchUp(bool isPaused) => _catchUp.IsPaused = isPaused;

    /// <summary>TB6: while too many entries wait for their execution, the node takes no further ones from its leader.</summary>
    public void NoteLag(bool isLagging) => _catchUp.IsLagging = isLagging;

    /// <summary>G4: the host cannot execute the delivered entries. The node goes on voting, but neither leads nor delivers.</summary>
    public void DropState()
    {
        HasDroppedState = true;
        Advance();
    }

    /// <summary>Fetches a snapshot in the place of a dropped state.</summary>
    /// <param name="atLeast">The slot that the snapshot must contain.</param>
    public void FetchState(Slot atLeast)
    {
        if (HasDroppedState)
        {
            NeedSnapshot(atLeast > FindFirstUsefulSlot() ? atLeast : FindFirstUsefulSlot());
        }
    }

    /// <summary>A snapshot of this replica's own state is published, so the log can drop the entries that it covers (S1).</summary>
    /// <param name="slot">The snapshot's slot. A repeated call for the same slot frees the journal that is held for this replica.</param>
    public void Compact(Slot slot)
    {
        if (slot < _acceptor.Base)
        {
            // Another replica's snapshot was installed while this one was being written.
            return;
        }

        // S1: only entries are dropped that this replica has executed, or that a witness has in a fetched snapshot.
        Invariant.Require(slot <= _delivered, "S1");
        Compact(slot, _acceptor.Configurations.GetAfter(slot));
        Advance();
    }

    /// <summary>Drops the entries up to a slot from memory, so that a peer gets the snapshot. False if none covers them yet.</summary>
    public bool TryDropUpTo(Slot slot)
    {
        if (slot <= _acceptor.Base)
        {
            _acceptor.Log.DropUpTo(slot, retainedBytes: 0);
        }

        return slot <= _acceptor.Base;
    }

    /// <summary>Frees the journal that is held for a replica without a group. Such a replica has no snapshot that could free it.</summary>
    public void RewriteIdentity() => _formation.RewriteIdentity();

    /// <summary>A part of a snapshot is written.</summary>
    /// <param name="slot">The snapshot's slot.</param>
    /// <param name="offset">The first missing byte of the file. It is after the end of the part if more was received earlier.</param>
    public void SnapshotReceived(Slot slot, long offset) => _snapshotFetcher.OnReceived(slot, offset);

    /// <summary>The received part of a snapshot is unusable or could not be written. The transfer starts again from another replica.</summary>
    public void SnapshotRejected() => _snapshotFetcher.OnRejected();

    /// <summary>A snapshot from another replica is published here. The log continues after it.</summary>
    /// <param name="snapshot">The snapshot.</param>
    public void Install(in SnapshotStart snapshot)
    {
        if (_leadership is not null && snapshot.Slot > _acceptor.ChosenUpTo)
        {
            // A3: a higher ballot may have chosen these slots. Followers would take this ballot's entries for the chosen ones.
            _election.BecomeFollower();
        }

        StartFromSnapshot(snapshot);
        _snapshotFetcher.OnInstalled(snapshot.Slot);
        _catchUp.OnInstalled();
        Advance();
    }

    /// <summary>Fetches a newer snapshot than the own one. A witness does this when its log has grown, because it takes no snapshots.</summary>
    public void FetchSnapshot()
    {
        if (_formation.IsMember)
        {
            NeedSnapshot(_acceptor.Base.Next);
        }
    }

    /// <summary>
    /// Summarizes the records of this replica's disk. A new replica that joins on this disk starts from them after this one has been
    /// removed from the group. The accepted entries were proposed in their ballots, so the new replica may report them (A1). The promise stays valid.
    /// </summary>
    /// <returns>The records; none if this replica was never a member.</returns>
    public IReadOnlyList<JournalRecord> GetCompactedRecords()
    {
        if (!_formation.IsMember)
        {
            return [];
        }

        var start = _acceptor.Log.Base > _acceptor.Base ? _acceptor.Log.Base : _acceptor.Base;
        var records = new List<JournalRecord>
        {
            new(JournalRecordKind.Base, _acceptor.Promised, start, _formation.Pack(_acceptor.Configurations.GetAfter(start))),
        };
        for (var slot = start.Next; slot <= _acceptor.Log.Last; slot = slot.Next)
        {
            if (_acceptor.Log.HasEntry(slot))
            {
                records.Add(new JournalRecord(JournalRecordKind.Accepted, _acceptor.Log.GetBallot(slot), slot, _acceptor.Log.GetEntry(slot)));
            }
        }

        records.Add(new JournalRecord(JournalRecordKind.Chosen, Ballot.None, _acceptor.ChosenUpTo, default));
        return records;
    }

    /// <summary>
    /// S4: drops executed entries from memory, except those that a leader still has to send to a member. (A witness has no state that covers entries.)
    /// </summary>
    private void Trim()
    {
        var covered = TrimLimit < _delivered ? TrimLimit : _delivered;
        if (!Options.IsWitness)
        {
            _acceptor.Trim(_leadership is { HeldByAll: var held } && held < covered ? held : covered);
        }
    }

    private Slot FindFirstUsefulSlot() => HasDroppedState ? (_delivered > _acceptor.Base ? _delivered : _acceptor.Base.Next)
        : Options.IsWitness ? _acceptor.Base.Next : LacksState ? _acceptor.Log.Base : _acceptor.ChosenUpTo.Next;

    private void NeedSnapshot(Slot slot) => _snapshotFetcher.Need(slot, _leadership is null ? _leader : null);

    /// <summary>Continues after a published snapshot if that is ahead of this replica.</summary>
    private void StartFromSnapshot(in SnapshotStart snapshot)
    {
        if (snapshot.Slot > _acceptor.Base)
        {
            Compact(snapshot.Slot, snapshot.Slot <= _acceptor.ChosenUpTo ? _acceptor.Configurations.GetAfter(snapshot.Slot) : Read(snapshot.Configuration));
        }

        if (snapshot.Slot > _delivered || (HasDroppedState && snapshot.Slot == _delivered))
        {
            HasDroppedState = false;
            _delivered = snapshot.Slot;
            Effects.Restore = Options.IsWitness ? Slot.None : snapshot.Slot;
        }
    }

    private void Compact(Slot slot, GroupConfiguration configuration) => _acceptor.Compact(slot, configuration, _formation.Pack(configuration));

    private GroupConfiguration Read(ReadOnlyMemory<byte> configuration) =>
        configuration.IsEmpty ? _formation.Ticket.Configuration : GroupConfiguration.Read(configuration);
}
