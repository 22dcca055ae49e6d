using System.Buffers;
using Csmr.Machines.Maps;

namespace Csmr.Services.RecordLog;

/// <summary>
/// The snapshot of a log: format, start, number of entries, entries in order. Format 2 is used if the log has gaps. They follow after the start: their number, then for each gap its distance
/// from the end of the previous one (or from the start) and its length.
/// </summary>
internal static class RecordLogCodec
{
    /// <summary>The only state variable of a log, because all operations depend on its end.</summary>
    public const string Key = "log";

    private const byte Format = 1;
    private const byte GapFormat = 2;

    // The skipped index follows, and then one of the other formats.
    private const byte SkipFormat = 3;

    // Marks an item that contains the last index of a gap. No JSON text begins with this byte.
    private const byte GapMark = 0;

    public static void Write(RecordLogState state, IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        if (state.Skipped > 0)
        {
            writer.Byte(SkipFormat);
            writer.VarUInt((ulong)state.Skipped);
        }

        writer.Byte(state.Gaps.Count == 0 ? Format : GapFormat);
        writer.VarUInt((ulong)state.Start);
        if (state.Gaps.Count > 0)
        {
            WriteGaps(state, writer);
        }

        var hasRows = MapCodec.WriteCount(state.Entries, writer, output);
        foreach (var entry in hasRows ? state.From(state.Start) : [])
        {
            writer.Bytes(entry.Span);
            SnapshotFormat.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Returns the items of a log: its start, then its entries in order, with the same key.</summary>
    public static IEnumerable<StateItem> Items(RecordLogState state)
    {
        yield return new StateItem(null, StateItems.Counter(Format, state.Start));
        var writer = new WireWriter(16);
        foreach (var (entry, last) in state.All())
        {
            if (entry is null)
            {
                writer.Clear();
                writer.Byte(GapMark);
                writer.VarUInt((ulong)last);
            }

            yield return new StateItem(Key, entry ?? writer.ToArray());
        }
    }

    /// <summary>Reads an item.</summary>
    /// <param name="item">The item.</param>
    /// <param name="state">The log.</param>
    /// <param name="mayHaveGaps">Whether the machine's version supports gaps.</param>
    /// <exception cref="WireFormatException">The item is not valid at this position.</exception>
    public static void Take(StateItem item, ref RecordLogState state, bool mayHaveGaps)
    {
        if (item.Key is null)
        {
            SnapshotFormat.Require(state.End < state.Start, "a log that has entries starts again");
            state = new RecordLogState(StateItems.ReadCounter(Format, item.Body));
            SnapshotFormat.Require(state.Start > 0, "a log starts before its first index");
            return;
        }

        SnapshotFormat.Require(item.Key == Key && state.End < long.MaxValue, "an entry has no place in a log");
        if (mayHaveGaps && item.Body.Span is [GapMark, ..])
        {
            var reader = new WireReader(item.Body[1..]);
            var last = SnapshotFormat.Positive(ref reader);
            reader.End();
            SnapshotFormat.Require(last > state.End && last < long.MaxValue && state.Count > 0, "a gap of a log has no place in it");
            state.GoOnBehind(last);
            return;
        }

        state.Append(item.Body.ToArray());
    }

    /// <summary>Reads a snapshot.</summary>
    /// <param name="reader">Has the bytes from <see cref="Write"/>.</param>
    /// <param name="mayHaveGaps">Whether the machine's version supports gaps.</param>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public static RecordLogState Read(ref WireReader reader, bool mayHaveGaps)
    {
        var skipped = 0L;
        if (mayHaveGaps && reader.Peek() is SkipFormat)
        {
            reader.Byte();
            skipped = SnapshotFormat.Positive(ref reader);
        }

        var hasGaps = mayHaveGaps && reader.Peek() is GapFormat;
        SnapshotFormat.Require(ref reader, hasGaps ? GapFormat : Format);
        var start = SnapshotFormat.Positive(ref reader);
        var gaps = hasGaps ? ReadGaps(ref reader, start) : [];
        var entries = reader.IsHead() ? MapCodec.ReadFromHead(ref reader) : ReadEntries(ref reader, start, new(gaps));
        reader.End();
        var state = RecordLogState.Of(start, gaps, entries);
        SnapshotFormat.Require(skipped == 0 || (skipped > state.End && skipped < long.MaxValue), "a log skips indexes that it has");
        state.Skipped = skipped;
        return state;
    }

    private static StoredMap ReadEntries(ref WireReader reader, long start, Queue<(long First, long Last)> gaps)
    {
        using var loader = new MapLoader(reader.FindTables());
        var count = reader.Count(1);
        SnapshotFormat.Require(start <= long.MaxValue - count, "the log starts beyond every index");
        var end = start - 1;
        for (var i = 0; i < count; i++)
        {
            SnapshotFormat.Require(end < long.MaxValue, "the log ends beyond every index");
            loader.Append(RecordLogState.ToKey(++end), MapRow.Plain, reader.Bytes().Span);
            if (gaps.TryPeek(out var gap) && gap.First == end + 1)
            {
                end = gaps.Dequeue().Last;
            }
        }

        reader.End();
        SnapshotFormat.Require(gaps.Count == 0, "a gap of a log is behind its end");
        return loader.Finish();
    }

    private static void WriteGaps(RecordLogState state, WireWriter writer)
    {
        writer.VarUInt((uint)state.Gaps.Count);
        var next = state.Start;
        foreach (var gap in state.Gaps)
        {
            writer.VarUInt((ulong)(gap.First - next));
            writer.VarUInt((ulong)(gap.Last - gap.First + 1));
            next = gap.Last + 1;
        }
    }

    private static Queue<(long First, long Last)> ReadGaps(ref WireReader reader, long next)
    {
        var gaps = new Queue<(long First, long Last)>();
        for (var left = reader.Count(2); left > 0; left--)
        {
            var (entries, length) = (SnapshotFormat.Positive(ref reader), SnapshotFormat.Positive(ref reader));
            SnapshotFormat.Require(entries < long.MaxValue - next && length < long.MaxValue - next - entries, "a gap of a log is beyond every index");
            gaps.Enqueue((next + entries, next + entries + length - 1));
            next += entries + length;
        }

        SnapshotFormat.Require(gaps.Count > 0, "a log without gaps is written as if it had some");
        return gaps;
    }
}
