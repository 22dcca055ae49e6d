using Csmr.Machines.Messages;

namespace Csmr.Machines.RowMachines;

/// <summary>A machine that learns what to roll back while it executes the update.</summary>
public interface IRecordingMachine : IUndoableStateMachine
{
    /// <summary>The most that may be saved for one operation.</summary>
    public const int SavedBytesMax = 4 << 20;

    /// <summary>
    /// Follows each <see cref="IUndoableStateMachine.Save"/>, after the update. It returns the bytes that must be appended to the saved ones.
    /// </summary>
    /// <returns>Null if they are more than the limit, or the update has thrown. The state is then as it was, with its numbers (TB13).</returns>
    byte[]? EndSave(long bytesMax);
}

/// <summary>Writes the image of an update as an earlier release did.</summary>
/// <param name="replaced">The places of the rows that the update has set, and their former values.</param>
public delegate byte[] OlderImageWriter(IEnumerable<(SortKeyReader Place, byte[]? Value)> replaced);

/// <summary>Records the rows that one update replaces, and puts them back.</summary>
/// <remarks>
/// The saved bytes are the mark of the outbox, or else a 0, and the owner. For each row follow whether there was one, its place, and its
/// former value. For an update without a key, the settings follow.
/// </remarks>
/// <param name="writeOlder">Writes the image in the place of these bytes; null for none.</param>
internal sealed class RowUndo(RowState state, string owner, OlderImageWriter? writeOlder = null)
{
    public const byte WithoutOutbox = 0;

    // A saved row begins with 0 or 1.
    private const byte Settings = 2;

    private readonly byte[] _ownerKey = RowState.BeginKey(owner).Finish();
    private readonly long _lastNumber = state.LastNumber;

    // The places of the changed rows, and their values before the first change.
    private readonly OrderedDictionary<byte[], byte[]?> _replaced = new(SameBytes.Comparer);
    private long _bytes;

    /// <summary>Whether the update has ended without an exception, or has not begun.</summary>
    public bool IsWhole { get; set; } = true;

    /// <summary>Writes what is known before the update. The owner is null if the update has no key.</summary>
    public static byte[] Save(RowState state, string? owner)
    {
        var saved = WireWriter.Begin();
        if (state.SendsMessages)
        {
            OutboxCodec.WriteMark(owner ?? "", state.LastNumber, saved);
        }
        else
        {
            saved.Byte(WithoutOutbox);
        }

        saved.String(owner ?? "");
        if (owner is null)
        {
            saved.Byte(Settings);
            state.SaveSettings(saved);
        }

        return saved.Finish();
    }

    public static void PutBack(RowState state, ReadOnlyMemory<byte> saved)
    {
        var reader = new WireReader(state.SendsMessages ? state.Outbox.RollBack(saved) : saved[1..]);
        var owner = reader.String();
        if (reader is { Remaining: > 0 } peek && peek.Byte() == Settings)
        {
            state.PutBackSettings(ref peek);
            return;
        }

        while (reader.Remaining > 0)
        {
            var hasRow = reader.Bool();
            var key = state.ReadKey(owner, ref reader);
            state.Set(key, hasRow ? state.ReadValue(key, ref reader) : null);
        }
    }

    /// <summary>Notes a row that is about to change.</summary>
    /// <exception cref="TooMuchToSaveException">The update must end, before the record fills the memory.</exception>
    public void Record(byte[] key, ReadOnlyMemory<byte>? value)
    {
        Invariant.Require(key.AsSpan().StartsWith(_ownerKey), "TB13");
        var place = key[_ownerKey.Length..];
        if (_replaced.ContainsKey(place))
        {
            return;
        }

        // The image has all these bytes, and more. An older one may have fewer.
        _bytes += 1 + (value?.Length ?? 0);
        if (_bytes > IRecordingMachine.SavedBytesMax && writeOlder is null)
        {
            throw new TooMuchToSaveException();
        }

        _replaced.Add(place, value?.ToArray());
    }

    /// <inheritdoc cref="IRecordingMachine.EndSave"/>
    public byte[]? End(long bytesMax)
    {
        var saved = IsWhole ? (writeOlder ?? WriteRows)(_replaced.Select(static row => (new SortKeyReader(row.Key), row.Value))) : null;
        if (saved?.Length <= bytesMax)
        {
            return saved;
        }

        foreach (var (place, value) in _replaced)
        {
            state.Set([.. _ownerKey, .. place], value);
        }

        state.Outbox.RemoveAfter(owner, _lastNumber);
        state.LastNumber = _lastNumber;
        return null;
    }

    private byte[] WriteRows(IEnumerable<(SortKeyReader Place, byte[]? Value)> replaced)
    {
        var saved = WireWriter.Begin();
        foreach (var (place, value) in replaced)
        {
            saved.Bool(value is not null);
            state.WritePlace(place, saved);
            saved.Raw(value);
        }

        return saved.Finish();
    }
}

/// <summary>Ends an update whose replaced rows fit no image.</summary>
internal sealed class TooMuchToSaveException : Exception;
