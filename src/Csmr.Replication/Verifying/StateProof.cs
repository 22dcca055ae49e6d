namespace Csmr.Replication.Verifying;

/// <summary>
/// K1: whether a replica has computed its state by itself, from a state on which all replicas agreed. The empty state is such a state.
/// A snapshot is not, because it may be the copy of a wrong replica. Not part of the replicated state. Thread-safe.
/// </summary>
public sealed class StateProof(bool isProven)
{
    private volatile bool _isProven = isProven;

    public bool IsProven => _isProven;

    /// <summary>All replicas have had the same digest as this one.</summary>
    public void Prove() => _isProven = true;
}
