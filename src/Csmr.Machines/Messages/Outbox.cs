using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

namespace Csmr.Machines.Messages;

/// <summary>The waiting and the dead messages of a machine. Each belongs to its sender's key, even if that key has no state.</summary>
/// <remarks>A row is a message, under its sender and number. <see cref="OutboxKeys"/> has the lists of the index.</remarks>
public sealed partial class Outbox
{
    /// <summary>The code of the refusal of a call whose messages have no room (MS5).</summary>
    public const string Full = "outbox-full";

    /// <summary>The most bytes of the messages of one call.</summary>
    public const int CallBytesMax = 1 << 20;

    // A move takes 4 MiB of one key, with its state.
    private const long KeyBytesMax = 2 << 20;
    private const long BytesMax = 128 << 20;

    // Two keys that answer each other have messages of nearly the same age. Without this, each would pass one message at a time.
    private const long OlderByMs = 1000;

    private StoredMap _rows = new();
    private RowIndex _index = new(new StoredMap());
    private long _bytes;
    private OutboxShares? _shares;

    public static Outcome NoRoom { get; } = Outcome.Refused(
        Full, "The sender's outbox is full. Nothing was changed. Try again later. 'csmr messages list' shows why messages wait.");

    public long Count => _rows.Count;

    public long WaitingCount { get; private set; }

    /// <summary>The earliest time at which a message is due; <see cref="long.MaxValue"/> if none waits.</summary>
    public long DueAtMs => WaitingCount == 0 ? long.MaxValue : _index.FindFirst(OutboxKeys.Turns).Number;

    /// <summary>The first waiting message of each ordering key, in the order in which they are due.</summary>
    public IEnumerable<StoredMessage> Firsts => ListTurns().Select(turn => Get(turn.OrderingKey.Sender, turn.Number));

    /// <summary>A user's machine may refuse with the same code. That stays an ordinary refusal.</summary>
    public static bool IsNoRoom(Outcome outcome) => outcome.Code == Full && outcome.Message == NoRoom.Message;

    /// <summary>Finds the room for the next call of a key, at a level of its group.</summary>
    public OutboxRoom FindRoom(string sender, int level)
    {
        var bytes = Math.Max(0, Math.Min(KeyBytesMax - CountBytes(sender), BytesMax - _bytes));
        return level < Replay.SharesOutboxes || bytes >= CallBytesMax
            ? new OutboxRoom(bytes, Full: null)
            : new OutboxRoom(bytes, [.. ListFull(sender).Select(static share => share.To)]);
    }

    /// <summary>
    /// MS7: whether the messages of a receiving method must wait for room. They wait only behind a message that is older than the
    /// received one. So no circle of outboxes waits for itself, as with the rule "wait-die" for locks.
    /// </summary>
    /// <param name="sender">The key that has received a message, and sends now.</param>
    /// <param name="messages">Its messages, which have no room.</param>
    /// <param name="receivedSentAtMs">The time at which the received message was sent.</param>
    public bool MustWait(string sender, IReadOnlyList<Message> messages, long receivedSentAtMs) => ListFull(sender)
        .Where(share => messages.Any(message => share.To.Covers(message.To)))
        .Any(share => HasOlder(share, receivedSentAtMs - OlderByMs));

    /// <summary>Copies it in constant time.</summary>
    public Outbox Copy() =>
        new() { _rows = _rows.Copy(), _index = _index.Copy(), _bytes = _bytes, WaitingCount = WaitingCount, _shares = _shares?.Copy() };

    public StoredMessage? Find(string sender, long number) =>
        _rows.TryGet(OutboxKeys.Row(sender, number), out var row) ? Unpack(sender, row) : null;

    /// <summary>Lists the messages behind a place, by sender and number.</summary>
    public IEnumerable<StoredMessage> ListAfter(string sender, long number) =>
        _rows.List(OutboxKeys.Row(sender, number + 1)).Select(static row => Unpack(new SortKeyReader(row.Key).Text(), row));

    /// <summary>Lists the messages of one sender that have higher numbers than a given one.</summary>
    public IEnumerable<StoredMessage> ListOf(string sender, long after = 0) => CountBytes(sender) == 0 ? []
        : _rows.List(OutboxKeys.Row(sender, after + 1), OutboxKeys.Row(sender, long.MaxValue)).Select(row => Unpack(sender, row));

    /// <summary>Lists the messages behind a place that are dead, or wait for a retry.</summary>
    public IEnumerable<StoredMessage> ListFailedAfter(string sender, long number) => _index
        .List(OutboxKeys.AllFailed, OutboxKeys.Failed(sender, number + 1))
        .Select(entry => Get(entry.Others.Text(), entry.Others.Number()));

    /// <summary>Lists the messages behind a place that are the first waiting one of their ordering key.</summary>
    public IEnumerable<StoredMessage> ListFirstsAfter(string sender, long number) => _index
        .List(OutboxKeys.AllFirsts, OutboxKeys.FirstOfSender(sender, number + 1))
        .Select(entry => Get(entry.Others.Text(), entry.Others.Number()));

    /// <summary>Lists the ordering keys that have waiting messages, in the order in which they are due. It reads no message.</summary>
    public IEnumerable<OutboxTurn> ListTurns() => _index.ListLine(OutboxKeys.Turns).Select(OutboxKeys.ReadTurn);

    /// <summary>Whether a message of the same ordering key has died that was sent shortly before this one.</summary>
    public bool FollowsDead(StoredMessage message) => ListFailedAfter(message.Sender, 0)
        .TakeWhile(one => one.Sender == message.Sender && one.Number < message.Number)
        .Any(one => one.IsDead && one.OrderingKey == message.OrderingKey && !one.IsPastRetries(message.SentAtMs));

    /// <summary>Lists the messages of an ordering key that can be delivered now, in their order.</summary>
    public IEnumerable<StoredMessage> ListDue(OrderingKey orderingKey, long nowMs) =>
        FindFirstNumber(orderingKey) is > 0 and var first ? ListWaiting(orderingKey, first).TakeWhile(one => one.DueAtMs <= nowMs) : [];

    /// <summary>Adds a message whose number its sender does not have.</summary>
    public void Add(StoredMessage message)
    {
        var writer = WireWriter.Begin();
        message.Write(writer);
        _rows.Add(OutboxKeys.Row(message.Sender, message.Number), writer.Finish());
        _index.Replace([], OutboxKeys.ListEntries(message));
        AddUp(message, sign: 1);
        if (!message.IsDead && FindFirstNumber(message.OrderingKey) is var first && (first == 0 || message.Number < first))
        {
            ReplaceFirst(first == 0 ? null : Get(message.Sender, first), message);
        }
    }

    /// <summary>Removes a message as it is stored.</summary>
    public void Remove(StoredMessage message)
    {
        _rows.Remove(OutboxKeys.Row(message.Sender, message.Number));
        _index.Replace(OutboxKeys.ListEntries(message), []);
        AddUp(message, sign: -1);
        if (FindFirstNumber(message.OrderingKey) == message.Number)
        {
            ReplaceFirst(message, ListWaiting(message.OrderingKey, message.Number).FirstOrDefault());
        }
    }

    /// <summary>Removes the messages of a key that have higher numbers than a given one.</summary>
    public void RemoveAfter(string sender, long number)
    {
        if (Count > 0)
        {
            ListOf(sender, number).Reverse().ToList().ForEach(Remove);
        }
    }

    /// <summary>Throws if the index does not follow from the messages. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes()
    {
        var all = ListAfter("", 0).ToList();
        var waiting = all.FindAll(static one => !one.IsDead);
        var firsts = waiting.DistinctBy(static one => one.OrderingKey).SelectMany(OutboxKeys.ListEntriesOfFirst);
        _index.RequireExactly([.. all.SelectMany(OutboxKeys.ListEntries), .. firsts]);
        Invariant.Require((_bytes, WaitingCount) == (all.Sum(static one => (long)one.Message.Bytes), waiting.Count), "all are counted");

        var counted = OutboxShares.Of(all, staysInMemory: true);
        var fits = all.TrueForAll(one => _shares?.ListFull(one.Sender).SequenceEqual(counted.ListFull(one.Sender)) != false);
        Invariant.Require(fits, "the full shares are known");
    }

    private static StoredMessage Unpack(string sender, MapRow row)
    {
        var reader = new WireReader(row.Value);
        return StoredMessage.Read(sender, ref reader);
    }

    private StoredMessage Get(string sender, long number) =>
        Find(sender, number) ?? throw new InvalidOperationException($"message {number} is not in the outbox");

    private long FindFirstNumber(OrderingKey orderingKey) => _index.GetSum(OutboxKeys.First(orderingKey));

    private IEnumerable<StoredMessage> ListWaiting(OrderingKey orderingKey, long first) => _index
        .List(OutboxKeys.Waiting(orderingKey).Finish(), OutboxKeys.Waiting(orderingKey).Number(first).Finish())
        .Select(entry => Get(orderingKey.Sender, entry.Others.Number()));

    private void ReplaceFirst(StoredMessage? before, StoredMessage? after)
    {
        _index.Replace(before is null ? [] : OutboxKeys.ListEntriesOfFirst(before), []);
        _index.Replace([], after is null ? [] : OutboxKeys.ListEntriesOfFirst(after));
    }

    private long CountBytes(string sender) => Count == 0 ? 0 : _index.GetSum(OutboxKeys.Bytes(sender));

    private IEnumerable<Share> ListFull(string sender) => (_shares ??= OutboxShares.Of(ListAfter("", 0), !IsStored)).ListFull(sender);

    // Only the first message of an ordering key counts. A dead one does not leave by itself. A later one may stand behind a younger
    // one that was sent again.
    private bool HasOlder(Share share, long beforeMs)
    {
        var candidates = share.Sender is { } sender
            ? ListOf(sender).TakeWhile(one => one.SentAtMs < beforeMs)
            : ListTurns().Where(turn => share.To.Covers(turn.OrderingKey.To)).Select(turn => Get(turn.OrderingKey.Sender, turn.Number));
        return candidates.Any(one =>
            one.SentAtMs < beforeMs && share.To.Covers(one.Message.To) && FindFirstNumber(one.OrderingKey) == one.Number);
    }

    private void AddUp(StoredMessage message, int sign)
    {
        _bytes += sign * message.Message.Bytes;
        WaitingCount += message.IsDead ? 0 : sign;
        _shares?.Add(message, sign * message.Message.Bytes);
        if (_bytes == 0)
        {
            _shares = null;
        }
    }
}
