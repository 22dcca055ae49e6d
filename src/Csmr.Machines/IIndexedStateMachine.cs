namespace Csmr.Machines;

/// <summary>A machine that builds indexes on other threads. A query waits for its index, so all replicas answer it alike (IX2).</summary>
public interface IIndexedStateMachine
{
    /// <summary>Whether a call of the operation would wait. Replicas differ in this, so no log entry may ask it.</summary>
    bool IsBuilding(string operation);

    /// <summary>IX6: tells why the index of the operation was given up; null if it was not. It is built again if there may be room.</summary>
    string? FindObstacle(string operation);

    /// <summary>Marks this moment, and notes the changes of the indexes from now on. It changes no replicated state.</summary>
    IndexMark MarkIndexes();

    /// <summary>Whether a query has had its present answer at each moment since a mark. False if the machine cannot tell.</summary>
    bool HasKeptAnswer(Invocation query, IndexMark since);
}

/// <summary>A moment of a machine's indexes.</summary>
/// <param name="List">Names the machine's list of changes. It keeps no memory alive.</param>
/// <param name="Count">The length of that list at the moment.</param>
public readonly record struct IndexMark(object List, int Count);
