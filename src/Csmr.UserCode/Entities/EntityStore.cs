using System.Buffers;
using Csmr.Changes;
using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Machines.Messages;
using Csmr.Machines.RowMachines;
using Csmr.Services;
using Csmr.Services.KeyValue;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>
/// The stored entities of a machine: their JSON in a <c>kv</c>, their notes, and their later calls. Nothing here depends on a build.
/// </summary>
/// <remarks>
/// A snapshot is the format, the later calls, and the snapshot of the <c>kv</c>. Format 2 has <see cref="IsStrict"/> and the notes behind
/// its number. An item is the later calls of a key and its item of the <c>kv</c>. In front of them may stand a mark and the key's notes.
/// The item without a key has that mark if the store is strict. A store is written in the oldest form that can say it.
/// If there are messages, format 3 and the outbox stand in front of the snapshot. From <see cref="Levels.StoresWork"/> on, a head begins
/// with format 4 and names the maps of the outbox and of the later calls. Before, it lists both, as the previous release expects.
/// </remarks>
internal sealed class EntityStore
{
    private const byte Format = 1;
    private const byte FormatWithNotes = 2;
    private const byte FormatWithOutbox = 3;
    private const byte FormatWithMapsOfWork = 4;

    // No entity has so many later calls.
    private const ulong NotesMark = 10_000;

    private StoredMap _notes = new();

    public EntityStore()
        : this(new KvMachine(EntityOutcomes.BytesMax), new LaterCalls(new TimedRows()))
    {
        States.Raise(Replay.NamesBuilds);
        StoresWork = false;
    }

    private EntityStore(KvMachine states, LaterCalls laterCalls) => (States, LaterCalls) = (states, laterCalls);

    public KvMachine States { get; }

    public LaterCalls LaterCalls { get; }

    /// <summary>The messages. They outlive their sender, so the methods for an entity's item leave them alone.</summary>
    public Outbox Outbox { get; private init; } = new();

    /// <summary>Whether the later calls and the messages go to disk with the entities.</summary>
    public bool StoresWork
    {
        get => Outbox.IsStored;
        set => Outbox.IsStored = LaterCalls.Rows.AreStored = value;
    }

    /// <summary>The memory of the later calls and messages that cannot go to disk.</summary>
    public long DataBytes => StoresWork ? 0 : LaterCalls.Rows.HeldBytes + Outbox.HeldBytes;

    /// <summary>Whether its first call came at <see cref="Replay.ExactValues"/> or later. Then no call may lose a value.</summary>
    public bool IsStrict { get; set; }

    /// <summary>Whether it is strict, or becomes so with its first call.</summary>
    public bool RefusesLosses => IsStrict || States.Revision == 0;

    /// <inheritdoc cref="IStoredStateMachine.ChangedBytes"/>
    public long ChangedBytes => States.ChangedBytes + _notes.ChangedBytes + LaterCalls.Rows.ChangedBytes + Outbox.ChangedBytes;

    /// <inheritdoc cref="IStoredStateMachine.RowBytes"/>
    public long RowBytes => States.RowBytes + _notes.Bytes + LaterCalls.Rows.RowBytes + Outbox.RowBytes;

    /// <inheritdoc cref="IMethodRunner.WrittenBytes"/>
    public long WrittenBytes { get; private set; }

    /// <summary>Reads a snapshot or a head.</summary>
    /// <param name="reader">Has the bytes of <see cref="Write"/>.</param>
    /// <param name="storesWork">See <see cref="StoresWork"/>.</param>
    public static EntityStore Read(ref WireReader reader, bool storesWork)
    {
        var namesMaps = reader.IsHead() && reader.Peek() is FormatWithMapsOfWork;
        var store = new EntityStore { StoresWork = storesWork || namesMaps };
        if (namesMaps || reader.Peek() is FormatWithOutbox)
        {
            reader.Byte();
            store.Outbox.Read(ref reader, namesMaps);
        }

        var hasNotes = reader.Peek() is FormatWithNotes;
        SnapshotFormat.Require(ref reader, hasNotes ? FormatWithNotes : Format);
        store.IsStrict = hasNotes && reader.Bool();
        store._notes = !hasNotes ? new StoredMap() : reader.IsHead() ? MapCodec.ReadFromHead(ref reader) : ReadNotes(ref reader);
        store.LaterCalls.ReadAll(ref reader, namesMaps);
        store.States.Restore(ref reader);
        return store;
    }

    /// <summary>Reads the entity in the body of a key's item, without a copy.</summary>
    public static EntityBytes ReadItem(ReadOnlyMemory<byte> body)
    {
        var (notes, _, ofStates) = Split(body, knowsNotes: true);
        return new EntityBytes(KvCodec.ReadItem(ofStates).Value, notes.GetValueOrDefault());
    }

    /// <summary>Whether a call at a level fails if it would lose a value.</summary>
    public bool RefusesLossesAt(int level) => level >= Levels.RefusesAllLosses || RefusesLosses;

    /// <summary>Copies the store in constant time.</summary>
    public EntityStore Copy() =>
        new((KvMachine)States.Copy(), LaterCalls.Copy()) { IsStrict = IsStrict, _notes = _notes.Copy(), Outbox = Outbox.Copy() };

    /// <inheritdoc cref="StoredMap.Freeze"/>
    public void Freeze()
    {
        States.Map.Freeze();
        _notes.Freeze();
        LaterCalls.Rows.Freeze();
        Outbox.Freeze();
    }

    /// <inheritdoc cref="IStoredStateMachine.ListColdRows"/>
    public void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into)
    {
        var encoded = TextKeys.Encode(key);
        States.Map.AddIfCold(encoded, into);
        _notes.AddIfCold(encoded, into);
        LaterCalls.Rows.AddIfCold(encoded, into);
    }

    /// <summary>Returns a stored entity; null if there is none.</summary>
    public EntityBytes? Find(string key) =>
        States.TryGet(key, nowMs: 0, out var stored) ? new EntityBytes(stored.Value, FindNotes(key)) : null;

    /// <summary>FS1: whether a change would add bytes to the store.</summary>
    public bool WouldGrow(string key, EntityChange change)
    {
        var stored = Find(key);
        var kept = change.IsDeleted ? null : change.State ?? stored;
        var before = EntityOutcomes.CountBytes(stored ?? default, LaterCalls.Find(key));
        var after = EntityOutcomes.CountBytes(kept ?? default, change.LaterCalls) + change.Messages.Sum(static message => message.Bytes);
        return after > before;
    }

    /// <summary>
    /// Stores a change, also without room. New later calls, the state and the messages take the next numbers, in this order.
    /// </summary>
    public void Store(string key, EntityChange change, long nowMs)
    {
        var laterCalls = change.LaterCalls.Length == 0
            ? change.LaterCalls
            : Array.ConvertAll(change.LaterCalls, later => later.Id == 0 ? later with { Id = ++States.Revision } : later);
        if (change.IsDeleted)
        {
            States.Remove(key, ChangeKind.Delete, out _);
            SetNotes(key, default);
        }
        else if (change.State is var (json, notes))
        {
            States.Write(key, json.ToArray(), expiry: null, nowMs: 0);
            SetNotes(key, notes);
            WrittenBytes += json.Length + notes.Length;
        }

        if (!laterCalls.SequenceEqual(LaterCalls.Find(key)))
        {
            WrittenBytes += laterCalls.Sum(static call => call.Bytes);
            LaterCalls.Set(key, laterCalls);
        }

        for (var i = 0; i < change.Messages.Count; i++)
        {
            Outbox.Add(new StoredMessage(key, ++States.Revision, nowMs, change.Messages[i]));
            WrittenBytes += change.Messages[i].Bytes;
        }
    }

    /// <summary>Deletes an entity as its own method would. Returns whether there was one.</summary>
    public bool Delete(string key, long nowMs)
    {
        var exists = Find(key) is not null;
        Store(key, new EntityChange(State: null, IsDeleted: exists, LaterCalls: [], Messages: []), nowMs);
        return exists;
    }

    /// <summary>Keeps a later call that its method has refused as a dead message. Returns false if the outbox has no room for it.</summary>
    public bool TryKeepRefused(string key, LaterCall refused, Outcome refusal, in ApplyContext context)
    {
        var message = refused.ToMessage(key);
        if (message.Bytes > Outbox.FindRoom(key, context.Level).Bytes)
        {
            return false;
        }

        var failure = MessageFailure.Of(refusal, isTemporary: false) with { IsFinal = true };
        Outbox.Add(new StoredMessage(key, ++States.Revision, context.TimeMs, message).After(failure, context.TimeMs));
        return true;
    }

    /// <summary>Goes on behind the store that a restore has replaced.</summary>
    public void Succeed(EntityStore former)
    {
        IsStrict |= former.IsStrict && States.Revision == 0;
        States.Succeed(former.States);
    }

    public void Write(IBufferWriter<byte> output)
    {
        var namesMaps = StoresWork && output.IsHead();
        if (namesMaps || Outbox.Count > 0)
        {
            output.Write([namesMaps ? FormatWithMapsOfWork : FormatWithOutbox]);
            Outbox.Write(output, namesMaps);
        }

        if (IsStrict || _notes.Count > 0)
        {
            WriteNotes(output);
        }
        else
        {
            output.Write([Format]);
        }

        LaterCalls.WriteAll(output, namesMaps);
        States.Snapshot(output);
    }

    public IEnumerable<StateItem> ListItems(string from, string? to)
    {
        var writer = new WireWriter();
        foreach (var item in States.ItemsIn(from, to))
        {
            writer.Clear();
            var notes = item.Key is null ? null : FindNotes(item.Key);
            if (item.Key is null ? IsStrict : notes is not null)
            {
                writer.VarUInt(NotesMark);
                writer.Bytes(notes);
            }

            LaterCalls.Write(item.Key is null ? [] : LaterCalls.Find(item.Key), writer);
            writer.Raw(item.Body.Span);
            yield return item with { Body = writer.ToArray() };
        }
    }

    public void Take(StateItem item, bool knowsNotes = true)
    {
        var (notes, calls, ofStates) = Split(item.Body, knowsNotes);
        States.Take(item with { Body = ofStates });
        if (item.Key is null)
        {
            IsStrict |= notes is not null;
            return;
        }

        LaterCalls.Set(item.Key, calls);
        SetNotes(item.Key, notes.GetValueOrDefault());
    }

    public void Forget(string key)
    {
        States.Forget(key);
        LaterCalls.Set(key, []);
        SetNotes(key, default);
    }

    /// <summary>Reads the body of an item. The notes are null if it lacks their mark.</summary>
    private static (ReadOnlyMemory<byte>? Notes, LaterCall[] Calls, ReadOnlyMemory<byte> OfStates) Split(
        ReadOnlyMemory<byte> body, bool knowsNotes)
    {
        var reader = new WireReader(body);
        var ahead = reader;
        ReadOnlyMemory<byte>? notes = null;
        if (knowsNotes && ahead.VarUInt() == NotesMark)
        {
            notes = ahead.Bytes();
            reader = ahead;
        }

        var calls = LaterCalls.Read(ref reader);
        return (notes, calls, body[reader.Position..]);
    }

    private static StoredMap ReadNotes(ref WireReader reader)
    {
        using var loader = new MapLoader(reader.FindTables());
        byte[]? previous = null;
        for (var left = reader.Count(2); left > 0; left--)
        {
            var key = TextKeys.Encode(reader.String());
            SnapshotFormat.Require(previous is null || previous.SequenceCompareTo(key) < 0, "the keys of notes are not in order");
            loader.Append(key, MapRow.Plain, reader.Bytes().Span);
            previous = key;
        }

        return loader.Finish();
    }

    private void SetNotes(string key, ReadOnlyMemory<byte> notes)
    {
        if (!notes.IsEmpty)
        {
            _notes.Set(TextKeys.Encode(key), MapRow.Plain, notes.ToArray());
        }
        else if (_notes.Count > 0)
        {
            _notes.Remove(TextKeys.Encode(key));
        }
    }

    private byte[]? FindNotes(string key) =>
        _notes.Count > 0 && _notes.TryGet(TextKeys.Encode(key), out var notes) ? notes.Value.ToArray() : null;

    private void WriteNotes(IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        writer.Byte(FormatWithNotes);
        writer.Bool(IsStrict);
        var hasRows = MapCodec.WriteCount(_notes, writer, output);
        foreach (var notes in hasRows ? _notes.List([]) : [])
        {
            writer.Bytes(TextKeys.ToUtf8(notes.Key).Span);
            writer.Bytes(notes.Value.Span);
            SnapshotFormat.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
    }
}
