using System.Buffers;
using Csmr.Messages;

namespace Csmr.Workflows.State;

/// <summary>The forms of the state in snapshots, in items, and for a rollback.</summary>
/// <remarks>
/// A snapshot is the format, the last number, the outbox, and the rows with their keys. An item is one row or one message. The item
/// without a key has the format and the last number.
/// </remarks>
internal static class WorkflowCodec
{
    private const byte Format = 1;
    private const int PieceBytes = 64 << 10;

    public static void Write(WorkflowState state, IBufferWriter<byte> output)
    {
        output.Write(WriteHead(state));
        state.Outbox.Write(output);
        var writer = new WireWriter();
        writer.VarUInt((uint)state.Count);
        foreach (var (place, row) in state.ListFrom(""))
        {
            writer.String(place.Key);
            Write(place, row, writer);
            writer.MoveTo(output, PieceBytes);
        }

        writer.MoveTo(output);
    }

    public static WorkflowState Read(ReadOnlyMemory<byte> snapshot)
    {
        var reader = new WireReader(snapshot);
        var state = new WorkflowState { LastNumber = ReadHead(ref reader), Outbox = OutboxCodec.Read(ref reader) };
        var last = "";
        for (var left = reader.Count(4); left > 0; left--)
        {
            // The rows of an instance share one string.
            last = reader.String() is var key && key == last ? last : key;
            AddRow(last, ref reader, state);
        }

        reader.End();
        return state;
    }

    public static IEnumerable<StateItem> ListItems(WorkflowState state, string from, string? to)
    {
        var rows = state.ListFrom(from).TakeWhile(pair => to is null || string.CompareOrdinal(pair.Key.Key, to) < 0);
        return state.Outbox.MergeItems(rows.Select(ToItem), from, to).Prepend(new StateItem(null, WriteHead(state)));
    }

    public static void Take(StateItem item, WorkflowState state)
    {
        if (state.Outbox.TryTake(item))
        {
            return;
        }

        var reader = new WireReader(item.Body);
        if (item.Key is null)
        {
            state.LastNumber = Math.Max(state.LastNumber, ReadHead(ref reader));
        }
        else
        {
            AddRow(item.Key, ref reader, state);
        }

        reader.End();
    }

    /// <summary>Saves the rows that an update of one key replaces.</summary>
    public static byte[] Save(string key, long lastNumber, IEnumerable<(Place Place, Row? Row)> replaced)
    {
        var saved = new WireWriter();
        OutboxCodec.WriteMark(key, lastNumber, saved);
        saved.String(key);
        foreach (var (place, row) in replaced.DistinctBy(static one => one.Place))
        {
            saved.Bool(row is not null);
            Write(place, row, saved);
        }

        return saved.ToArray();
    }

    public static void PutBack(ReadOnlyMemory<byte> saved, WorkflowState state)
    {
        var reader = new WireReader(state.Outbox.RollBack(saved));
        var key = reader.String();
        while (reader.Remaining > 0)
        {
            var hasRow = reader.Bool();
            var place = ReadPlace(key, ref reader);
            state.Set(place, hasRow ? Row.Read(place.Table, ref reader) : null);
        }
    }

    private static byte[] WriteHead(WorkflowState state)
    {
        var writer = new WireWriter(16);
        writer.Byte(Format);
        writer.VarUInt((ulong)state.LastNumber);
        return writer.ToArray();
    }

    private static long ReadHead(ref WireReader reader) =>
        reader.Byte() == Format ? reader.Number() : throw new WireFormatException("the workflows have an unknown format");

    private static StateItem ToItem(KeyValuePair<Place, Row> pair)
    {
        var writer = WireWriter.Begin();
        Write(pair.Key, pair.Value, writer);
        return new StateItem(pair.Key.Key, writer.Finish());
    }

    private static void Write(Place place, Row? row, WireWriter writer)
    {
        writer.Byte((byte)place.Table);
        writer.VarUInt((ulong)place.Number);
        row?.Write(writer);
    }

    private static Place ReadPlace(string key, ref WireReader reader) => new(key, (Table)reader.Byte(), reader.Number());

    private static void AddRow(string key, ref WireReader reader, WorkflowState state)
    {
        var place = ReadPlace(key, ref reader);
        var row = Row.Read(place.Table, ref reader);
        state.Set(place, state.Find(place) is null ? row : throw new WireFormatException($"workflow '{key}' has a row twice"));
    }
}
