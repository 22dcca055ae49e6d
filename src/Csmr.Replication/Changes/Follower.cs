using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Csmr.Changes;

namespace Csmr.Replication.Changes;

/// <summary>
/// Makes the next events for one client from the pages of a store's groups. The id of each event holds all that is needed to go on, so no server keeps anything for a client.
/// A new client gets the keys of one group after the other, and meanwhile the changes of the keys that it has.
/// </summary>
public sealed class Follower
{
    private const int LimitMin = 16;
    private const byte IdFormat = 1;

    private readonly JsonBuilder _answer = new JsonBuilder().BeginObject().Member("result").BeginList();
    private readonly WireWriter _id = new(64);
    private readonly ChangePosition?[] _positions;
    private readonly ulong _subject;

    // The client has all keys of this many groups, and those of the next group that are before the missing one.
    private int _wholeGroups;
    private string _missingFrom;

    private Follower(IReadOnlyList<GroupId> groups, string prefix)
    {
        (Prefix, _missingFrom, _positions) = (prefix, prefix, new ChangePosition?[groups.Count]);
        _subject = BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{string.Join(' ', groups)}\n{prefix}")));
    }

    public string Prefix { get; }

    public bool HasEvents { get; private set; }

    /// <summary>Goes on after the id of a client's last event, or begins anew if that is empty; null if the text is no id.</summary>
    public static Follower? Create(IReadOnlyList<GroupId> groups, string prefix, string? after)
    {
        var follower = new Follower(groups, prefix);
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

    /// <summary>Returns the question for a group; null if there is no such group, or it is not its turn yet.</summary>
    public ChangeQuery? Ask(int group) => group >= _positions.Length || group > _wholeGroups ? null
        : new ChangeQuery(_positions[group], Prefix, group == _wholeGroups ? _missingFrom : null, Math.Max(LimitMin, ChangeQuery.LimitMax / _positions.Length));

    /// <summary>Moves on over positions of a group between which no followed key has changed.</summary>
    public void Skip(int group, ChangePosition from, ChangePosition to)
    {
        if (_positions[group] is { } own && !own.IsBefore(from) && own.IsBefore(to) && own.AgreesWith(from) && own.AgreesWith(to))
        {
            _positions[group] = to;
        }
    }

    /// <summary>Takes the answer of a group.</summary>
    public void Take(int group, ChangePage page)
    {
        if (page.Reset is { } reason)
        {
            Reset(reason == ChangeKind.Restored ? "restored" : "history-lost");
            return;
        }

        foreach (var (position, change) in page.Changes)
        {
            _positions[group] = position;
            Add(change);
        }

        _positions[group] = page.End;
        foreach (var key in page.Keys)
        {
            _missingFrom = key.Key + '\0';
            Add(key);
        }

        if (group == _wholeGroups && !page.HasMore)
        {
            _missingFrom = Prefix;
            if (++_wholeGroups == _positions.Length)
            {
                Begin("synced").EndObject();
            }
        }
    }

    /// <summary>Returns the answer to the client: the events, and the id to go on with.</summary>
    public byte[] Finish() => _answer.EndList().Member("next").Text(WriteId()).EndObject().ToUtf8();

    private void Reset(string reason)
    {
        Array.Clear(_positions);
        (_wholeGroups, _missingFrom) = (0, Prefix);
        Begin("reset").Member("reason").Text(reason).EndObject();
    }

    private void Add(in Change change)
    {
        Begin(change.Kind == ChangeKind.Put ? "put" : change.Kind == ChangeKind.Delete ? "delete" : "expire").Member("key").Text(change.Key);
        if (change.Kind == ChangeKind.Put)
        {
            _answer.Member("value").Raw(change.Value.Span);
        }

        _answer.Member("version").Number(change.Version).EndObject();
    }

    private JsonBuilder Begin(string type)
    {
        HasEvents = true;
        return _answer.BeginObject().Member("id").Text(WriteId()).Member("type").Text(type);
    }

    private string WriteId()
    {
        _id.Clear();
        _id.Byte(IdFormat);
        _id.VarUInt(_subject);
        _id.VarUInt((uint)_wholeGroups);
        _id.String(_missingFrom[Prefix.Length..]);
        foreach (var position in _positions)
        {
            position?.Write(_id);
        }

        return Base64Url.EncodeToString(_id.Written);
    }

    private void ReadId(WireReader id)
    {
        Require(id.Byte() == IdFormat);
        if (id.VarUInt() != _subject)
        {
            // The client follows another prefix now, or the store has other groups.
            Reset("history-lost");
            return;
        }

        var (wholeGroups, missing, count) = (id.Number(), id.String(), 0);
        while (id.Remaining > 0 && count < _positions.Length)
        {
            _positions[count++] = ChangePosition.Read(ref id);
        }

        Require(id.Remaining == 0 && (count - 1 == wholeGroups || (count == wholeGroups && missing.Length == 0)));
        (_wholeGroups, _missingFrom) = ((int)wholeGroups, Prefix + missing);
    }

    private static void Require(bool isId)
    {
        if (!isId)
        {
            throw new WireFormatException("the text is no id of an event");
        }
    }
}
