using Csmr.Replication.Ports;
using Csmr.Storage.Format;

namespace Csmr.Storage.Writing;

/// <summary>The journal's data about a group.</summary>
/// <param name="group">The group.</param>
internal sealed class JournalGroup(GroupId group)
{
    /// <summary>The group.</summary>
    public GroupId Id { get; } = group;

    /// <summary>Whether it has recovered. Only then may it append.</summary>
    public bool IsRecovered { get; set; }

    /// <summary>The last batch that contains its name.</summary>
    public BatchBuffer? Batch { get; set; }

    /// <summary>The fill number of that batch at that time (batch buffers are reused).</summary>
    public long Filling { get; set; }

    /// <summary>Its number in that batch.</summary>
    public int Number { get; set; }

    /// <summary>The position of its newest note in that batch.</summary>
    public int Note { get; set; }

    /// <summary>S1: the slot of its last base record, queued or durable. It never decreases.</summary>
    public Slot Base { get; set; }

    /// <summary>Checks the bases of an append before any of its records is queued, and notes the last one.</summary>
    public void TakeBases(IReadOnlyList<JournalRecord> records)
    {
        var last = Base;
        for (var i = 0; i < records.Count; i++)
        {
            if (records[i].Kind == JournalRecordKind.Base)
            {
                Invariant.Require(records[i].Slot >= last, "S1");
                last = records[i].Slot;
            }
            else if (records[i].Kind is JournalRecordKind.Removed or JournalRecordKind.Parked)
            {
                last = Slot.None;
            }
        }

        Base = last;
    }
}

/// <summary>
/// A batch that is being filled. Records are copied into it once, and written to the file from it.
/// All its appends wait for the same task.
/// </summary>
internal sealed class BatchBuffer
{
    private const int RetainedBytesMax = 4 * 1024 * 1024;

    private WireWriter _writer = new(64 * 1024);
    private TaskCompletionSource _completion = NewCompletion();
    private readonly List<RecordNote> _notes = [];
    private long _filling;
    private int _groupCount;

    // J4: set while an entry is written. The failure of the journal needs memory too, so this stops a half entry even without that.
    private bool _isTorn;

    /// <summary>Makes an empty one.</summary>
    public BatchBuffer() => Clear();

    /// <summary>The number of records in it.</summary>
    public int RecordCount { get; private set; }

    /// <summary>The effect of its records on the segments that are needed.</summary>
    public IReadOnlyList<RecordNote> Notes => _notes;

    /// <summary>The first needed segment, if the batch announces it; else 0.</summary>
    public long Start { get; private set; }

    /// <summary>The size so far, without padding.</summary>
    public int LengthBytes => _writer.Length;

    /// <summary>Completes when the batch is durable.</summary>
    public Task Durable => _completion.Task;

    /// <summary>Puts a record into the batch.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="record">The record.</param>
    public void Add(JournalGroup group, in JournalRecord record)
    {
        BeginEntry();
        if (group.Batch != this || group.Filling != _filling)
        {
            RecordCodec.WriteGroup(_writer, group.Id);
            (group.Batch, group.Filling, group.Number) = (this, _filling, _groupCount++);
            Note(group, RecordNote.Of(group.Id, record));
        }
        else if (record.Kind.IsStart() || _notes[group.Note].FirstKind == JournalRecordKind.Parked)
        {
            Note(group, RecordNote.Of(group.Id, record));
        }
        else
        {
            _notes[group.Note] = _notes[group.Note].With(record);
        }

        RecordCodec.WriteRecord(_writer, group.Number, record);
        RecordCount++;
        _isTorn = false;
    }

    /// <summary>Announces the first needed segment in the batch, at most once. There is always room for these few bytes.</summary>
    /// <param name="segment">The first segment that is needed.</param>
    public void AddStart(long segment)
    {
        BeginEntry();
        RecordCodec.WriteStart(_writer, segment);
        Start = segment;
        _isTorn = false;
    }

    /// <summary>Pads the batch to full sectors.</summary>
    /// <param name="bodyBytes">The size of its body.</param>
    /// <returns>The frame, to be sealed.</returns>
    public Span<byte> Frame(out int bodyBytes)
    {
        Invariant.Require(!_isTorn, "J4");
        bodyBytes = _writer.Length - BatchFrame.HeaderBytes;
        AddZeros(BatchFrame.FrameBytes(bodyBytes) - _writer.Length);
        return _writer.Patch(0, _writer.Length);
    }

    /// <summary>Completes all appends of the batch.</summary>
    public void Complete() => _completion.TrySetResult();

    /// <summary>Fails all appends of the batch. Their records may or may not be durable.</summary>
    /// <param name="failure">The cause.</param>
    public void Fail(Exception failure)
    {
        if (RecordCount > 0)
        {
            _completion.TrySetException(failure);
        }
    }

    /// <summary>Empties the batch for reuse.</summary>
    public void Clear()
    {
        if (_writer.Length > RetainedBytesMax)
        {
            _writer = new WireWriter(64 * 1024);
        }

        _writer.Clear();
        AddZeros(BatchFrame.HeaderBytes);
        _notes.Clear();
        (RecordCount, _groupCount, Start) = (0, 0, 0);
        _filling++;
        if (_completion.Task.IsCompleted)
        {
            _completion = NewCompletion();
        }
    }

    private void BeginEntry()
    {
        Invariant.Require(!_isTorn, "J4");
        _isTorn = true;
    }

    private void Note(JournalGroup group, in RecordNote note)
    {
        group.Note = _notes.Count;
        _notes.Add(note);
    }

    private void AddZeros(int count)
    {
        _writer.GetSpan(count)[..count].Clear();
        _writer.Advance(count);
    }

    private static TaskCompletionSource NewCompletion() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
