namespace Csmr.Machines.Messages;

/// <summary>The waiting and the dead messages of a machine. Each belongs to its sender's key, even if that key has no state.</summary>
public sealed class Outbox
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

    private OrderedMap<(OrdinalKey Sender, long Number), StoredMessage> _all = new();
    private OrderedMap<(OrdinalKey Sender, long Number), StoredMessage> _failed = new();
    private OrderedMap<(OrderingKey OrderingKey, long Number), StoredMessage> _waiting = new();
    private OrderedMap<(long DueAtMs, long Number, OrdinalKey Sender), StoredMessage> _firsts = new();
    private OrderedMap<OrdinalKey, long> _bytesByKey = new();
    private long _bytes;
    private OutboxShares? _shares;

    public static Outcome NoRoom { get; } = Outcome.Refused(
        Full, "The sender's outbox is full. Nothing was changed. Try again later. 'csmr messages list' shows why messages wait.");

    public int Count => _all.Count;

    /// <summary>About the memory of the messages, with their places in the lists.</summary>
    public long HeldBytes => _bytes + (400L * Count);

    public int WaitingCount => _waiting.Count;

    /// <summary>The earliest time at which a message is due; <see cref="long.MaxValue"/> if none waits.</summary>
    public long DueAtMs => _firsts.TryFirst(out var first, out _) ? first.DueAtMs : long.MaxValue;

    /// <summary>The first waiting message of each ordering key, in the order in which they are due.</summary>
    public IEnumerable<StoredMessage> Firsts => _firsts.All().Select(static pair => pair.Value);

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
    public Outbox Copy() => new()
    {
        _all = _all.Copy(),
        _failed = _failed.Copy(),
        _waiting = _waiting.Copy(),
        _firsts = _firsts.Copy(),
        _bytesByKey = _bytesByKey.Copy(),
        _bytes = _bytes,
    };

    public StoredMessage? Find(string sender, long number) => _all.TryGet((sender, number), out var message) ? message : null;

    /// <summary>Lists the messages behind a place, by sender and number.</summary>
    public IEnumerable<StoredMessage> ListAfter(string sender, long number) =>
        _all.From((sender, number + 1)).Select(static pair => pair.Value);

    /// <summary>Lists those of them that are dead, or wait for a retry.</summary>
    public IEnumerable<StoredMessage> ListFailedAfter(string sender, long number) =>
        _failed.From((sender, number + 1)).Select(static pair => pair.Value);

    /// <summary>Lists those of them that are the first waiting one of their ordering key.</summary>
    public IEnumerable<StoredMessage> ListFirstsAfter(string sender, long number)
    {
        var firsts = new List<StoredMessage>();
        var next = (OrderingKey: new OrderingKey(sender, new Receiver("", "")), Number: 0L);
        while (true)
        {
            var first = _waiting.From(next).Select(static pair => pair.Value).FirstOrDefault();
            if (firsts.Count > 0 && first?.Sender != firsts[0].Sender)
            {
                foreach (var one in firsts.Where(one => one.Sender != sender || one.Number > number).OrderBy(static one => one.Number))
                {
                    yield return one;
                }

                firsts.Clear();
            }

            if (first is null)
            {
                yield break;
            }

            firsts.Add(first);
            next = (first.OrderingKey, long.MaxValue);
        }
    }

    /// <summary>Whether a message of the same ordering key has died that was sent shortly before this one.</summary>
    public bool FollowsDead(StoredMessage message) => ListFailedAfter(message.Sender, 0)
        .TakeWhile(one => one.Sender == message.Sender && one.Number < message.Number)
        .Any(one => one.IsDead && one.OrderingKey == message.OrderingKey && !one.IsPastRetries(message.SentAtMs));

    /// <summary>Lists the messages of an ordering key that can be delivered now, in their order.</summary>
    public IEnumerable<StoredMessage> ListDue(OrderingKey orderingKey, long nowMs)
    {
        foreach (var (place, message) in _waiting.From((orderingKey, 0)))
        {
            if (place.OrderingKey != orderingKey || message.DueAtMs > nowMs)
            {
                yield break;
            }

            yield return message;
        }
    }

    public void Add(StoredMessage message)
    {
        _all.Set((message.Sender, message.Number), message);
        AddBytes(message, message.Message.Bytes);
        if (message.Failures > 0)
        {
            _failed.Set((message.Sender, message.Number), message);
        }

        if (message.IsDead)
        {
            return;
        }

        if (!_waiting.TryFloor((message.OrderingKey, message.Number), out var before, out _) || before.OrderingKey != message.OrderingKey)
        {
            _firsts.Set(ToTurn(message), message);
            if (FindFirst(message.OrderingKey) is { } passed)
            {
                _firsts.Remove(ToTurn(passed));
            }
        }

        _waiting.Set((message.OrderingKey, message.Number), message);
    }

    public void Remove(StoredMessage message)
    {
        _all.Remove((message.Sender, message.Number));
        _failed.Remove((message.Sender, message.Number));
        _waiting.Remove((message.OrderingKey, message.Number));
        AddBytes(message, -message.Message.Bytes);
        if (_firsts.Remove(ToTurn(message)) && FindFirst(message.OrderingKey) is { } next)
        {
            _firsts.Set(ToTurn(next), next);
        }
    }

    /// <summary>Removes the messages of a key that have higher numbers than a given one.</summary>
    public void RemoveAfter(string sender, long number)
    {
        if (Count > 0)
        {
            ListAfter(sender, number).TakeWhile(message => message.Sender == sender).ToList().ForEach(Remove);
        }
    }

    /// <summary>Throws if the collections do not agree. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes()
    {
        var all = _all.All().Select(static pair => pair.Value).ToList();
        var places = all.ConvertAll(static one => (Key: ((OrdinalKey)one.Sender, one.Number), Value: one));
        Invariant.Require(_all.HasExactly(places), "a message is stored under its sender and number");
        Invariant.Require(_failed.HasExactly(places.Where(static one => one.Value.Failures > 0)), "the failed messages are listed");

        var waiting = all.FindAll(static one => !one.IsDead);
        var firsts = waiting.DistinctBy(static one => one.OrderingKey);
        var byOrderingKey = waiting.Select(static one => ((one.OrderingKey, one.Number), one));
        Invariant.Require(_waiting.HasExactly(byOrderingKey), "a message waits or is dead");
        var byTime = firsts.Select(static one => (ToTurn(one), one));
        Invariant.Require(_firsts.HasExactly(byTime), "the first message of each ordering key is timed");

        var senders = all.GroupBy(static one => one.Sender, static one => (long)one.Message.Bytes, StringComparer.Ordinal);
        var sums = senders.Select(static sender => ((OrdinalKey)sender.Key, sender.Sum()));
        Invariant.Require(_bytesByKey.HasExactly(sums), "the bytes of each sender are counted");
        Invariant.Require(_bytes == all.Sum(static one => (long)one.Message.Bytes), "all bytes are counted");

        var counted = new OutboxShares(all);
        var fits = senders.All(sender => _shares?.ListFull(sender.Key).SequenceEqual(counted.ListFull(sender.Key)) != false);
        Invariant.Require(fits, "the full shares are known");
    }

    private static (long, long, OrdinalKey) ToTurn(StoredMessage message) => (message.DueAtMs, message.Number, message.Sender);

    private StoredMessage? FindFirst(OrderingKey orderingKey) => ListDue(orderingKey, long.MaxValue).FirstOrDefault();

    private long CountBytes(string sender) => _bytesByKey.TryGet(sender, out var bytes) ? bytes : 0;

    private IEnumerable<Share> ListFull(string sender) => (_shares ??= new OutboxShares(ListAfter("", 0))).ListFull(sender);

    // Only the first message of an ordering key counts. A dead one does not leave by itself. A later one may stand behind a younger
    // one that was sent again.
    private bool HasOlder(Share share, long beforeMs)
    {
        var candidates = share.Sender is { } sender
            ? ListAfter(sender, 0).TakeWhile(one => one.Sender == sender && one.SentAtMs < beforeMs)
            : Firsts.Where(one => one.SentAtMs < beforeMs);
        return candidates.Any(one => share.To.Covers(one.Message.To) && FindFirst(one.OrderingKey)?.Number == one.Number);
    }

    private void AddBytes(StoredMessage message, long bytes)
    {
        var sender = message.Sender;
        _bytes += bytes;
        _shares?.Add(message, bytes);
        if (_bytes == 0)
        {
            _shares = null;
        }

        if (CountBytes(sender) + bytes is > 0 and var sum)
        {
            _bytesByKey.Set(sender, sum);
        }
        else
        {
            _bytesByKey.Remove(sender);
        }
    }
}
