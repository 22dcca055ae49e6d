namespace Csmr.Machines.Maps;

/// <summary>The tables of a replica, as its state machines see them.</summary>
public interface IMapTables
{
    /// <summary>How much a caller should sort in memory before it stores that.</summary>
    int RunBytes { get; }

    /// <summary>Begins a map that is filled without passing the memory. It is part of no snapshot until a head names it.</summary>
    IMapDraft Draft();

    /// <summary>TB9: keeps the copies that the replica's thread has just made readable, until the result is disposed.</summary>
    IDisposable Lease(string holder);

    /// <summary>Runs an action that writes to a draft, and repeats it while the disk is full.</summary>
    ISortedRows Retry(Func<ISortedRows> store);

    /// <summary>
    /// TB11: takes changes out of the memory before a snapshot does. They are part of no snapshot. It waits while the disk is full.
    /// </summary>
    /// <param name="changes">With their tombstones.</param>
    /// <param name="earlier">The last result for the same map; null if the changes must not be added to that.</param>
    /// <returns>Rows that list and find the tombstones too, and whether they include the earlier ones.</returns>
    (IRowsOnDisk Rows, bool HasEarlier) Spill(RowPages changes, IRowsOnDisk? earlier);

    /// <summary>A scan has passed so many deleted rows in a row, which no snapshot has written yet. No answer depends on this.</summary>
    void NoteDeletedRun(long count);
}

/// <summary>A map that is being filled. If the first snapshot after its disposal does not name it, that snapshot deletes it.</summary>
public interface IMapDraft : IDisposable
{
    /// <summary>Adds, replaces or deletes a row. Between two calls of <see cref="Store"/>, the keys must ascend.</summary>
    void Put(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value);

    /// <summary>
    /// Returns all rows so far, and ends the use of the last result. After an exception, the rows since the last call must be put again.
    /// </summary>
    ISortedRows Store();
}

/// <summary>The rows of one map in the tables, at one moment. Thread-safe.</summary>
public interface IRowsOnDisk : ISortedRows
{
    IMapTables Tables { get; }
}

/// <summary>A machine whose large parts are <see cref="StoredMap"/>s. A replica of it can live on disk.</summary>
public interface IStoredStateMachine : IStreamedStateMachine
{
    /// <summary>The size of the rows that the next snapshot would move to the tables.</summary>
    long ChangedBytes { get; }

    /// <summary>The size of the rows of all maps in its snapshots, wherever they are. Indexes do not count.</summary>
    /// <remarks>Each machine must give it. The default only lets the assemblies of release 1.3.0 load.</remarks>
    long RowBytes => 0;

    /// <summary>ER4: whether it still has rows that no call sees any more. Its leader is removing them.</summary>
    bool HasPurgedRows => false;

    /// <summary>Tells the level of its group, when it is made and after each raise. That decides which maps a head may name.</summary>
    void NoteLevel(int level)
    {
    }

    /// <summary>Freezes all maps, and then captures the state for a head (<see cref="MapCodec"/>).</summary>
    IStateView CaptureHead();

    /// <summary>Adds the rows that a call for a key would read from the disk.</summary>
    void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into);
}
