namespace Csmr.Grains.Replicas.Room;

/// <summary>What takes the memory of a server. <see cref="Replication.Machine.MemoryUsage"/> describes most of them.</summary>
internal enum MemoryUse
{
    /// <summary>The rows of a replica in memory that can move to disk. They make way for the other uses, so they refuse no call.</summary>
    Rows = 0,

    /// <summary>The state that must stay in memory.</summary>
    Data = 1,

    /// <summary>Indexes that are being built.</summary>
    NewIndexes = 2,

    KeptAnswers = 3,
    OpenAnswers = 4,
    PendingCalls = 5,

    /// <summary>The rows of a replica on disk that no snapshot has written yet. They refuse no call either.</summary>
    Changes = 6,
}

/// <summary>The bytes of each <see cref="MemoryUse"/>, for a replica, a service or a server. Thread-safe.</summary>
/// <param name="sum">The account that includes this one; null for that of the server.</param>
internal sealed class MemoryAccount(MemoryAccount? sum)
{
    private readonly long[] _bytes = new long[Uses.Length];

    public static MemoryUse[] Uses { get; } = Enum.GetValues<MemoryUse>();

    public long AllBytes
    {
        get
        {
            var bytes = 0L;
            foreach (var use in Uses)
            {
                bytes += this[use];
            }

            return bytes;
        }
    }

    public long this[MemoryUse use]
    {
        get => Volatile.Read(ref _bytes[(int)use]);
        set
        {
            if (value != this[use])
            {
                var before = Interlocked.Exchange(ref _bytes[(int)use], value);
                sum?.Add(use, value - before);
            }
        }
    }

    public void Add(MemoryUse use, long bytes)
    {
        Interlocked.Add(ref _bytes[(int)use], bytes);
        sum?.Add(use, bytes);
    }
}
