using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Maps;

namespace Csmr.Services.RecordLog;

/// <summary>The <c>log</c> machine: a list of entries that clients append to and read by index.</summary>
public sealed class RecordLogMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => RecordLogOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new RecordLogMachine(settings[RecordLogOperations.EntryBytesMax].AsLong());
}

internal sealed class RecordLogMachine(long entryBytesMax)
    : IItemizedStateMachine, IUndoableStateMachine, IStoredStateMachine, INumberingStateMachine
{
    private static readonly Footprint Reading = Footprint.Read(RecordLogCodec.Key);
    private static readonly Footprint Writing = Footprint.Write(RecordLogCodec.Key);

    private RecordLogState _state = new();
    private bool _mayHaveGaps;

    public RecordLogState State => _state;

    public long EntryBytesMax => entryBytesMax;

    public long ChangedBytes => _state.Entries.ChangedBytes;

    public long RowBytes => _state.Entries.Bytes;

    public Outcome Apply(Invocation invocation, in ApplyContext context) => RecordLogOperations.Table.Apply(this, invocation, context);

    public Footprint FootprintOf(Invocation invocation) =>
        invocation.Operation.Access == OperationAccess.Read ? Reading : Writing;

    public void Snapshot(IBufferWriter<byte> output) => RecordLogCodec.Write(_state, output);

    public IStateView Capture() => new StateView<RecordLogState>(_state.Copy(), RecordLogCodec.Write);

    public IStateView CaptureHead()
    {
        _state.Entries.Freeze();
        return Capture();
    }

    public void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into)
    {
        // An append reads nothing, and a footprint does not tell the range of a read.
    }

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => _state = RecordLogCodec.Read(ref reader, _mayHaveGaps);

    public void Raise(int version) => _mayHaveGaps = version >= Replay.LogsGoOn;

    public IEnumerable<StateItem> CaptureItems() => RecordLogCodec.Items(_state.Copy());

    public void Take(StateItem item) => RecordLogCodec.Take(item, ref _state, _mayHaveGaps);

    public void SkipNumbers(long last) => _state.Skipped = last > _state.End ? last : 0;

    public void Succeed(IStateMachine former)
    {
        // Clients that follow the log by index must not miss new entries. Therefore no index that they may have read is assigned again.
        if (_mayHaveGaps)
        {
            _state.GoOnBehind(((RecordLogMachine)former)._state.End);
        }
    }

    /// <summary>Only <c>append</c> is rolled back (<see cref="OperationDefinition.CannotBeTakenBack"/>). Its indexes say all.</summary>
    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context)
    {
        var writer = new WireWriter(16);
        writer.VarUInt((ulong)_state.End);
        if (_state.Skipped > 0)
        {
            writer.VarUInt((ulong)_state.Start);
            writer.VarUInt((ulong)_state.Skipped);
        }

        return writer.ToArray();
    }

    public void PutBack(ReadOnlyMemory<byte> saved)
    {
        var reader = new WireReader(saved);
        var end = SnapshotFormat.NotNegative(ref reader);
        if (reader.Remaining == 0)
        {
            _state.RemoveBehind(end);
            return;
        }

        _state.RemoveSkip(end, start: SnapshotFormat.Positive(ref reader), skipped: SnapshotFormat.Positive(ref reader));
    }
}
