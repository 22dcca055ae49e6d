using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Unicode;
using Csmr.Machines;
using Csmr.Machines.Maps;

namespace Csmr.Services.KeyValue;

/// <summary>
/// The snapshot of a store: format, version of the last restore (not in format 1), revision, number of keys, then key, version and value of each key, sorted by key.
/// Format 3 goes on with the number of keys that expire, and key, end and length of each. Only a head has format 4, which
/// names their maps.
/// </summary>
internal static class KvCodec
{
    private const byte Format = 1;
    private const byte RestoredFormat = 2;
    private const byte ExpiringFormat = 3;
    private const byte ExpiringHeadFormat = 4;

    // The item of a key that expires begins with this byte and the expiry. No version is 0.
    private const byte ExpiryMark = 0;

    private const string KeyFlaw = "a key is there twice, or has no value";

    public static void Write(KvState state, IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        var withExpiries = state.Expiries.Rows.AreStored && output.IsHead() ? ExpiringHeadFormat : ExpiringFormat;
        var format = state.Expiries.Rows.Count > 0 ? withExpiries : state.Restored > 0 ? RestoredFormat : Format;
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
            state.Expiries.WriteList(writer, output);
        }
        else if (format == ExpiringHeadFormat)
        {
            state.Expiries.Rows.WriteMaps(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Returns the items of a store: the revision, then version and value of each key in a range.</summary>
    public static IEnumerable<StateItem> Items(KvState state, string from = "", string? to = null)
    {
        yield return new StateItem(null, StateItems.Counter(Format, state.Revision));
        var writer = new WireWriter();
        foreach (var (entry, found) in state.Expiries.Join(state.From(from).TakeWhile(entry => StateItems.IsBefore(entry.Key, to)), from))
        {
            writer.Clear();
            if (found is { } expiry)
            {
                writer.Byte(ExpiryMark);
                expiry.Write(writer);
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

        var (version, expiry, value) = ReadItem(item.Body, machineVersion, state.Revision);
        SnapshotFormat.Require(!state.Entries.TryGet(item.Key, out _), KeyFlaw);
        state.Entries.Set(item.Key, version, value.ToArray());
        state.Expiries.Add(item.Key, expiry);
    }

    /// <summary>Reads the body of a key's item. The value is a slice of it.</summary>
    /// <exception cref="WireFormatException">It is no such body, or its version is above the revision.</exception>
    public static (long Version, KvExpiry? Expiry, ReadOnlyMemory<byte> Value) ReadItem(
        ReadOnlyMemory<byte> body, int machineVersion = Levels.Newest, long revision = long.MaxValue)
    {
        var reader = new WireReader(body);
        KvExpiry? expiry = null;
        if (machineVersion >= Replay.ValuesExpire && body.Span is [ExpiryMark, ..])
        {
            reader.Byte();
            expiry = KvExpiry.Read(ref reader);
        }

        var version = SnapshotFormat.Positive(ref reader);
        SnapshotFormat.Require(version <= revision, "a version is above the revision");
        SnapshotFormat.Require(body.Length > reader.Position, KeyFlaw);
        return (version, expiry, body[reader.Position..]);
    }

    /// <summary>Reads a snapshot.</summary>
    /// <param name="reader">Has the bytes from <see cref="Write(KvState, IBufferWriter{byte})"/>.</param>
    /// <param name="machineVersion">The machine's version, which decides the formats that it knows.</param>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public static KvState Read(ref WireReader reader, int machineVersion)
    {
        var isRestored = machineVersion >= Replay.RestoredKeysAreNew && reader.Peek() is RestoredFormat;
        var namesExpiries = reader.IsHead() && reader.Peek() is ExpiringHeadFormat;
        var expires = namesExpiries || (machineVersion >= Replay.ValuesExpire && reader.Peek() is ExpiringFormat);
        SnapshotFormat.Require(ref reader, expires ? reader.Peek()!.Value : isRestored ? RestoredFormat : Format);
        var restored = expires ? SnapshotFormat.NotNegative(ref reader) : isRestored ? SnapshotFormat.Positive(ref reader) : 0;
        var revision = SnapshotFormat.NotNegative(ref reader);
        SnapshotFormat.Require(restored <= revision, "the version of a restore is above the revision");
        var isHead = reader.IsHead();
        var entries = new KvPages(isHead ? MapCodec.ReadFromHead(ref reader) : ReadEntries(ref reader, revision));
        var state = new KvState(revision, restored) { Entries = entries };
        state.Raise(machineVersion);
        if (namesExpiries)
        {
            state.Expiries.Rows.ReadMaps(ref reader);
        }
        else if (expires)
        {
            state.Expiries.ReadList(ref reader, key => isHead || state.TryGet(key, out _));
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
}
