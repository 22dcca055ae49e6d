namespace Csmr.Maps;

/// <summary>The tables of a replica, as its state machines see them.</summary>
internal interface IMapTables
{
    /// <summary>How much a caller should sort in memory before it stores that.</summary>
    int RunBytes { get; }

    /// <summary>Begins a map that is filled without passing the memory. It is part of no snapshot until a head names it.</summary>
    IMapDraft Draft();

    /// <summary>TB9: keeps the copies that the replica's thread has just made readable, until the result is disposed.</summary>
    IDisposable Lease(string holder);

    /// <summary>Runs an action that writes to a draft, and repeats it while the disk is full.</summary>
    ISortedRows Retry(Func<ISortedRows> store);

    /// <summary>A scan has passed so many deleted rows in a row, which no snapshot has written yet. No answer depends on this.</summary>
    void NoteDeletedRun(long count);
}

/// <summary>A map that is being filled. If the first snapshot after its disposal does not name it, that snapshot deletes it.</summary>
internal interface IMapDraft : IDisposable
{
    /// <summary>Adds, replaces or deletes a row. Between two calls of <see cref="Store"/>, the keys must ascend.</summary>
    void Put(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value);

    /// <summary>
    /// Returns all rows so far, and ends the use of the last result. After an exception, the rows since the last call must be put again.
    /// </summary>
    ISortedRows Store();
}

/// <summary>The rows of one map in the tables, at one moment. Thread-safe.</summary>
internal interface IRowsOnDisk : ISortedRows
{
    IMapTables Tables { get; }
}

/// <summary>A machine whose large parts are <see cref="StoredMap"/>s. A replica of it can live on disk.</summary>
internal interface IStoredStateMachine : IStreamedStateMachine
{
    /// <summary>The size of the rows that the next snapshot would move to the tables.</summary>
    long ChangedBytes { get; }

    /// <summary>Freezes all maps, and then captures the state for a head (<see cref="MapCodec"/>).</summary>
    IStateView CaptureHead();

    /// <summary>Adds the rows that a call for a key would read from the disk.</summary>
    void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into);
}
