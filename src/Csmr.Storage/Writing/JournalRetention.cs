using Csmr.Replication.Ports;

namespace Csmr.Storage.Writing;

/// <summary>A position in the journal.</summary>
/// <param name="Segment">The segment.</param>
/// <param name="Bytes">The distance from the start of the first segment that existed when the journal was opened.</param>
/// <param name="Offset">The distance from the start of its own segment.</param>
internal readonly record struct JournalPosition(long Segment, long Bytes, int Offset = 0);

/// <summary>The effect of consecutive records of one group on the segments that it needs.</summary>
/// <param name="Group">The group.</param>
/// <param name="Start">The slot of the first record, if it makes earlier records obsolete (<see cref="JournalRecordKinds.IsStart"/>).</param>
/// <param name="AcceptedUpTo">The highest slot of their accepted entries; none if there are none.</param>
internal readonly record struct RecordNote(GroupId Group, Slot? Start, Slot AcceptedUpTo)
{
    /// <summary>The kind of the first record.</summary>
    public JournalRecordKind FirstKind { get; private init; }

    /// <summary>The lowest slot of their accepted entries.</summary>
    public Slot AcceptedFrom { get; private init; } = new(long.MaxValue);

    /// <summary>The highest slot of their hints; none if there are none.</summary>
    public Slot ChosenUpTo { get; private init; }

    /// <summary>Makes the note for a first record.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="record">The record.</param>
    /// <returns>The note.</returns>
    public static RecordNote Of(GroupId group, in JournalRecord record) =>
        new RecordNote(group, record.Kind.IsStart() ? record.Slot : null, Slot.None) { FirstKind = record.Kind }.With(record);

    /// <summary>Adds a record that makes no other one obsolete.</summary>
    /// <param name="record">The record.</param>
    /// <returns>The note.</returns>
    public RecordNote With(in JournalRecord record) => record.Kind switch
    {
        JournalRecordKind.Accepted => this with
        {
            AcceptedFrom = record.Slot < AcceptedFrom ? record.Slot : AcceptedFrom,
            AcceptedUpTo = record.Slot > AcceptedUpTo ? record.Slot : AcceptedUpTo,
        },
        JournalRecordKind.Chosen when record.Slot > ChosenUpTo => this with { ChosenUpTo = record.Slot },
        _ => this,
    };
}

/// <summary>
/// The part of the journal that each group still needs: all records from its last durable base on, and older entries that it accepted
/// for higher slots. Thread-safe.
/// </summary>
internal sealed class JournalRetention
{
    /// <summary>The resolution: a group's records within so many bytes of one segment are tracked together.</summary>
    private const int SpanBytes = 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, List<Span>> _groups = [];
    private long _endBytes;

    /// <summary>Adds durable records.</summary>
    /// <param name="notes">The notes about the records.</param>
    /// <param name="at">The position of the batch.</param>
    /// <param name="endBytes">The present end of the journal (see <see cref="JournalPosition.Bytes"/>).</param>
    public void Add(IReadOnlyList<RecordNote> notes, in JournalPosition at, long endBytes)
    {
        lock (_gate)
        {
            for (var i = 0; i < notes.Count; i++)
            {
                Add(notes[i], at);
            }

            _endBytes = endBytes;
        }
    }

    /// <summary>Finds the first segment that a group needs.</summary>
    /// <param name="current">The segment that is being written. It is always needed.</param>
    /// <returns>Its number.</returns>
    public long FirstSegment(long current)
    {
        lock (_gate)
        {
            foreach (var spans in _groups.Values)
            {
                current = Math.Min(current, spans[0].Start.Segment);
            }
        }

        return current;
    }

    /// <summary>Measures the part of the journal that one group needs.</summary>
    /// <param name="group">The group.</param>
    /// <returns>The bytes from the first record that it needs to the end.</returns>
    public long HeldBytes(GroupId group)
    {
        lock (_gate)
        {
            return _groups.TryGetValue(group, out var spans) ? _endBytes - spans[0].Start.Bytes : 0;
        }
    }

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _groups.Count == 0;
            }
        }
    }

    /// <summary>Lists the groups that need a segment below a number.</summary>
    public GroupId[] ListHolders(long below)
    {
        lock (_gate)
        {
            return [.. _groups.Where(group => group.Value[0].Start.Segment < below).Select(static group => group.Key)];
        }
    }

    public bool Holds(GroupId group, long below)
    {
        lock (_gate)
        {
            return _groups.TryGetValue(group, out var spans) && spans[0].Start.Segment < below;
        }
    }

    private void Add(in RecordNote note, in JournalPosition at)
    {
        if (note.FirstKind == JournalRecordKind.Parked)
        {
            _groups.Remove(note.Group);
            return;
        }

        if (!_groups.TryGetValue(note.Group, out var spans))
        {
            _groups.Add(note.Group, spans = []);
        }

        if (note.Start is { } slot)
        {
            Release(spans, slot);
            spans.Add(new Span(at, note.AcceptedUpTo));
        }
        else if (spans.Count == 0 || spans[^1].Start.Segment != at.Segment || at.Bytes - spans[^1].Start.Bytes >= SpanBytes)
        {
            spans.Add(new Span(at, note.AcceptedUpTo));
        }
        else if (note.AcceptedUpTo > spans[^1].AcceptedUpTo)
        {
            spans[^1] = spans[^1] with { AcceptedUpTo = note.AcceptedUpTo };
        }
    }

    // A base record makes everything before it obsolete, except accepted entries for higher slots.
    private static void Release(List<Span> spans, Slot slot) => spans.RemoveAll(span => span.AcceptedUpTo <= slot);

    /// <summary>Records of one group, all in one segment.</summary>
    /// <param name="Start">The position of the first record.</param>
    /// <param name="AcceptedUpTo">The highest slot of their accepted entries.</param>
    private readonly record struct Span(JournalPosition Start, Slot AcceptedUpTo);
}
