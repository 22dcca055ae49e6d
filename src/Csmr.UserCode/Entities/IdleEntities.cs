using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Services;
using Csmr.UserCode.Indexes;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Entities;

/// <summary>A machine with entities, which it can give to a machine of the next build.</summary>
internal interface IEntityKeeper
{
    /// <summary>Ends its work in the background, and copies its store.</summary>
    EntityStore HandOver();
}

/// <summary>
/// Keeps the entities of a service that has left a shared group's build. No call reaches it. Its later calls and messages wait until the
/// service returns. Its snapshot is that of <see cref="EntityMachine"/>, with a mark and the description of the class in front of the
/// store. Without a description, either machine can read the other's snapshot.
/// </summary>
internal sealed class IdleEntities(ReadOnlyMemory<byte> description)
    : IHeirStateMachine, IItemizedStateMachine, IStoredStateMachine, ISizedStateMachine, IEntityKeeper
{
    // No format of a store has this number.
    private const byte DescriptionMark = 0;

    private ReadOnlyMemory<byte> _description = description;
    private EntityStore _store = new();

    public bool HasEverStored => _store.States.Revision > 0;

    public long ChangedBytes => _store.ChangedBytes;

    public long RowBytes => _store.RowBytes;

    public long DataBytes => _store.DataBytes;

    public Outcome Apply(Invocation invocation, in ApplyContext context) => throw new InvalidOperationException("The service is removed.");

    public Footprint FootprintOf(Invocation invocation) => Footprint.None;

    public void Snapshot(IBufferWriter<byte> output) => Capture().Write(output);

    public IStateView Capture() => Capture(isHead: false);

    public void NoteLevel(int level) => _store.StoresWork |= level >= Levels.StoresWork;

    public IStateView CaptureHead()
    {
        _store.Freeze();
        return Capture(isHead: true);
    }

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader)
    {
        if (reader.IsHead())
        {
            DerivedMaps.Read(ref reader);
        }

        _description = default;
        if (reader.Peek() is DescriptionMark)
        {
            reader.Byte();
            _description = reader.Bytes().ToArray();
        }

        _store = EntityStore.Read(ref reader, _store.StoresWork);
    }

    public void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into) => _store.ListColdRows(key, into);

    public IEnumerable<StateItem> CaptureItems() => _store.Copy().ListWithMessages("", null);

    public IEnumerable<StateItem> CaptureDescribedItems() => _description.IsEmpty
        ? CaptureItems()
        : CaptureItems().Select(item => item.Key is null ? DescribedItem.Make(item, _description.Span) : item);

    public void Take(StateItem item) => throw new WireFormatException("the service is removed");

    public void Succeed(IStateMachine former) => throw new InvalidOperationException("The service is removed.");

    public EntityStore HandOver() => _store.Copy();

    public bool TryInherit(IStateMachine former)
    {
        _store = ((IEntityKeeper)former).HandOver();
        if (former is IdleEntities idle)
        {
            _description = idle._description;
        }

        return true;
    }

    // The leader compares the items with the class that returns.
    public string? FindRename(IStateMachineType next) => null;

    private StateView<(ReadOnlyMemory<byte> Description, EntityStore Store)> Capture(bool isHead) =>
        new((_description, _store.Copy()), (state, output) =>
        {
            if (isHead)
            {
                new DerivedMaps(new MigrationCounts(), []).Write(output);
            }

            if (!state.Description.IsEmpty)
            {
                var writer = new WireWriter();
                writer.Byte(DescriptionMark);
                writer.Bytes(state.Description.Span);
                writer.MoveTo(output);
            }

            state.Store.Write(output);
        });
}
