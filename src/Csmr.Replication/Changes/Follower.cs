using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Csmr.Changes;

namespace Csmr.Replication.Changes;

/// <summary>
/// Makes the next events for one client from the pages of a store's groups. The id of each event holds all that is needed to go on, so no
/// server keeps anything for a client.
/// </summary>
public abstract class Follower
{
    /// <summary>Stands for an id, for a client that wants the changes from now on and no keys.</summary>
    public const string Now = "now";

    private protected const int LimitMin = 16;

    private readonly JsonBuilder _answer = new JsonBuilder().BeginObject().Member("result").BeginList();
    private readonly WireWriter _id = new(64);
    private readonly HashSet<int> _groupsWithMore = [];
    private readonly byte _idFormat;
    private readonly ulong _subject;

    private protected Follower(byte idFormat, IReadOnlyList<GroupId> groups, string prefix)
    {
        (_idFormat, Prefix, MissingFrom, Positions) = (idFormat, prefix, prefix, new ChangePosition?[groups.Count]);
        _subject = BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{string.Join(' ', groups)}\n{prefix}")));
    }

    public string Prefix { get; }

    public bool HasEvents => EventCount > 0;

    /// <summary>Whether the client has no position yet.</summary>
    public bool IsNew => Positions[0] is null;

    /// <summary>Whether the last page has brought no keys because they are on their way. The next question should wait a moment.</summary>
    public bool IsHeldUp { get; private protected set; }

    private protected int EventCount { get; private set; }

    private protected ChangePosition?[] Positions { get; }

    /// <summary>The client has all keys of this many original groups, and those of the next one before <see cref="MissingFrom"/>.</summary>
    private protected int WholeCount { get; set; }

    private protected string MissingFrom { get; set; }

    private protected int Limit => Math.Max(LimitMin, ChangeQuery.LimitMax / Positions.Length);

    /// <summary>Goes on after the id of a client's last event, or begins anew if that is empty; null if the text is no id.</summary>
    /// <param name="followsMoves">Whether the groups know <see cref="MovesQuery"/>.</param>
    public static Follower? Create(StoreGroups store, bool followsMoves, string prefix, string? after)
    {
        if (followsMoves && after == Now)
        {
            return new StoreFollower(store, prefix) { WantsKeys = false };
        }

        Follower follower = followsMoves ? new StoreFollower(store, prefix) : new GroupFollower(store.Originals, prefix);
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
    public abstract IEnumerable<(int Group, ChangeQuery Query)> Ask();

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

    private protected static void Require(bool isId)
    {
        if (!isId)
        {
            throw new WireFormatException("the text is no id of an event");
        }
    }

    private protected abstract void TakeChanges(int group, ChangePage page);

    /// <summary>Writes the end of an id.</summary>
    private protected abstract void WritePositions(WireWriter id);

    private protected abstract void ReadPositions(ref WireReader id);

    private protected virtual void Reset(string reason)
    {
        Array.Clear(Positions);
        (WholeCount, MissingFrom) = (0, Prefix);
        Begin("reset").Member("reason").Text(reason).EndObject();
    }

    private protected void Add(in Change change, bool isLast = false)
    {
        Begin(change.Kind == ChangeKind.Put ? "put" : change.Kind == ChangeKind.Delete ? "delete" : "expire").Member("key").Text(change.Key);
        if (change.Kind == ChangeKind.Put)
        {
            _answer.Member("value").Raw(change.Value.Span);
        }

        _answer.Member("version").Number(change.Version);
        (isLast ? _answer.Member("isLast").Value(Value.Of(true)) : _answer).EndObject();
    }

    private protected void AddSynced() => Begin("synced").EndObject();

    private JsonBuilder Begin(string type)
    {
        EventCount++;
        return _answer.BeginObject().Member("id").Text(WriteId()).Member("type").Text(type);
    }

    private string WriteId()
    {
        _id.Clear();
        _id.Byte(_idFormat);
        _id.VarUInt(_subject);
        _id.VarUInt((uint)WholeCount);
        _id.String(MissingFrom[Prefix.Length..]);
        WritePositions(_id);
        return Base64Url.EncodeToString(_id.Written);
    }

    private void ReadId(WireReader id)
    {
        var format = id.Byte();
        Require(format is GroupFollower.IdFormat or StoreFollower.IdFormat);
        if (id.VarUInt() != _subject || format != _idFormat)
        {
            // The client follows another prefix now, or the store has other groups, or the manifest has another version.
            Reset("history-lost");
            return;
        }

        (WholeCount, MissingFrom) = ((int)Math.Min(id.Number(), int.MaxValue), Prefix + id.String());
        ReadPositions(ref id);
        Require(id.Remaining == 0);
    }
}
