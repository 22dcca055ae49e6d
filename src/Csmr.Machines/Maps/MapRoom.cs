namespace Csmr.Machines.Maps;

/// <summary>The memory that a replica has for its rows and indexes (docs/inside/memory.md). No answer depends on it.</summary>
public interface IMapRoom
{
    /// <summary>The growth after which a map calls <see cref="Grow"/>.</summary>
    int StepBytes { get; }

    /// <summary>TB11: notes that a map has more changes in memory.</summary>
    /// <param name="addedBytes">The growth since its last call.</param>
    /// <param name="changedBytes">All that it could move to disk.</param>
    /// <returns>The tables that must take all these changes now; null if they may stay.</returns>
    IMapTables? Grow(long addedBytes, long changedBytes);

    /// <summary>IX6: begins to count an index that another thread builds.</summary>
    IIndexRoom BeginIndex(string name);
}

/// <summary>The memory and the disk of an index that is being built. Its disposal ends the count. Thread-safe.</summary>
public interface IIndexRoom : IDisposable
{
    /// <summary>The most that the builder may sort in memory, and the most writes that may wait for it.</summary>
    long RunBytes { get; }

    /// <summary>Whether an index that was given up may be built again.</summary>
    bool MayRetry { get; }

    /// <summary>Notes the memory of the builder. Returns the tables if the index belongs on disk.</summary>
    IMapTables? Hold(long bytes);

    /// <summary>Tells why the builder must stop, for people; null if it may go on.</summary>
    string? FindLack();

    /// <summary>The builder has stopped, and freed what it took.</summary>
    void GiveUp(string reason);
}

/// <summary>
/// Gives maps the <see cref="IMapRoom"/> of the replica that the present thread executes.
/// </summary>
/// <remarks>
/// One call can change any number of rows: a delivery of messages, a step of a migration, or a part of a restore. So the memory must be
/// checked at each write of a map, far below the code that knows the replica. Machines are also made by users' types and by factories
/// without a host. That is why the room travels with the thread, and not through all constructors. Without one, maps stay in memory.
/// </remarks>
public static class MapRoom
{
    [field: ThreadStatic]
    public static IMapRoom? Current { get; private set; }

    /// <summary>Sets the room until the result is disposed. No <c>await</c> may come in between.</summary>
    public static Scope Enter(IMapRoom room)
    {
        Current = room;
        return default;
    }

    public readonly struct Scope : IDisposable
    {
        public void Dispose() => Current = null;
    }
}

/// <summary>Tells the <see cref="MapRoom"/> of the growth of one set of rows, but not at each write.</summary>
/// <param name="notedBytes">The size that the room knows.</param>
public struct Growth(long notedBytes)
{
    private long _notedBytes = notedBytes;

    /// <summary>Takes the size of the rows after a write. Returns the tables if the caller must move all of them there.</summary>
    public IMapTables? Note(long bytes)
    {
        _notedBytes = Math.Min(_notedBytes, bytes);
        if (MapRoom.Current is not { } room || bytes - _notedBytes < room.StepBytes)
        {
            return null;
        }

        var tables = room.Grow(bytes - _notedBytes, bytes);
        _notedBytes = tables is null ? bytes : 0;
        return tables;
    }
}
