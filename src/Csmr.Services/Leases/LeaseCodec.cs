using System.Buffers;

namespace Csmr.Services.Leases;

/// <summary>
/// The snapshot of leased keys: format, time of the last operation (not in format 1, which has none), last token, number of keys, then for each key, in sorted order: key, content, token, end of
/// lease and, in format 3, its length in seconds (0 if there is none). Expired leases are omitted, because replicas may have removed different ones of them already.
/// </summary>
/// <typeparam name="TContent">The content of a key in addition to its lease.</typeparam>
/// <param name="write">Writes the content.</param>
/// <param name="read">Reads the content.</param>
/// <param name="measure">Estimates the memory of the content.</param>
internal sealed class LeaseCodec<TContent>(
    Action<WireWriter, TContent> write, LeaseCodec<TContent>.Reader read, Func<TContent, int> measure)
{
    private const byte TimelessFormat = 1;
    private const byte TimedFormat = 2;
    private const byte Format = 3;

    /// <summary>Reads the content of a key.</summary>
    public delegate TContent Reader(ref WireReader reader);

    public void Write(LeaseState<TContent> state, IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        var format = state.KeepsSeconds ? Format : state.NowMs == 0 ? TimelessFormat : TimedFormat;
        writer.Byte(format);
        if (format != TimelessFormat)
        {
            writer.VarUInt((ulong)state.NowMs);
        }

        writer.VarUInt((ulong)state.LastToken);
        writer.VarUInt((ulong)state.Held.Count());
        foreach (var (key, held) in state.Held)
        {
            writer.String(key.Text);
            WriteHeld(writer, held, state.KeepsSeconds);
            SnapshotFormat.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Returns the items: the last token, then content, token and end of lease of each leased key in a range.</summary>
    public IEnumerable<StateItem> Items(LeaseState<TContent> state, string from = "", string? to = null)
    {
        yield return new StateItem(null, StateItems.Counter(TimelessFormat, state.LastToken));
        var writer = new WireWriter();
        foreach (var (key, held) in state.HeldFrom(from).TakeWhile(pair => StateItems.IsBefore(pair.Key.Text, to)))
        {
            writer.Clear();
            WriteHeld(writer, held, state.KeepsSeconds);
            yield return new StateItem(key.Text, writer.ToArray());
        }
    }

    public void Take(StateItem item, LeaseState<TContent> state)
    {
        if (item.Key is null)
        {
            state.RaiseToken(StateItems.ReadCounter(TimelessFormat, item.Body));
            return;
        }

        var reader = new WireReader(item.Body);
        SnapshotFormat.Require(state.Find(item.Key) is null, "a key is there twice");
        state.Set(item.Key, ReadHeld(ref reader, state.LastToken, state.KeepsSeconds));
        reader.End();
    }

    /// <summary>Reads a snapshot.</summary>
    /// <param name="reader">Has the bytes from <see cref="Write"/>.</param>
    /// <param name="keepsSeconds">Whether the machine's version stores the length of leases. It then also reads the older formats.</param>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public LeaseState<TContent> Read(ref WireReader reader, bool keepsSeconds)
    {
        var format = reader.Byte();
        SnapshotFormat.Require(
            format is TimelessFormat or TimedFormat || (format == Format && keepsSeconds),
            $"format {format} of a snapshot is unknown; this program reads formats {TimelessFormat} and {(keepsSeconds ? Format : TimedFormat)}");
        var nowMs = format == TimelessFormat ? 0 : format == TimedFormat ? SnapshotFormat.Positive(ref reader) : SnapshotFormat.NotNegative(ref reader);
        var state = new LeaseState<TContent>(measure, SnapshotFormat.NotNegative(ref reader), keepsSeconds);
        state.Advance(nowMs);
        string? previous = null;
        for (var left = reader.Count(4); left > 0; left--)
        {
            var key = reader.String();
            SnapshotFormat.Require(previous is null || string.CompareOrdinal(previous, key) < 0, "the keys are not in order");
            var held = ReadHeld(ref reader, state.LastToken, format == Format);
            SnapshotFormat.Require(!held.IsOver(nowMs), "a lease that is over is no state");
            state.Set(key, held);
            previous = key;
        }

        reader.End();
        return state;
    }

    /// <summary>Writes one lease.</summary>
    public void WriteHeld(WireWriter writer, Leased<TContent> held, bool withSeconds)
    {
        write(writer, held.Content);
        writer.VarUInt((ulong)held.Token);
        writer.Value(held.ExpiresAtMs is { } expiresAtMs ? Value.Of(expiresAtMs) : Value.Null);
        if (withSeconds)
        {
            writer.VarUInt((ulong)(held.Seconds ?? 0));
        }
    }

    /// <summary>Reads one lease.</summary>
    public Leased<TContent> ReadHeld(ref WireReader reader, long lastToken, bool withSeconds)
    {
        var content = read(ref reader);
        var token = SnapshotFormat.Positive(ref reader);
        SnapshotFormat.Require(token <= lastToken, "a token is above the last one");
        var expiresAtMs = reader.Value();
        SnapshotFormat.Require(expiresAtMs.Kind is ValueKind.Null or ValueKind.Long, "the end of a lease is no integer");
        SnapshotFormat.Require(expiresAtMs.IsNull || expiresAtMs.AsLong() > 0, "a lease is over before all time");
        var seconds = withSeconds ? SnapshotFormat.NotNegative(ref reader) : 0;
        SnapshotFormat.Require(seconds == 0 || !expiresAtMs.IsNull, "a lease has a length and no end");
        return new Leased<TContent>(content, token, expiresAtMs.IsNull ? null : expiresAtMs.AsLong()) { Seconds = seconds > 0 ? seconds : null };
    }
}
