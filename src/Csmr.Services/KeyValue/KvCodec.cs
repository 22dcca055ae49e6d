using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Unicode;
using Csmr.Machines;
using Csmr.Machines.Maps;

namespace Csmr.Services.KeyValue;

/// <summary>
/// The snapshot of a store: format, version of the last restore (not in format 1), revision, number of keys, then key, version and value of each key, sorted by key.
/// Format 3 goes on with the number of keys that expire, and key, end and length of each.
/// </summary>
internal static class KvCodec
{
    private const byte Format = 1;
    private const byte RestoredFormat = 2;
    private const byte ExpiringFormat = 3;

    // The item of a key that expires begins with this byte and the expiry. No version is 0.
    private const byte ExpiryMark = 0;

    public static void Write(KvState state, IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        var format = state.Expiries.Count > 0 ? ExpiringFormat : state.Restored > 0 ? RestoredFormat : Format;
        writer.Byte(format);
        if (format != Format)
        {
            writer.VarUInt((ulong)state.Restored);
        }

        writer.VarUInt((ulong)state.Revision);
        var hasRows = MapCodec.WriteCount(state.Entries.Map, writer, output);
        foreach (var entry in hasRows ? state.From("") : [])
        {
            writer.Bytes(entry.Utf8Key.Span);
            writer.VarUInt((ulong)entry.Version);
            writer.Bytes(entry.Value.Span);
            SnapshotFormat.FlushPiece(writer, output);
        }

        if (format == ExpiringFormat)
        {
            writer.VarUInt((ulong)state.Expiries.Count);
            foreach (var (key, expiry) in state.Expiries.All)
            {
                writer.String(key.Text);
                Write(expiry, writer);
                SnapshotFormat.FlushPiece(writer, output);
            }
        }

        writer.MoveTo(output);
    }

    /// <summary>Returns the items of a store: the revision, then version and value of each key in a range.</summary>
    public static IEnumerable<StateItem> Items(KvState state, string from = "", string? to = null)
    {
        yield return new StateItem(null, StateItems.Counter(Format, state.Revision));
        var writer = new WireWriter();
        foreach (var entry in state.From(from).TakeWhile(entry => StateItems.IsBefore(entry.Key, to)))
        {
            writer.Clear();
            if (state.Expiries.Count > 0 && state.Expiries.Find(entry.Key) is { } expiry)
            {
                writer.Byte(ExpiryMark);
                Write(expiry, writer);
            }

            writer.VarUInt((ulong)entry.Version);
            writer.Raw(entry.Value.Span);
            yield return new StateItem(entry.Key, writer.ToArray());
        }
    }

    public static void Take(StateItem item, KvState state, int machineVersion)
    {
        if (item.Key is null)
        {
            state.RaiseRevision(StateItems.ReadCounter(Format, item.Body));
            return;
        }

        var reader = new WireReader(item.Body);
        KvExpiry? expiry = null;
        if (machineVersion >= Replay.ValuesExpire && item.Body.Span is [ExpiryMark, ..])
        {
            reader.Byte();
            expiry = ReadExpiry(ref reader);
        }

        var version = SnapshotFormat.Positive(ref reader);
        SnapshotFormat.Require(version <= state.Revision, "a version is above the revision");
        SnapshotFormat.Require(!state.Entries.TryGet(item.Key, out _) && item.Body.Length > reader.Position, "a key is there twice, or has no value");
        state.Entries.Set(item.Key, version, item.Body[reader.Position..].ToArray());
        state.Expiries.Set(item.Key, expiry);
    }

    /// <summary>Reads a snapshot.</summary>
    /// <param name="reader">Has the bytes from <see cref="Write(KvState, IBufferWriter{byte})"/>.</param>
    /// <param name="machineVersion">The machine's version, which decides the formats that it knows.</param>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public static KvState Read(ref WireReader reader, int machineVersion)
    {
        var isRestored = machineVersion >= Replay.RestoredKeysAreNew && reader.Peek() is RestoredFormat;
        var expires = machineVersion >= Replay.ValuesExpire && reader.Peek() is ExpiringFormat;
        SnapshotFormat.Require(ref reader, expires ? ExpiringFormat : isRestored ? RestoredFormat : Format);
        var restored = expires ? SnapshotFormat.NotNegative(ref reader) : isRestored ? SnapshotFormat.Positive(ref reader) : 0;
        var revision = SnapshotFormat.NotNegative(ref reader);
        SnapshotFormat.Require(restored <= revision, "the version of a restore is above the revision");
        var isHead = reader.IsHead();
        var entries = new KvPages(isHead ? MapCodec.ReadFromHead(ref reader) : ReadEntries(ref reader, revision));
        var state = new KvState(revision, restored) { Entries = entries };
        string? previous = null;
        for (var left = expires ? SnapshotFormat.Positive(ref reader) : 0; left > 0; left--)
        {
            var key = reader.String();
            var isInOrder = previous is null || string.CompareOrdinal(previous, key) < 0;
            SnapshotFormat.Require(isInOrder && (isHead || state.TryGet(key, out _)), "a key that expires is missing, or not in order");
            state.Expiries.Set(key, ReadExpiry(ref reader));
            previous = key;
        }

        reader.End();
        return state;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // it runs once, so the runtime would never optimize it
    private static StoredMap ReadEntries(ref WireReader reader, long revision)
    {
        using var loader = new MapLoader(reader.FindTables());
        var previous = ReadOnlySpan<byte>.Empty;
        for (int i = 0, count = reader.Count(3); i < count; i++)
        {
            var utf8 = reader.Bytes().Span;
            SnapshotFormat.Require(Utf8.IsValid(utf8), "a text is not UTF-8");
            var key = TextKeys.FromUtf8(utf8);
            SnapshotFormat.Require(i == 0 || previous.SequenceCompareTo(key) < 0, "the keys are not in order");
            var version = SnapshotFormat.Positive(ref reader);
            SnapshotFormat.Require(version <= revision, "a version is above the revision");
            loader.Append(key, version, reader.Bytes().Span);
            previous = key;
        }

        return loader.Finish();
    }

    private static void Write(KvExpiry expiry, WireWriter writer)
    {
        writer.VarUInt((ulong)expiry.AtMs);
        writer.VarUInt((ulong)expiry.Seconds);
    }

    private static KvExpiry ReadExpiry(ref WireReader reader) => new(SnapshotFormat.Positive(ref reader), SnapshotFormat.Positive(ref reader));
}
