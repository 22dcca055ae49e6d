using Csmr.Replication.Ports;
using Csmr.Storage.Writing;

namespace Csmr.Storage.Entries;

/// <summary>Where the journal has the accepted entries of one group. Used under the lock of <see cref="EntryIndex"/>.</summary>
internal sealed class GroupEntries
{
    // Entries within so many bytes of one segment are noted, kept and read together.
    private const int SpanBytes = 1 << 20;

    // In the order of writing. Only the first ones are forgotten, so a slot that has any entry here has its last one.
    private readonly List<EntrySpan> _spans = [];
    private ProvenSlots _proven;
    private Slot _base;
    private Slot _forgottenUpTo;

    /// <inheritdoc cref="IJournal.KeepEntries"/>
    public long KeptBytes { get; set; }

    /// <summary>The first segment with an obsolete entry that is kept. <see cref="JournalRetention"/> keeps all other entries.</summary>
    public long FirstKeptSegment => _spans is [var first, ..] && first.UpTo <= _base ? first.Start.Segment : long.MaxValue;

    /// <summary>Adds the durable records of a batch.</summary>
    public void Add(in RecordNote note, in JournalPosition at, long endBytes)
    {
        if (note.Start is { } start)
        {
            Begin(note.FirstKind, start);
        }

        _proven = _proven.With(JournalRecordKind.Chosen, note.ChosenUpTo);
        if (note.AcceptedUpTo == Slot.None)
        {
            return;
        }

        if (_spans is [.., var last] && last.Start.Segment == at.Segment && at.Bytes - last.Start.Bytes < SpanBytes)
        {
            var from = Min(last.From, note.AcceptedFrom);
            _spans[^1] = new EntrySpan(last.Start, (int)(endBytes - last.Start.Bytes), from, Max(last.UpTo, note.AcceptedUpTo));
        }
        else
        {
            _spans.Add(new EntrySpan(at, (int)(endBytes - at.Bytes), note.AcceptedFrom, note.AcceptedUpTo));
        }
    }

    /// <summary>Forgets the obsolete entries that are too far from the end of the journal, or in a segment below a number.</summary>
    public void ForgetOld(long endBytes, long segmentMin)
    {
        var count = 0;
        while (count < _spans.Count && _spans[count] is var span && span.UpTo <= _base
            && (endBytes - span.Start.Bytes > KeptBytes || span.Start.Segment < segmentMin))
        {
            _forgottenUpTo = Max(_forgottenUpTo, span.UpTo);
            count++;
        }

        _spans.RemoveRange(0, count);
    }

    /// <summary>Finds the entries from a slot on, about as many as one span has.</summary>
    /// <param name="first">The slot.</param>
    /// <param name="reachedBytes">Spans that end before this position count as gone.</param>
    public EntryPlaces Find(Slot first, long reachedBytes)
    {
        var far = _spans.TakeWhile(span => span.Start.Bytes + span.Length < reachedBytes).Select(static span => span.UpTo);
        var goneUpTo = far.Aggregate(Max(_proven.After, _forgottenUpTo), Max);
        if (first <= goneUpTo)
        {
            return new EntryPlaces([], goneUpTo);
        }

        var newest = _spans.FindLast(span => span.From <= first && first <= span.UpTo);
        var last = Min(newest.UpTo, _proven.UpTo);
        return last < first
            ? new EntryPlaces([], ChosenEntries.None.GoneUpTo)
            : new EntryPlaces([.. _spans.Where(span => span.From <= last && span.UpTo >= first)], last);
    }

    private static Slot Min(Slot left, Slot right) => left < right ? left : right;

    private static Slot Max(Slot left, Slot right) => left > right ? left : right;

    private void Begin(JournalRecordKind kind, Slot slot)
    {
        _proven = _proven.With(kind, slot);
        if (kind == JournalRecordKind.Base)
        {
            _base = slot;
            return;
        }

        // The next replica on this disk may have another log.
        _spans.Clear();
        _base = Slot.None;
        _forgottenUpTo = Slot.None;
    }
}
