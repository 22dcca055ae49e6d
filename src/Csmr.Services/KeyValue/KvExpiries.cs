using System.Buffers;
using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

namespace Csmr.Services.KeyValue;

/// <summary>The time to live of a key.</summary>
/// <param name="AtMs">The first millisecond at which the key is missing.</param>
/// <param name="Seconds">The requested length.</param>
internal readonly record struct KvExpiry(long AtMs, long Seconds)
{
    public static KvExpiry Read(ref WireReader reader) => new(SnapshotFormat.Positive(ref reader), SnapshotFormat.Positive(ref reader));

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)AtMs);
        writer.VarUInt((ulong)Seconds);
    }
}

/// <summary>The keys that expire. They are stored apart, so that other keys take no more room.</summary>
/// <remarks>The time of a row is the end, and its value is the length.</remarks>
internal sealed class KvExpiries(TimedRows rows)
{
    public TimedRows Rows => rows;

    public KvExpiry? Find(string key) => rows.Count > 0 && rows.TryGet(TextKeys.Encode(key), out var row) ? ToExpiry(row) : null;

    /// <summary>Adds their expiries to the entries from a key on. Both have one order, so it looks up none.</summary>
    public IEnumerable<(KvEntry Entry, KvExpiry? Expiry)> Join(IEnumerable<KvEntry> entries, string from)
    {
        using var listed = rows.List(TextKeys.Encode(from)).GetEnumerator();
        var hasRow = listed.MoveNext();
        foreach (var entry in entries)
        {
            var expires = hasRow && TextKeys.FromUtf8(entry.Utf8Key.Span).SequenceEqual(listed.Current.Key.Span);
            yield return (entry, expires ? ToExpiry(listed.Current) : null);
            hasRow = expires ? listed.MoveNext() : hasRow;
        }
    }

    /// <summary>Returns the keys whose time is over, the earliest first.</summary>
    public IEnumerable<string> FindOver(long nowMs) => rows.ListDue(nowMs).Select(static one => TextKeys.Decode(one.Key));

    /// <summary>Sets the expiry of a key; null if the key stays.</summary>
    public void Set(string key, KvExpiry? expiry)
    {
        if (expiry is { } given)
        {
            rows.Set(TextKeys.Encode(key), given.AtMs, Pack(given.Seconds));
        }
        else if (rows.Count > 0)
        {
            rows.Remove(TextKeys.Encode(key));
        }
    }

    /// <summary>Does the same for a key that is new in the store. It reads nothing from the disk.</summary>
    public void Add(string key, KvExpiry? expiry)
    {
        if (expiry is { } given)
        {
            rows.Add(TextKeys.Encode(key), given.AtMs, Pack(given.Seconds));
        }
    }

    /// <summary>Writes their number, and the key and the expiry of each.</summary>
    public void WriteList(WireWriter writer, IBufferWriter<byte> output)
    {
        writer.VarUInt((ulong)rows.Count);
        foreach (var row in rows.List([]))
        {
            writer.Bytes(TextKeys.ToUtf8(row.Key).Span);
            ToExpiry(row).Write(writer);
            SnapshotFormat.FlushPiece(writer, output);
        }
    }

    /// <summary>Reads a list, in the place of none.</summary>
    /// <param name="reader">Has the bytes of <see cref="WriteList"/>.</param>
    /// <param name="hasValue">Tells whether the store has a key.</param>
    public void ReadList(ref WireReader reader, Predicate<string> hasValue)
    {
        using var loader = rows.Load(ref reader);
        for (var left = SnapshotFormat.Positive(ref reader); left > 0; left--)
        {
            var key = reader.String();
            SnapshotFormat.Require(hasValue(key), "a key that expires is missing");
            var expiry = KvExpiry.Read(ref reader);
            loader.Append(TextKeys.Encode(key), expiry.AtMs, Pack(expiry.Seconds));
        }

        loader.Finish();
    }

    private static KvExpiry ToExpiry(MapRow row) => new(row.Version, new WireReader(row.Value).Number());

    private static byte[] Pack(long seconds)
    {
        var writer = WireWriter.Begin();
        writer.VarUInt((ulong)seconds);
        return writer.Finish();
    }
}
