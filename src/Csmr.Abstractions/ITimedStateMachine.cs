namespace Csmr;

/// <summary>
/// A state machine with work that becomes due without a call, such as values that expire. The leader asks for the work and sends it through the log as ordinary updates. So all replicas
/// execute it at the same entry, and waiting calls hear of it.
/// </summary>
public interface ITimedStateMachine : IStateMachine
{
    /// <summary>The earliest time at which work is due, in milliseconds since 1970-01-01 UTC; <see cref="long.MaxValue"/> if there is none. It is read after each batch of entries.</summary>
    long DueAtMs { get; }

    /// <summary>Returns the updates that are due, the earliest first, and changes nothing. Only the leader calls it, so it may use data that differ between servers, such as time zones.</summary>
    /// <remarks>An update may be executed late, twice, or after other calls on its key. So it must check that it is still due, and answer false if it is not.</remarks>
    /// <param name="nowMs">The group's time.</param>
    /// <returns>The updates, each about one key. Their operations are usually <see cref="OperationDefinition.IsInternal"/>.</returns>
    IEnumerable<Invocation> FindDue(long nowMs);
}
