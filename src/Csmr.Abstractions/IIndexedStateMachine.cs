namespace Csmr;

/// <summary>A machine that builds indexes on other threads. A query waits for its index, so all replicas answer it alike (IX2).</summary>
internal interface IIndexedStateMachine
{
    /// <summary>Whether a call of the operation would wait. Replicas differ in this, so no log entry may ask it.</summary>
    bool IsBuilding(string operation);
}
