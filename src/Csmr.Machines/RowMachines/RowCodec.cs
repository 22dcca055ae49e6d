using System.Buffers;
using Csmr.Machines.Maps;
using Csmr.Machines.Messages;

namespace Csmr.Machines.RowMachines;

/// <summary>The forms of a <see cref="RowState"/> in snapshots and in items.</summary>
/// <remarks>
/// A snapshot is the header, the outbox of a sender, the number of rows, and the owner, the place and the value of each. A head names the
/// maps of the rows and of the index in their place (<see cref="MapCodec"/>). An item is the header, a message, or the place and the value
/// of a row.
/// </remarks>
internal static class RowCodec
{
    private const int PieceBytes = 64 << 10;

    // An owner, a place and a value.
    private const int RowBytesMin = 3;

    /// <summary>Copies a state in constant time.</summary>
    public static IStateView Capture(RowState state) =>
        new View(state, PackHeader(state), state.Outbox.Copy(), state.Rows.Copy(), state.Index.Map.Copy());

    /// <summary>Fills an empty state.</summary>
    public static void Read(RowState state, ref WireReader reader)
    {
        state.TakeHeader(ref reader);
        if (state.SendsMessages)
        {
            state.Outbox.Read(ref reader, namesMaps: reader.IsHead());
        }

        if (reader.IsHead())
        {
            state.Rows = MapCodec.ReadFromHead(ref reader);
            state.Index = new RowIndex(MapCodec.ReadFromHead(ref reader));
        }
        else
        {
            state.Rows = ReadRows(state, ref reader);
        }

        reader.End();
    }

    /// <summary>Lists the header, and then a range of owners with their rows and messages.</summary>
    public static IEnumerable<StateItem> ListItems(RowState state, string from, string? to)
    {
        var items = state.Rows.List(RowState.BeginKey(from).Finish())
            .Select(row => ToItem(state, row))
            .TakeWhile(item => to is null || string.CompareOrdinal(item.Key, to) < 0);
        return state.Outbox.MergeItems(items, from, to).Prepend(new StateItem(null, PackHeader(state)));
    }

    public static void Take(RowState state, StateItem item)
    {
        if (state.SendsMessages && state.Outbox.TryTake(item))
        {
            return;
        }

        var reader = new WireReader(item.Body);
        if (item.Key is null)
        {
            state.TakeHeader(ref reader);
        }
        else
        {
            var key = state.ReadKey(item.Key, ref reader);
            var value = state.ReadValue(key, ref reader);
            if (state.Rows.TryGet(key, out _))
            {
                throw new WireFormatException(state.DescribeSecondRow(item.Key));
            }

            state.Set(key, value);
        }

        reader.End();
    }

    public static byte[] PackHeader(RowState state)
    {
        var writer = WireWriter.Begin();
        state.WriteHeader(writer);
        return writer.Finish();
    }

    private static StoredMap ReadRows(RowState state, ref WireReader reader)
    {
        using var loader = new MapLoader(reader.FindTables());
        byte[] previous = [];
        for (var left = reader.Count(RowBytesMin); left > 0; left--)
        {
            var key = state.ReadKey(reader.String(), ref reader);
            var value = state.ReadValue(key, ref reader);
            if (previous.AsSpan().SequenceCompareTo(key) >= 0)
            {
                throw new WireFormatException("the rows are not in order");
            }

            loader.Append(key, MapRow.Plain, value);
            state.Reindex(key, before: null, value);
            previous = key;
        }

        return loader.Finish();
    }

    private static StateItem ToItem(RowState state, MapRow row)
    {
        var key = new SortKeyReader(row.Key);
        var owner = key.Text();
        var writer = WireWriter.Begin();
        state.WritePlace(key, writer);
        writer.Raw(row.Value.Span);
        return new StateItem(owner, writer.Finish());
    }

    private sealed class View(RowState form, byte[] header, Outbox outbox, StoredMap rows, StoredMap index) : IStateView
    {
        public void Write(IBufferWriter<byte> output)
        {
            output.Write(header);
            if (form.SendsMessages)
            {
                outbox.Write(output, namesMaps: output.IsHead());
            }

            var writer = new WireWriter();
            if (MapCodec.WriteCount(rows, writer, output))
            {
                WriteRows(writer, output);
            }
            else
            {
                MapCodec.WriteCount(index, writer, output, isDerived: true);
            }

            writer.MoveTo(output);
        }

        private void WriteRows(WireWriter writer, IBufferWriter<byte> output)
        {
            foreach (var row in rows.List([]))
            {
                var key = new SortKeyReader(row.Key);
                writer.String(key.Text());
                form.WritePlace(key, writer);
                writer.Raw(row.Value.Span);
                writer.MoveTo(output, PieceBytes);
            }
        }
    }
}
