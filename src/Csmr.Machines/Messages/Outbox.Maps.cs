using System.Buffers;
using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

namespace Csmr.Machines.Messages;

/// <content>The maps of an outbox in the tables.</content>
public sealed partial class Outbox
{
    /// <summary>Whether the messages go to disk with the other rows of their replica. Only then may a head name their maps.</summary>
    public bool IsStored
    {
        get => !_rows.StaysInMemory;
        set
        {
            _rows.StaysInMemory = _index.Map.StaysInMemory = !value;
            _shares?.Map.StaysInMemory = !value;
        }
    }

    /// <summary>Their size in memory.</summary>
    public long HeldBytes => _rows.ChangedBytes + _index.Map.ChangedBytes + (_shares?.Map.ChangedBytes ?? 0);

    /// <inheritdoc cref="IStoredStateMachine.ChangedBytes"/>
    public long ChangedBytes => IsStored ? HeldBytes : 0;

    /// <inheritdoc cref="IStoredStateMachine.RowBytes"/>
    public long RowBytes => IsStored ? _rows.Bytes : 0;

    /// <inheritdoc cref="StoredMap.Freeze"/>
    public void Freeze()
    {
        if (IsStored)
        {
            _rows.Freeze();
            _index.Map.Freeze();
            _shares?.Map.Freeze();
        }
    }

    internal void WriteMaps(WireWriter writer, IBufferWriter<byte> head)
    {
        writer.VarUInt((ulong)_bytes);
        writer.VarUInt((ulong)WaitingCount);
        MapCodec.WriteCount(_rows, writer, head);
        MapCodec.WriteCount(_index.Map, writer, head, isDerived: true);
        MapCodec.WriteCount(_shares?.Map ?? new StoredMap(), writer, head, isDerived: true);
    }

    internal void ReadMaps(ref WireReader head)
    {
        _bytes = head.Number();
        WaitingCount = head.Number();
        _rows = MapCodec.ReadFromHead(ref head);
        _index = new RowIndex(MapCodec.ReadFromHead(ref head));
        _shares = MapCodec.ReadFromHead(ref head) is { Count: > 0 } shares ? new OutboxShares(shares) : null;
    }
}
