using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Csmr.Changes;
using Csmr.Machines;

namespace Csmr.Replication.Changes;

/// <summary>
/// Makes the next events for one client from the pages of a store's groups. The id of each event holds all that is needed to go on, so no
/// server keeps anything for a client.
/// </summary>
/// <remarks>
/// A new client first gets a position in each group. Then it gets the keys of one original group after the other, each from the group that
/// has it, and meanwhile the changes of the keys that it has. W5: where keys have come to a group, the client waits until it has passed the
/// slot in which the other group packed them. So it gets the changes of a key in their order. Two waits never need each other, because keys
/// are packed before they arrive.
/// </remarks>
public sealed class Follower
{
    /// <summary>Stands for an id, for a client that wants the changes from now on and no keys.</summary>
    public const string Now = "now";

    private const int LimitMin = 16;
    private const int ValueBytesMax = ChangeQuery.LimitMax << 10;
    private const int None = -1;
    private const byte IdFormat = 2;

    // Clients may hold such ids from a gateway of the previous release. They get a reset.
    private const byte EarlierIdFormat = 1;

    private readonly JsonBuilder _answer = new JsonBuilder().BeginObject().Member("result").BeginList();
    private readonly WireWriter _id = new(64);
    private readonly HashSet<int> _groupsWithMore = [];
    private readonly StoreGroups _store;
    private readonly ulong _subject;

    // The group that is asked for the missing key.
    private int _holder;

    // The group of which the client has a part of an entry's changes. No other event comes before the rest.
    private int _openGroup = None;

    // Of the present answer.
    private bool _isPlacing, _isAtEnd, _isReset;
    private long _valueBytes;

    private Follower(StoreGroups store, string prefix)
    {
        _store = store;
        Prefix = prefix;
        MissingFrom = prefix;
        Positions = new ChangePosition?[store.Holders.Count];
        var subject = Encoding.UTF8.GetBytes($"{string.Join(' ', store.Holders.Union(store.Shards))}\n{prefix}");
        _subject = BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(subject));
    }

    public string Prefix { get; }

    public bool HasEvents => EventCount > 0;

    /// <summary>Whether the client has no position yet.</summary>
    public bool IsNew => Positions[0] is null;

    /// <summary>Whether the last page has brought no keys because they are on their way. The next question should wait a moment.</summary>
    public bool IsHeldUp { get; private set; }

    private int EventCount { get; set; }

    private ChangePosition?[] Positions { get; }

    /// <summary>The client has all keys of this many original groups, and those of the next one before <see cref="MissingFrom"/>.</summary>
    private int WholeCount { get; set; }

    private string MissingFrom { get; set; }

    private int Limit => Math.Max(LimitMin, ChangeQuery.LimitMax / Positions.Length);

    /// <summary>Whether the client gets all keys after a reset.</summary>
    private bool WantsKeys { get; set; } = true;

    private bool IsSynced => WholeCount == _store.Originals.Count;

    /// <summary>Goes on after the id of a client's last event, or begins anew if that is empty; null if the text is no id.</summary>
    public static Follower? Create(StoreGroups store, string prefix, string? after)
    {
        if (after == Now)
        {
            return new Follower(store, prefix) { WantsKeys = false };
        }

        var follower = new Follower(store, prefix);
        try
        {
            if (string.IsNullOrEmpty(after))
            {
                follower.Reset("start");
            }
            else
            {
                follower.ReadId(new WireReader(Base64Url.DecodeFromChars(after.AsSpan().Trim().Trim('"'))));
            }

            return follower;
        }
        catch (Exception cause) when (cause is FormatException or WireFormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the questions for one answer to the client, each with the position of its group in <see cref="StoreGroups.Holders"/>. Give
    /// each page to <see cref="Take"/> before the next question.
    /// </summary>
    public IEnumerable<(int Group, ChangeQuery Query)> Ask()
    {
        _isReset = false;
        return (IsNew ? Place().Concat(Follow()) : Follow()).TakeWhile(_ => !_isReset);
    }

    /// <summary>Takes the answer of a group.</summary>
    public void Take(int group, ChangePage page)
    {
        _ = page.HasMore ? _groupsWithMore.Add(group) : _groupsWithMore.Remove(group);
        if (page.Reset is { } reason)
        {
            Reset(reason == ChangeKind.Restored ? "restored" : "history-lost");
        }
        else
        {
            TakeChanges(group, page);
        }
    }

    /// <summary>Moves on over positions of a group between which no followed key has changed.</summary>
    public void Skip(int group, ChangePosition from, ChangePosition to)
    {
        if (Positions[group] is { } own && !own.IsBefore(from) && own.IsBefore(to) && own.AgreesWith(from) && own.AgreesWith(to))
        {
            Positions[group] = to;
        }
    }

    /// <summary>Returns the answer to the client: the events, the id to go on with, and whether a group has more.</summary>
    public byte[] Finish()
    {
        _answer.EndList().Member("next").Text(WriteId());
        return (_groupsWithMore.Count > 0 ? _answer.Member("more").Value(Value.Of(true)) : _answer).EndObject().ToUtf8();
    }

    private static void Require(bool isId)
    {
        if (!isId)
        {
            throw new WireFormatException("the text is no id of an event");
        }
    }

    private void TakeChanges(int group, ChangePage page)
    {
        (_isAtEnd, IsHeldUp) = (false, false);
        if (!TakeEntries(group, page))
        {
            return;
        }

        (Positions[group], _isAtEnd) = (page.End, !page.HasMore);
        _openGroup = page.End.Left == 0 ? None : _openGroup;
        if (WantsKeysOf(group))
        {
            TakeKeys(page);
        }
    }

    /// <summary>
    /// Finds the first positions. Keys may move between two questions, from a group that was asked to one that was not. So each group is
    /// then read to its end once more, and the client passes the changes that these keys had before their move.
    /// </summary>
    private IEnumerable<(int Group, ChangeQuery Query)> Place()
    {
        _isPlacing = true;
        for (var group = 0; group < Positions.Length; group++)
        {
            yield return Ask(group);
        }

        var behind = Enumerable.Range(0, Positions.Length > 1 ? Positions.Length : 0).ToHashSet();
        for (var group = 0; behind.Count > 0; group = (group + 1) % Positions.Length)
        {
            yield return Ask(group);
            behind.Remove(_isAtEnd ? group : None);
        }

        _isPlacing = false;
        if (!WantsKeys && !_isReset)
        {
            WholeCount = _store.Originals.Count;
            AddSynced();
        }
    }

    /// <summary>Asks each group once, and again while the client has few, small events and is known to be behind.</summary>
    private IEnumerable<(int Group, ChangeQuery Query)> Follow()
    {
        for (var goesOn = !_isReset; goesOn;)
        {
            var (before, isBehind, first) = (Positions.ToArray(), false, Math.Max(_openGroup, 0));
            for (var turn = 0; turn < Positions.Length && (turn == 0 || _openGroup == None); turn++)
            {
                yield return Ask((first + turn) % Positions.Length);
                isBehind |= !_isAtEnd;
            }

            var hasRoom = EventCount < LimitMin && _valueBytes < ValueBytesMax;
            goesOn = hasRoom && (!IsSynced || (isBehind && !before.SequenceEqual(Positions)));
        }
    }

    private (int Group, ChangeQuery Query) Ask(int group) => (group, new(Positions[group], Prefix, IsSynced ? null : MissingFrom, Limit)
    {
        Moves = new MovesQuery(_store.Holders[group], _store, WholeCount, WantsKeysOf(group)),
    });

    private bool WantsKeysOf(int group) => group == _holder && !IsSynced && !_isPlacing;

    /// <summary>Returns whether the client has got all changes of the page.</summary>
    private bool TakeEntries(int group, ChangePage page)
    {
        var (changes, before) = (page.Changes, EventCount);
        for (var i = 0; i < changes.Count; i++)
        {
            var (position, change) = changes[i];
            var isCut = page.End.Left > 0 && position.Slot == page.End.Slot;
            if (isCut && EventCount > before && _openGroup == None)
            {
                // The next page has more of this entry, and the other groups get their turn before it.
                return false;
            }

            if (MoveMark.Read(change) is not { } move)
            {
                var isLast = !isCut && (i + 1 == changes.Count || changes[i + 1].Position.Slot != position.Slot);
                (Positions[group], _openGroup) = isLast ? (position with { Left = 0 }, None) : (position, group);
                Add(change, isLast && IsSynced);
            }
            else if (_store.IndexOf(move.Other) is var other && other < 0)
            {
                Reset("history-lost");
                return false;
            }
            else if (Positions[other]?.IsBefore(new ChangePosition(move.Slot, 0, 0)) == true)
            {
                Positions[group] = position with { Left = position.Left + 1 };
                return false;
            }
        }

        return true;
    }

    private void TakeKeys(ChangePage page)
    {
        foreach (var key in page.Keys)
        {
            if (key.Kind == MoveMark.Kind)
            {
                var holder = _store.IndexOf(key.Origin!);
                IsHeldUp = (key.Key, holder) == (MissingFrom, _holder);
                (MissingFrom, _holder) = (key.Key, holder);
                return;
            }

            MissingFrom = key.Key + '\0';
            Add(key);
        }

        if (!page.HasMore)
        {
            (MissingFrom, _holder) = (Prefix, ++WholeCount % _store.Originals.Count);
            if (IsSynced)
            {
                AddSynced();
            }
        }
    }

    private void Reset(string reason)
    {
        _holder = 0;
        _openGroup = None;
        _isReset = true;
        Array.Clear(Positions);
        (WholeCount, MissingFrom) = (0, Prefix);
        Begin("reset").Member("reason").Text(reason).EndObject();
    }

    private void Add(in Change change, bool isLast = false)
    {
        Begin(change.Kind == ChangeKind.Put ? "put" : change.Kind == ChangeKind.Delete ? "delete" : "expire").Member("key").Text(change.Key);
        if (change.Kind == ChangeKind.Put)
        {
            _answer.Member("value").Raw(change.Value.Span);
            _valueBytes += change.Value.Length;
        }

        _answer.Member("version").Number(change.Version);
        (isLast ? _answer.Member("isLast").Value(Value.Of(true)) : _answer).EndObject();
    }

    private void AddSynced() => Begin("synced").EndObject();

    private JsonBuilder Begin(string type)
    {
        EventCount++;
        return _answer.BeginObject().Member("id").Text(WriteId()).Member("type").Text(type);
    }

    private string WriteId()
    {
        _id.Clear();
        _id.Byte(IdFormat);
        _id.VarUInt(_subject);
        _id.VarUInt((uint)WholeCount);
        _id.String(MissingFrom[Prefix.Length..]);
        WritePositions(_id);
        return Base64Url.EncodeToString(_id.Written);
    }

    private void ReadId(WireReader id)
    {
        var format = id.Byte();
        Require(format is IdFormat or EarlierIdFormat);
        if (id.VarUInt() != _subject || format != IdFormat)
        {
            // The client follows another prefix now, or the store has other groups.
            Reset("history-lost");
            return;
        }

        (WholeCount, MissingFrom) = ((int)Math.Min(id.Number(), int.MaxValue), Prefix + id.String());
        ReadPositions(ref id);
        Require(id.Remaining == 0);
    }

    private void WritePositions(WireWriter id)
    {
        id.Bool(WantsKeys);
        id.VarUInt((uint)_holder);
        id.VarUInt((uint)(_openGroup - None));
        Array.ForEach(Positions, position => position?.Write(id));
    }

    private void ReadPositions(ref WireReader id)
    {
        var (wantsKeys, holder, open) = (id.Bool(), id.Number(), id.Number() + None);
        Require(WholeCount <= _store.Originals.Count && holder < Positions.Length && open < Positions.Length);
        Require(id.Remaining > 0 || (WholeCount == 0 && MissingFrom == Prefix && open == None));
        (WantsKeys, _holder, _openGroup) = (wantsKeys, (int)holder, (int)open);
        for (var group = id.Remaining > 0 ? 0 : Positions.Length; group < Positions.Length; group++)
        {
            Positions[group] = ChangePosition.Read(ref id);
        }
    }
}
