namespace Csmr.Replication.Machine;

/// <summary>
/// ER1: a part of an erasure of kept answers. A group may have millions of idempotency keys, so each entry takes a range of them.
/// </summary>
/// <param name="UpTo">The slot of the last answer that is erased.</param>
/// <param name="First">The first session of the range.</param>
/// <param name="End">The first session of the next step; null in the last one.</param>
internal readonly record struct ErasureStep(Slot UpTo, SessionId First, SessionId? End);
