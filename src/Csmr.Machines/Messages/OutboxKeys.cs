using Csmr.Machines.RowMachines;

namespace Csmr.Machines.Messages;

/// <summary>The first waiting message of an ordering key.</summary>
/// <param name="DueAtMs">The time of its next attempt; 0 unless it has failed.</param>
public readonly record struct OutboxTurn(long DueAtMs, long Number, OrderingKey OrderingKey);

/// <summary>Makes the keys of the rows of an <see cref="Outbox"/>, and the entries of its index. Tables store these bytes.</summary>
internal static class OutboxKeys
{
    // The first byte of each list. The parts that follow are named here.
    private const byte BytesList = 1; // sender; the sum is the bytes of its messages
    private const byte FailedList = 2; // sender, number
    private const byte WaitingList = 3; // ordering key, number
    private const byte FirstList = 4; // ordering key; the sum is the number of its first waiting message
    private const byte FirstsBySenderList = 5; // sender and number of each such message
    private const byte TurnList = 6; // its time, its number, ordering key

    public static byte[] AllFailed { get; } = [FailedList];

    public static byte[] AllFirsts { get; } = [FirstsBySenderList];

    public static byte[] Turns { get; } = [TurnList];

    public static byte[] Row(string sender, long number) => SortKey.Begin().Text(sender).Number(number).Finish();

    public static byte[] Bytes(string sender) => SortKey.Begin([BytesList]).Text(sender).Finish();

    public static byte[] Failed(string sender, long number) => SortKey.Begin(AllFailed).Text(sender).Number(number).Finish();

    public static SortKey Waiting(OrderingKey orderingKey) => Append(SortKey.Begin([WaitingList]), orderingKey);

    public static byte[] First(OrderingKey orderingKey) => Append(SortKey.Begin([FirstList]), orderingKey).Finish();

    public static byte[] FirstOfSender(string sender, long number) => SortKey.Begin(AllFirsts).Text(sender).Number(number).Finish();

    /// <summary>Lists the entries that a message has by itself.</summary>
    public static IndexEntry[] ListEntries(StoredMessage message)
    {
        var bytes = new IndexEntry(Bytes(message.Sender)) { Summand = message.Message.Bytes };
        IndexEntry[] entries = message.IsDead ? [bytes] : [bytes, new(Waiting(message.OrderingKey).Number(message.Number).Finish())];
        return message.Failures == 0 ? entries : [.. entries, new(Failed(message.Sender, message.Number))];
    }

    /// <summary>Lists the further entries of the first waiting message of an ordering key.</summary>
    public static IndexEntry[] ListEntriesOfFirst(StoredMessage first) =>
    [
        new(First(first.OrderingKey)) { Summand = first.Number },
        new(FirstOfSender(first.Sender, first.Number)),
        new(Append(SortKey.Begin(Turns).Number(first.DueAtMs).Number(first.Number), first.OrderingKey).Finish()) { Line = Turns },
    ];

    public static OutboxTurn ReadTurn(SortKeyReader entry) =>
        new(entry.Number(), entry.Number(), new OrderingKey(entry.Text(), new Receiver(entry.Text(), entry.Text())));

    private static SortKey Append(SortKey key, OrderingKey orderingKey) =>
        key.Text(orderingKey.Sender).Text(orderingKey.To.Machine).Text(orderingKey.To.Key);
}
