namespace Csmr.Replication.Paxos;

/// <summary>
/// The accepted entries that are still in memory, by slot: the newest ballot and its entry. There may be gaps after the chosen prefix. The log
/// starts after <see cref="Base"/>: the state covers earlier entries.
/// </summary>
internal sealed class PaxosLog
{
    /// <summary>The most slots that a message may be ahead of the log. A larger gap is damage, not lag.</summary>
    public const long GapMax = 1 << 20;

    private readonly List<(Ballot Ballot, ReadOnlyMemory<byte> Entry)> _slots = [];
    private long _bytes;

    // The places at the start of the list whose entries are dropped. Each tick drops some, so the rest moves up only now and then.
    private int _dropped;

    /// <summary>S4: every slot up to here is chosen, and its entry is dropped. It never decreases.</summary>
    public Slot Base { get; private set; }

    /// <summary>The highest slot with an entry; <see cref="Base"/> if there is none.</summary>
    public Slot Last => new(Base.Number + _slots.Count - _dropped);

    /// <summary>Finds the ballot in which the slot's entry was accepted; none for a gap and for a dropped entry.</summary>
    public Ballot GetBallot(Slot slot) => HasEntry(slot) ? _slots[Index(slot)].Ballot : Ballot.None;

    /// <summary>Finds the slot's entry.</summary>
    public ReadOnlyMemory<byte> GetEntry(Slot slot) => _slots[Index(slot)].Entry;

    /// <summary>Whether the slot has an entry here.</summary>
    public bool HasEntry(Slot slot) =>
        slot > Base && slot <= Last && _slots[Index(slot)].Ballot != Ballot.None;

    /// <summary>Puts an entry into a slot.</summary>
    public void Set(Slot slot, Ballot ballot, ReadOnlyMemory<byte> entry)
    {
        Invariant.Require(slot > Base && slot.Number <= Last.Number + GapMax + 1, "A1");
        while (Last < slot)
        {
            _slots.Add(default);
        }

        _bytes += entry.Length - _slots[Index(slot)].Entry.Length;
        _slots[Index(slot)] = (ballot, entry);
    }

    /// <summary>Drops the entries up to a slot, the oldest first, until the remaining log fits into a number of bytes.</summary>
    /// <param name="slot">The slot, which the state of this replica or a snapshot covers.</param>
    /// <param name="retainedBytes">The bytes of entries that may stay.</param>
    public void DropUpTo(Slot slot, long retainedBytes)
    {
        while (_dropped < _slots.Count && Base < slot && _bytes > retainedBytes)
        {
            _bytes -= _slots[_dropped].Entry.Length;
            _slots[_dropped++] = default;
            Base = new Slot(Base.Number + 1);
        }

        if (Last < slot)
        {
            // A snapshot from another replica is ahead of the log and covers all its entries.
            _dropped = _slots.Count;
            _bytes = 0;
            Base = slot;
        }

        if (_dropped > _slots.Count / 2)
        {
            _slots.RemoveRange(0, _dropped);
            _dropped = 0;
        }
    }

    private int Index(Slot slot) => (int)(slot.Number - Base.Number - 1) + _dropped;
}
