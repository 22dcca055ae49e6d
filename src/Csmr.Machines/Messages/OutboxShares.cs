using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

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
internal sealed class OutboxShares(StoredMap map)
{
    // The first byte of a key. Then follow the sender, or an empty text for all, the receiver's machine, and its key.
    private const byte Bytes = 1;
    private const byte Full = 2;

    /// <summary>The version of a row is the bytes of its share. A share that is used up has a second row.</summary>
    public StoredMap Map => map;

    public static OutboxShares Of(IEnumerable<StoredMessage> messages, bool staysInMemory)
    {
        var shares = new OutboxShares(new StoredMap { StaysInMemory = staysInMemory });
        foreach (var message in messages)
        {
            shares.Add(message, message.Message.Bytes);
        }

        return shares;
    }

    public OutboxShares Copy() => new(map.Copy());

    /// <summary>Lists the shares that are used up, of one sender and of the partition. The order is the same at each replica.</summary>
    public IEnumerable<Share> ListFull(string sender) => ListFullOf(sender: null).Concat(ListFullOf(sender))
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

    private static SortKey Begin(byte list, string? sender) => SortKey.Begin([list]).Text(sender ?? "");

    private static byte[] ToKey(byte list, Share share) => Begin(list, share.Sender).Text(share.To.Machine).Text(share.To.Key).Finish();

    private IEnumerable<Share> ListFullOf(string? sender)
    {
        var parts = Begin(Full, sender).Finish();
        return map.List(parts, SortKey.EndOf(parts))
            .Select(row => new SortKeyReader(row.Key[parts.Length..]))
            .Select(key => new Share(sender, new Receiver(key.Text(), key.Text())));
    }

    private void Add(Share share, long bytes)
    {
        var after = map.AddUp(ToKey(Bytes, share), bytes);
        var isFull = after >= share.BytesMax;
        if (isFull != after - bytes >= share.BytesMax)
        {
            map.AddUp(ToKey(Full, share), isFull ? 1 : -1);
        }
    }
}
