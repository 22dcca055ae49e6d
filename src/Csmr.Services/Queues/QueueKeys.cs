using Csmr.Machines.RowMachines;

namespace Csmr.Services.Queues;

/// <summary>The first byte of the place of a queue's row. The numbers are stored. Older items begin with smaller ones.</summary>
internal enum QueueRow : byte
{
    /// <summary>The <see cref="QueueHead"/>.</summary>
    Head = 8,

    /// <summary>A <see cref="Job"/> that is ready, delayed or taken, by its number.</summary>
    Alive = 9,

    /// <summary>A dead <see cref="Job"/>, by its number.</summary>
    Dead = 10,

    /// <summary>A <see cref="JobResult"/>, by its number.</summary>
    Result = 11,

    /// <summary>The <see cref="JobContent"/> of a job that is alive or dead, by its number.</summary>
    Content = 12,

    /// <summary>An <see cref="OrderTurn"/>, by its order key.</summary>
    Turn = 13,
}

/// <summary>The first byte of a key in the index of the queues. The queue's name follows, and the parts that are named here.</summary>
internal enum QueueList : byte
{
    /// <summary>A <see cref="QueueCount"/>. Each queue that is not empty has one.</summary>
    Counts = 1,

    /// <summary>The inverted priority and the number of each job that a worker can get.</summary>
    Offered = 2,

    /// <summary>The end of the lease, and the number.</summary>
    Leases = 3,

    /// <summary>The end of the delay, and the number.</summary>
    Delays = 4,

    /// <summary><see cref="Job.SinceMs"/>, and the number.</summary>
    Ages = 5,

    /// <summary><see cref="Job.Death"/>, and the number.</summary>
    Deaths = 6,

    /// <summary>The end of the result, and the number.</summary>
    ResultEnds = 7,

    /// <summary>The order key, and the number.</summary>
    Ordered = 8,

    /// <summary>The caller's id. Its sum is the number of the job.</summary>
    Ids = 9,

    /// <summary>One line for all queues: <see cref="QueueHead.FirstEndMs"/> comes before the name.</summary>
    Ends = 10,
}

/// <summary>What the index counts for a queue. The numbers are stored.</summary>
internal enum QueueCount : byte
{
    Alive = 1,
    Taken = 2,
    Delayed = 3,
    Dead = 4,
    Results = 5,
    Limits = 6,
}

/// <summary>The parts of a queue that can be purged. The numbers are stored.</summary>
[Flags]
internal enum QueueParts : byte
{
    None = 0,
    Alive = 1,
    Dead = 2,
    Results = 4,
    All = Alive | Dead | Results,
}

/// <summary>Makes the keys of one queue's rows and index entries.</summary>
/// <remarks>
/// Each of the <see cref="QueueParts"/> has two <em>sides</em>, which differ in one bit of their keys. A purge goes on with the empty side,
/// and the rows of the other one are removed little by little.
/// </remarks>
/// <param name="owner">The queue's name, as the first part of a <see cref="SortKey"/>.</param>
/// <param name="flipped">The parts whose second side is meant.</param>
internal readonly struct QueueKeys(ReadOnlyMemory<byte> owner, QueueParts flipped)
{
    private const byte SecondSide = 0x80;

    public static byte[] Ends { get; } = [(byte)QueueList.Ends];

    public ReadOnlySpan<byte> Owner => owner.Span;

    public static QueueKeys Of(string name) => new(RowState.BeginKey(name).Finish(), QueueParts.None);

    /// <summary>Returns the kind of a row, from the first byte of its place.</summary>
    public static QueueRow GetKind(byte first) => (QueueRow)(first & ~SecondSide);

    /// <summary>Returns the keys on the side of a row, by the first byte of its place.</summary>
    public QueueKeys OnSideOf(byte first) => OnSides(first >= SecondSide ? QueueParts.All : QueueParts.None);

    public QueueKeys OnSides(QueueParts parts) => new(owner, parts);

    public byte[] Rows(QueueRow kind) => [.. Owner, Pack(kind)];

    public byte[] Row(QueueRow kind, long number) => SortKey.Begin(Owner).Byte(Pack(kind)).Number(number).Finish();

    public byte[] Turn(string orderKey) => SortKey.Begin(Owner).Byte(Pack(QueueRow.Turn)).Text(orderKey).Finish();

    public byte[] List(QueueList list) => [Pack(list), .. Owner];

    public byte[] Count(QueueCount count) => [(byte)QueueList.Counts, .. Owner, Pack(count)];

    public byte[] Id(string id) => Begin(QueueList.Ids).Text(id).Finish();

    public SortKey Ordered(string orderKey) => Begin(QueueList.Ordered).Text(orderKey);

    public IndexEntry InLine(QueueList list, long rank, long number) =>
        new(Begin(list).Number(rank).Number(number).Finish()) { Line = List(list) };

    private SortKey Begin(QueueList list) => SortKey.Begin().Byte(Pack(list)).Parts(Owner);

    private byte Pack(QueueRow kind) => Pack((byte)kind, kind switch
    {
        QueueRow.Alive or QueueRow.Turn => QueueParts.Alive,
        QueueRow.Dead => QueueParts.Dead,
        QueueRow.Result => QueueParts.Results,
        _ => QueueParts.None,
    });

    private byte Pack(QueueList list) => Pack((byte)list, list switch
    {
        QueueList.Counts or QueueList.Ids or QueueList.Ends => QueueParts.None,
        QueueList.Deaths => QueueParts.Dead,
        QueueList.ResultEnds => QueueParts.Results,
        _ => QueueParts.Alive,
    });

    private byte Pack(QueueCount count) => Pack((byte)count, count switch
    {
        QueueCount.Limits => QueueParts.None,
        QueueCount.Dead => QueueParts.Dead,
        QueueCount.Results => QueueParts.Results,
        _ => QueueParts.Alive,
    });

    private byte Pack(byte number, QueueParts part) => (flipped & part) == QueueParts.None ? number : (byte)(number | SecondSide);
}
