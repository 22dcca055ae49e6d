using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Messages;

namespace Csmr.Workflows.State;

/// <summary>The forms of the state in snapshots, in items, and for a rollback.</summary>
/// <remarks>
/// A snapshot is the format, the last number, the outbox, and the rows with their keys. An item is one row or one message. The item
/// without a key has the format and the last number. In format 2, the chosen settings follow that number.
/// </remarks>
internal static class WorkflowCodec
{
    private const byte Format = 1;
    private const byte FormatWithSettings = 2;

    // A saved row begins with 0 or 1.
    private const byte SavedSettings = 2;
    private const int PieceBytes = 64 << 10;

    public static void Write(WorkflowState state, IBufferWriter<byte> output)
    {
        output.Write(WriteHead(state));
        state.Outbox.Write(output);
        var writer = new WireWriter();
        writer.VarUInt((uint)state.Count);
        foreach (var (rowKey, row) in state.ListFrom(""))
        {
            writer.String(rowKey.Key);
            Write(rowKey, row, writer);
            writer.MoveTo(output, PieceBytes);
        }

        writer.MoveTo(output);
    }

    public static WorkflowState Read(ref WireReader reader, int level)
    {
        var (lastNumber, chosen) = ReadHead(ref reader, level);
        var state = new WorkflowState { LastNumber = lastNumber, Chosen = chosen, Outbox = OutboxCodec.Read(ref reader) };
        var last = "";
        for (var left = reader.Count(4); left > 0; left--)
        {
            // The rows of an instance share one string.
            last = reader.String() is var key && key == last ? last : key;
            AddRow(last, ref reader, state, level);
        }

        reader.End();
        return state;
    }

    public static IEnumerable<StateItem> ListItems(WorkflowState state, string from, string? to)
    {
        var rows = state.ListFrom(from).TakeWhile(pair => to is null || string.CompareOrdinal(pair.Key.Key, to) < 0);
        return state.Outbox.MergeItems(rows.Select(ToItem), from, to).Prepend(new StateItem(null, WriteHead(state)));
    }

    public static void Take(StateItem item, WorkflowState state, int level)
    {
        if (state.Outbox.TryTake(item))
        {
            return;
        }

        var reader = new WireReader(item.Body);
        if (item.Key is null)
        {
            var (lastNumber, chosen) = ReadHead(ref reader, level);
            state.LastNumber = Math.Max(state.LastNumber, lastNumber);
            state.Chosen = state.Chosen.OrLater(chosen);
        }
        else
        {
            AddRow(item.Key, ref reader, state, level);
        }

        reader.End();
    }

    /// <summary>Saves the rows that an update of one key replaces. An update without a key replaces the chosen settings.</summary>
    public static byte[] Save(string key, WorkflowState before, bool hasKey, IEnumerable<(RowKey RowKey, Row? Row)> replaced)
    {
        var saved = new WireWriter();
        OutboxCodec.WriteMark(key, before.LastNumber, saved);
        saved.String(key);
        if (!hasKey)
        {
            saved.Byte(SavedSettings);
            before.Chosen.Write(saved);
        }

        foreach (var (rowKey, row) in replaced.DistinctBy(static one => one.RowKey))
        {
            saved.Bool(row is not null);
            Write(rowKey, row, saved);
        }

        return saved.ToArray();
    }

    public static void PutBack(ReadOnlyMemory<byte> saved, WorkflowState state, int level)
    {
        var reader = new WireReader(state.Outbox.RollBack(saved));
        var key = reader.String();
        if (level >= Replay.EndsWorkflows && reader is { Remaining: > 0 } peek && peek.Byte() == SavedSettings)
        {
            state.Chosen = ChosenSettings.Read(ref peek);
            return;
        }

        while (reader.Remaining > 0)
        {
            var hasRow = reader.Bool();
            var rowKey = ReadRowKey(key, ref reader);
            state.Set(rowKey, hasRow ? Row.Read(rowKey.Table, ref reader, level) : null);
        }
    }

    private static byte[] WriteHead(WorkflowState state)
    {
        var writer = new WireWriter(16);
        var hasSettings = state.Chosen.Number > 0;
        writer.Byte(hasSettings ? FormatWithSettings : Format);
        writer.VarUInt((ulong)state.LastNumber);
        if (hasSettings)
        {
            state.Chosen.Write(writer);
        }

        return writer.ToArray();
    }

    private static (long LastNumber, ChosenSettings Chosen) ReadHead(ref WireReader reader, int level) => reader.Byte() switch
    {
        Format => (reader.Number(), default),
        FormatWithSettings when level >= Replay.EndsWorkflows => (reader.Number(), ChosenSettings.Read(ref reader)),
        _ => throw new WireFormatException("the workflows have an unknown format"),
    };

    private static StateItem ToItem(KeyValuePair<RowKey, Row> pair)
    {
        var writer = WireWriter.Begin();
        Write(pair.Key, pair.Value, writer);
        return new StateItem(pair.Key.Key, writer.Finish());
    }

    private static void Write(RowKey rowKey, Row? row, WireWriter writer)
    {
        writer.Byte((byte)rowKey.Table);
        writer.VarUInt((ulong)rowKey.Number);
        row?.Write(writer);
    }

    private static RowKey ReadRowKey(string key, ref WireReader reader) => new(key, (Table)reader.Byte(), reader.Number());

    private static void AddRow(string key, ref WireReader reader, WorkflowState state, int level)
    {
        var rowKey = ReadRowKey(key, ref reader);
        var row = Row.Read(rowKey.Table, ref reader, level);
        state.Set(rowKey, state.Find(rowKey) is null ? row : throw new WireFormatException($"workflow '{key}' has a row twice"));
    }
}
