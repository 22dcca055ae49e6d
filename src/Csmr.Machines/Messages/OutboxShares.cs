namespace Csmr.Machines.Messages;

/// <summary>A part of an outbox.</summary>
/// <param name="Sender">One sender; null for all senders of the partition.</param>
/// <param name="To">One receiver, or with an empty key all receivers of a machine.</param>
public readonly record struct Share(string? Sender, Receiver To)
{
    /// <summary>
    /// A machine's share is above the outbox's own limit. So if some receivers have filled the outbox, the others of their machine still
    /// have room.
    /// </summary>
    public long BytesMax => (Sender, To.Key) switch
    {
        (null, "") => 192 << 20,
        (null, _) => 4 << 20,
        (_, "") => 3 << 20,
        _ => 256 << 10,
    };
}

/// <summary>
/// Counts the bytes of each <see cref="Share"/>. It follows from the messages alone, so an outbox makes it only when it is nearly full.
/// </summary>
public sealed class OutboxShares
{
    private readonly Dictionary<Share, long> _bytes = [];
    private readonly HashSet<Share> _fullOfAll = [];
    private readonly Dictionary<string, HashSet<Share>> _fullBySender = new(StringComparer.Ordinal);

    public OutboxShares(IEnumerable<StoredMessage> messages)
    {
        foreach (var message in messages)
        {
            Add(message, message.Message.Bytes);
        }
    }

    /// <summary>Lists the shares that are used up, of one sender and of the partition. The order is the same at each replica.</summary>
    public IEnumerable<Share> ListFull(string sender) => _fullOfAll.Concat(_fullBySender.GetValueOrDefault(sender) ?? [])
        .OrderBy(static share => (new OrdinalKey(share.To.Machine), new OrdinalKey(share.To.Key), share.Sender is null));

    /// <summary>Counts a message that comes, or with negative bytes one that goes.</summary>
    public void Add(StoredMessage message, long bytes)
    {
        var receiver = message.Message.To;
        var machine = receiver with { Key = "" };
        Add(new Share(message.Sender, receiver), bytes);
        Add(new Share(message.Sender, machine), bytes);
        Add(new Share(Sender: null, receiver), bytes);
        Add(new Share(Sender: null, machine), bytes);
    }

    private void Add(Share share, long bytes)
    {
        var before = _bytes.GetValueOrDefault(share);
        var after = before + bytes;
        if (after == 0)
        {
            _bytes.Remove(share);
        }
        else
        {
            _bytes[share] = after;
        }

        var isFull = after >= share.BytesMax;
        if (isFull != before >= share.BytesMax)
        {
            Mark(share, isFull);
        }
    }

    private void Mark(Share share, bool isFull)
    {
        var full = share.Sender is null ? _fullOfAll : _fullBySender.GetValueOrDefault(share.Sender) ?? (_fullBySender[share.Sender] = []);
        if (isFull)
        {
            full.Add(share);
            return;
        }

        full.Remove(share);
        if (share.Sender is not null && full.Count == 0)
        {
            _fullBySender.Remove(share.Sender);
        }
    }
}
