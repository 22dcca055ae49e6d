using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <summary>S9: the entries that a leader can send to one peer. They are in its memory, or were read from its journal.</summary>
internal sealed class PeerEntries(ReplicaId peer, NodeOptions options, Acceptor acceptor, Effects effects)
{
    private IReadOnlyList<ReadOnlyMemory<byte>> _read = [];
    private Slot _firstRead;
    private Slot _goneUpTo;
    private bool _isReading;

    /// <summary>Whether the entry of a proposed slot is at hand.</summary>
    public bool Has(Slot slot) => slot > acceptor.Log.Base || (slot >= _firstRead && slot.Number - _firstRead.Number < _read.Count);

    /// <summary>Returns entries for one message. The first one must be at hand.</summary>
    public ReadOnlyMemory<byte>[] List(Slot first, Slot last, out long bytes)
    {
        bytes = 0L;
        var count = 0;
        for (var slot = first; slot <= last && Has(slot) && (count == 0 || bytes < options.MessageBytesMax); slot = slot.Next)
        {
            bytes += Get(slot).Length;
            count++;
        }

        var entries = new ReadOnlyMemory<byte>[count];
        for (var i = 0; i < count; i++)
        {
            entries[i] = Get(new Slot(first.Number + i));
        }

        return entries;
    }

    /// <summary>
    /// Finds the slot that a snapshot for the peer must contain; none if it needs no snapshot, or the journal was not asked yet. The slot
    /// stays the same during the transfer, so a long one ends.
    /// </summary>
    /// <param name="next">The first slot that the peer lacks.</param>
    public Slot FindNeededSnapshot(Slot next) => Has(next) ? Slot.None
        : !options.ReadsJournal ? acceptor.Log.Base
        : next <= _goneUpTo ? _goneUpTo
        : Slot.None;

    /// <summary>Has the journal read, if the first slot that the peer lacks may be there.</summary>
    public void Prepare(Slot next)
    {
        if (next > acceptor.Log.Base)
        {
            _read = [];
        }
        else if (options.ReadsJournal && !_isReading && !Has(next) && next > _goneUpTo)
        {
            // S8: only a hint shows the journal what is chosen.
            acceptor.SaveChosenSlot();
            _isReading = true;
            effects.JournalReads.Add(new JournalRead(peer, next));
        }
    }

    /// <summary>Takes the journal's answer. Chosen entries never change, so it may be one for an earlier leadership.</summary>
    public void Take(Slot first, ChosenEntries found)
    {
        _isReading = false;
        _firstRead = first;
        _read = found.Entries;
        if (found.Entries.Count == 0)
        {
            _goneUpTo = found.GoneUpTo < acceptor.Log.Base ? found.GoneUpTo : acceptor.Log.Base;
        }
    }

    private ReadOnlyMemory<byte> Get(Slot slot) =>
        slot > acceptor.Log.Base ? acceptor.Log.GetEntry(slot) : _read[(int)(slot.Number - _firstRead.Number)];
}
