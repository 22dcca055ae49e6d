using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <summary>
/// The acceptor and learner of one replica (Lamport, "Paxos Made Simple", §2.2–2.3, for many slots). It answers nothing
/// that is not durable: each answer waits for the records that it depends on.
/// </summary>
internal sealed class Acceptor
{
    private readonly NodeOptions _options;
    private readonly Recorder _recorder;
    private readonly GroupClock _clock;
    private readonly Action<ReplicaId, Message> _send;

    /// <summary>Log prefixes that become durable with a record: (record, prefix), both increasing.</summary>
    private readonly Queue<(long Record, Slot Prefix)> _pendingPrefixes = [];

    /// <summary>The record that makes <see cref="Promised"/> durable. The replica answers nothing in that ballot before.</summary>
    private long _promisedRecord;

    private Slot _hintedSlot;

    /// <summary>The bytes of the entries behind <see cref="_hintedSlot"/> that are known as chosen.</summary>
    private long _bytesSinceHint;
    private Slot _prefix;
    private long _roundSeen;
    private long _heardMs;
    private (ReplicaId Candidate, Slot From)? _deferredPromise;
    private bool _isAckDeferred;

    public Acceptor(NodeOptions options, Recorder recorder, GroupClock clock, Action<ReplicaId, Message> send)
    {
        _options = options;
        _recorder = recorder;
        _clock = clock;
        _send = send;
        Freshness = new Freshness(clock, options.Seed);
        Configurations = new Configurations(options.JoinTicket?.Configuration ?? GroupConfiguration.Initial(options.Members), options);
    }

    /// <summary>The configurations that decide the slots.</summary>
    public Configurations Configurations { get; }

    /// <summary>A2: the highest ballot that this replica takes part in. It never decreases, even after a restart.</summary>
    public Ballot Promised { get; private set; }

    /// <summary>Whether the promise is on disk.</summary>
    public bool IsPromiseDurable => _recorder.Durable >= _promisedRecord;

    /// <summary>A3: every slot up to here is chosen, and its chosen entry is in the log. Never goes down while running.</summary>
    public Slot ChosenUpTo { get; private set; }

    /// <summary>
    /// Every slot up to here is known as chosen, or accepted in <see cref="Promised"/> and durable: what this replica's
    /// votes in that ballot cover.
    /// </summary>
    public Slot DurablePrefix { get; private set; }

    /// <summary>The accepted entries.</summary>
    public PaxosLog Log { get; } = new();

    /// <summary>The age of this replica's state.</summary>
    public Freshness Freshness { get; }

    /// <summary>S1: a published snapshot of this replica covers every slot up to here. It never decreases, even after a restart.</summary>
    public Slot Base { get; private set; }

    /// <summary>Applies a record from disk. All recovered records are durable.</summary>
    public void Recover(in JournalRecord record)
    {
        switch (record.Kind)
        {
            case JournalRecordKind.Promised:
                Promised = Max(Promised, record.Ballot);
                break;
            case JournalRecordKind.Accepted:
                Promised = Max(Promised, record.Ballot);
                Log.Set(record.Slot, record.Ballot, record.Payload);
                break;
            case JournalRecordKind.Formed:
                Configurations.SetInitial(Formation.ReadConfiguration(record));
                break;
            case JournalRecordKind.Base:
                Promised = Max(Promised, record.Ballot);
                Configurations.SetInitial(Formation.ReadTicket(record).Configuration);
                RaiseBase(record.Slot, Formation.ReadConfiguration(record), retainedBytes: 0);
                break;
            case JournalRecordKind.Chosen:
                ChosenUpTo = _hintedSlot = record.Slot > ChosenUpTo ? record.Slot : ChosenUpTo;
                break;
            default:
                break;
        }
    }

    /// <summary>Ends the recovery.</summary>
    public void FinishRecovery()
    {
        for (var slot = Log.Base.Next; slot <= ChosenUpTo; slot = slot.Next)
        {
            Invariant.Require(Log.HasEntry(slot), "A3");
            Configurations.Learn(slot, Log.GetEntry(slot));
        }

        ResetPrefix();
        DurablePrefix = _prefix;
    }

    /// <summary>
    /// S1: a snapshot of this replica is published. The slots that it covers are chosen, and the log can drop them. A repeated call for the same
    /// slot frees the journal that is held for this replica.
    /// </summary>
    /// <param name="slot">The snapshot's slot.</param>
    /// <param name="configuration">The configuration that holds after it.</param>
    /// <param name="formation">The replica's identity and group: a restart reads this record first.</param>
    public void Compact(Slot slot, GroupConfiguration configuration, ReadOnlyMemory<byte> formation)
    {
        if (slot < Base)
        {
            return;
        }

        if (_options.ReadsJournal && _hintedSlot < slot && slot <= ChosenUpTo)
        {
            // S8: without a hint, the entries before the base would not count as chosen.
            SaveChosenHint();
        }

        // Another replica's snapshot may cover slots for which this log holds other entries, which were never chosen.
        RaiseBase(slot, configuration, slot <= ChosenUpTo ? _options.RetainedBytesMax : 0);
        var record = _recorder.Emit(JournalRecordKind.Base, Promised, slot, formation);
        if (ChosenUpTo > slot)
        {
            // A restart reads the base record first and ignores earlier hints.
            SaveChosenHint();
        }

        if (_prefix < ChosenUpTo)
        {
            ResetPrefix();
            DurablePrefix = Max(DurablePrefix, ChosenUpTo);
            _pendingPrefixes.Enqueue((record, _prefix));
            _isAckDeferred = true;
            SendDeferred();
        }
    }

    /// <summary>
    /// S4: drops executed entries from memory, except the newest ones. The disk keeps them until a snapshot covers them.
    /// </summary>
    /// <param name="slot">The last slot that may be dropped. It is executed here.</param>
    public void Trim(Slot slot) => Log.DropUpTo(slot, _options.RetainedBytesMax);

    /// <summary>Promises a ballot: from now on nothing lower is accepted here.</summary>
    public void Promise(Ballot ballot)
    {
        Invariant.Require(ballot > Promised, "A2");
        Promised = ballot;
        _promisedRecord = _recorder.Emit(JournalRecordKind.Promised, ballot);
        _deferredPromise = null;
        _isAckDeferred = false;
        _roundSeen = 0;
        _heardMs = 0;
        _pendingPrefixes.Clear();
        ResetPrefix();
        DurablePrefix = _prefix;
    }

    /// <summary>Phase 1a has arrived.</summary>
    public void OnPrepare(ReplicaId from, Prepare prepare)
    {
        if (prepare.Ballot < Promised)
        {
            _send(from, new Reject(prepare.Ballot, Promised));
            return;
        }

        if (prepare.Ballot > Promised)
        {
            Promise(prepare.Ballot);
        }

        _deferredPromise = (from, prepare.From);
        SendDeferred();
    }

    /// <summary>Phase 2a, or a heartbeat, has arrived from the leader of a ballot.</summary>
    /// <returns>Whether the ballot is the current one.</returns>
    public bool OnAccept(ReplicaId from, Accept accept)
    {
        if (accept.Ballot < Promised)
        {
            _send(from, new Reject(accept.Ballot, Promised));
            return false;
        }

        if (accept.Ballot > Promised)
        {
            Promise(accept.Ballot);
        }

        if (accept.Entries.Length > 0 && accept.First.Number > Log.Last.Number + PaxosLog.GapMax)
        {
            return true;
        }

        var emittedBefore = _recorder.Emitted;
        var slot = accept.First;
        foreach (var entry in accept.Entries)
        {
            Accept(slot, entry);
            slot = slot.Next;
        }

        // New entries are acknowledged when they are durable. Heartbeats, read rounds and repeated entries are acknowledged at once.
        _isAckDeferred |= accept.Round > _roundSeen || _recorder.Emitted == emittedBefore;
        _roundSeen = Math.Max(_roundSeen, accept.Round);
        _heardMs = Math.Max(_heardMs, accept.TimeMs);
        Learn(accept.ChosenUpTo < _prefix ? accept.ChosenUpTo : _prefix);
        Freshness.Learn(accept.ChosenUpTo, accept.Stamp);
        SendDeferred();
        return true;
    }

    /// <summary>Accepts an entry in the current ballot. The vote counts when <see cref="DurablePrefix"/> covers it.</summary>
    public void Accept(Slot slot, ReadOnlyMemory<byte> entry)
    {
        if (slot <= Log.Base)
        {
            return;
        }

        var known = Log.GetBallot(slot);
        Invariant.Require(known <= Promised, "A2");
        if (slot <= ChosenUpTo || known == Promised)
        {
            // A1: a chosen slot keeps its entry, and so does a slot within one ballot.
            Invariant.Require(Log.GetEntry(slot).Span.SequenceEqual(entry.Span), "A1");
            return;
        }

        Log.Set(slot, Promised, entry);
        var record = _recorder.Emit(JournalRecordKind.Accepted, Promised, slot, entry);
        AdvancePrefix();
        _pendingPrefixes.Enqueue((record, _prefix));
    }

    /// <summary>
    /// Marks slots as chosen. The caller guarantees that a quorum has accepted, in the current ballot, every slot up to here
    /// that was not known before. This replica has accepted them in the same ballot.
    /// </summary>
    public void Learn(Slot chosenUpTo)
    {
        Invariant.Require(chosenUpTo <= _prefix, "A3");
        if (chosenUpTo <= ChosenUpTo)
        {
            return;
        }

        var before = Configurations.Current;
        for (var slot = ChosenUpTo.Next; slot <= chosenUpTo; slot = slot.Next)
        {
            Configurations.Learn(slot, Log.GetEntry(slot));
            _bytesSinceHint += Log.GetEntry(slot).Length;
        }

        ChosenUpTo = chosenUpTo;

        // After a restart, a replica that does not know that it is a voter waits for the others. If it were the only voter, the group would never get a leader.
        if (Configurations.Current != before || chosenUpTo.Number - _hintedSlot.Number >= _options.ChosenHintSlots || _bytesSinceHint >= _options.ChosenHintBytes)
        {
            SaveChosenHint();
        }
    }

    /// <summary>Saves the last chosen slot on disk if it is not there yet. After a restart, the replica has to ask the others about all later slots.</summary>
    public void SaveChosenSlot()
    {
        if (ChosenUpTo > _hintedSlot)
        {
            SaveChosenHint();
        }
    }

    /// <summary>Counts the bytes of the local entries that the next part of a promise would contain.</summary>
    /// <param name="from">Its first slot.</param>
    public long CountPromiseBytes(Slot from)
    {
        var bytes = 0L;
        for (var slot = Max(from, Log.Base.Next); slot <= Log.Last && bytes < _options.MessageBytesMax; slot = slot.Next)
        {
            bytes += Log.GetEntry(slot).Length;
        }

        return bytes;
    }

    /// <summary>More records are durable: counts the votes that depend on them, and sends the answers that waited for them.</summary>
    public void OnDurable()
    {
        var moved = false;
        while (_pendingPrefixes.TryPeek(out var next) && next.Record <= _recorder.Durable)
        {
            _pendingPrefixes.Dequeue();
            DurablePrefix = next.Prefix > DurablePrefix ? next.Prefix : DurablePrefix;
            moved = true;
        }

        _isAckDeferred |= moved;
        SendDeferred();
    }

    private void SaveChosenHint()
    {
        (_hintedSlot, _bytesSinceHint) = (ChosenUpTo, 0);
        _recorder.Emit(JournalRecordKind.Chosen, slot: ChosenUpTo);
    }

    private void SendDeferred()
    {
        if (!IsPromiseDurable)
        {
            return;
        }

        if (_deferredPromise is { } deferred)
        {
            _deferredPromise = null;
            _send(deferred.Candidate, MakePromisePart(deferred.From));
        }

        if (_isAckDeferred && Promised.Leader != _options.Self)
        {
            _send(Promised.Leader, new Accepted(Promised, DurablePrefix, _roundSeen, _heardMs, Freshness.Stamp));
        }

        _isAckDeferred = false;
    }

    private Promise MakePromisePart(Slot from)
    {
        var entries = new List<AcceptedEntry>();
        var bytes = 0L;
        var slot = from > Log.Base ? from : Log.Base.Next;
        while (slot <= Log.Last && (bytes == 0 || bytes < _options.MessageBytesMax))
        {
            if (Log.HasEntry(slot))
            {
                var entry = Log.GetEntry(slot);
                entries.Add(new AcceptedEntry(slot, Log.GetBallot(slot), entry));
                bytes += entry.Length + 1;
            }

            slot = slot.Next;
        }

        return new Promise(Promised, from, new Slot(slot.Number - 1), Log.Last, Log.Base, ChosenUpTo, _clock.EstimateMs, [.. entries]);
    }

    private void RaiseBase(Slot slot, GroupConfiguration configuration, long retainedBytes)
    {
        Configurations.MoveBase(slot, configuration);
        Base = slot;
        ChosenUpTo = Max(ChosenUpTo, slot);
        _hintedSlot = Max(_hintedSlot, slot);
        Log.DropUpTo(slot, retainedBytes);
    }

    private void ResetPrefix()
    {
        _prefix = ChosenUpTo;
        AdvancePrefix();
    }

    private void AdvancePrefix()
    {
        while (Log.GetBallot(_prefix.Next) == Promised && Promised != Ballot.None)
        {
            _prefix = _prefix.Next;
        }
    }

    private static Ballot Max(Ballot left, Ballot right) => left > right ? left : right;

    private static Slot Max(Slot left, Slot right) => left > right ? left : right;
}
