using System.Buffers;
using Csmr.Machines.Maps;

namespace Csmr.Machines.RowMachines;

/// <summary>
/// A machine of the platform whose state is rows (docs/inside/tables.md). This class does its snapshots, checkpoints, moves of keys and
/// rollbacks, in memory and on disk. A subclass gives the operations. An update with a key may change only the rows that this key owns.
/// </summary>
/// <typeparam name="TState">Gives the form of the rows.</typeparam>
/// <param name="firstLevel">The level whose rules count until the machine is raised.</param>
public abstract class RowMachine<TState>(int firstLevel) : IDivisibleStateMachine, IStoredStateMachine, IRecordingMachine
    where TState : RowState, new()
{
    public TState State { get; private set; } = new() { Level = firstLevel };

    public long ChangedBytes => State.Rows.ChangedBytes + State.Index.Map.ChangedBytes + State.Outbox.ChangedBytes;

    public long RowBytes => State.Rows.Bytes + State.Outbox.RowBytes;

    public virtual bool HasPurgedRows => false;

    public Outcome Apply(Invocation invocation, in ApplyContext context)
    {
        try
        {
            State.Undo?.IsWhole = false;
            var outcome = Execute(invocation, context);
            State.Undo?.IsWhole = true;
            return outcome;
        }
        catch (TooMuchToSaveException)
        {
            // No caller gets this answer, because EndSave undoes the update.
            return Outcome.Fault("too-much-to-save", "The update replaces more than can be rolled back.");
        }
    }

    public abstract Footprint FootprintOf(Invocation invocation);

    public void Raise(int version)
    {
        var former = State.Level;
        State.Level = version;
        State.OnRaised(former);
    }

    public void Snapshot(IBufferWriter<byte> output) => Capture().Write(output);

    public virtual IStateView Capture() => RowCodec.Capture(State);

    public IStateView CaptureHead()
    {
        State.Rows.Freeze();
        State.Index.Map.Freeze();
        State.Outbox.Freeze();

        // A head has no older form, because that would not name the maps.
        return RowCodec.Capture(State);
    }

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader)
    {
        var state = new TState { Level = State.Level };
        Read(state, ref reader);
        State = state;
    }

    public void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into)
    {
        if (GetFirstRead(key) is { } row)
        {
            State.Rows.AddIfCold(row, into);
        }
    }

    public IEnumerable<StateItem> CaptureItems() => ListItems(CopyState(), "", to: null);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => ListItems(State, from, to);

    public virtual void Take(StateItem item) => RowCodec.Take(State, item);

    public void Forget(string key)
    {
        State.RemoveAll(key);
        State.Outbox.RemoveAfter(key, 0);
    }

    public void Succeed(IStateMachine former) =>
        RowCodec.Take(State, new StateItem(null, RowCodec.PackHeader(((RowMachine<TState>)former).State)));

    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context)
    {
        var owner = FindOwner(invocation);
        var writeOlder = BeginOlderImage(invocation);
        State.Undo = owner is null ? null : new RowUndo(State, owner, writeOlder);
        return writeOlder is null ? RowUndo.Save(State, owner) : default;
    }

    public byte[]? EndSave(long bytesMax)
    {
        var undo = State.Undo;
        State.Undo = null;
        return undo is null ? [] : undo.End(bytesMax);
    }

    public virtual void PutBack(ReadOnlyMemory<byte> saved) => RowUndo.PutBack(State, saved);

    /// <summary>Returns the key of a call, which is its first argument; null if it has none.</summary>
    protected static string? FindOwner(Invocation invocation) =>
        invocation.Operation.KeyParameters.Count > 0 ? invocation[0].AsString() : null;

    /// <summary>
    /// Whether a machine without an outbox has an image from an <see cref="OlderImageWriter"/>. That never begins with 0.
    /// </summary>
    protected static bool IsOlderImage(ReadOnlyMemory<byte> saved) => saved.Span is not [RowUndo.WithoutOutbox, ..];

    /// <inheritdoc cref="RowState.Copy"/>
    protected TState CopyState() => (TState)State.Copy();

    /// <summary>Fills an empty state from a snapshot.</summary>
    protected virtual void Read(TState state, ref WireReader reader) => RowCodec.Read(state, ref reader);

    protected virtual IEnumerable<StateItem> ListItems(TState state, string from, string? to) => RowCodec.ListItems(state, from, to);

    /// <summary>
    /// Precedes an update that may be rolled back. Returns null unless the group's level needs an earlier form of images.
    /// </summary>
    protected virtual OlderImageWriter? BeginOlderImage(Invocation invocation) => null;

    /// <inheritdoc cref="IStateMachine.Apply"/>
    protected abstract Outcome Execute(Invocation invocation, in ApplyContext context);

    /// <summary>Returns the key of the row that a call reads first; null if that depends on more than its key.</summary>
    protected virtual byte[]? GetFirstRead(string owner) => null;
}
