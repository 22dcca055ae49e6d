namespace Csmr;

/// <summary>
/// A state machine whose costly calls can be computed side by side. With <c>threads</c> in the manifest, a replica prepares calls whose
/// footprints do not conflict, and then commits them in the order of the log.
/// </summary>
public interface IParallelStateMachine : IStateMachine
{
    /// <summary>
    /// Computes a call and changes nothing. Several threads call it at once, while nothing writes. Read only what the call's footprint
    /// names: other calls may be committed before this one. The result may never be committed.
    /// </summary>
    /// <param name="invocation">The operation and its arguments.</param>
    /// <param name="context">The log entry of the operation.</param>
    /// <returns>The result. If it is null, or if the method throws, <see cref="IStateMachine.Apply"/> executes the call.</returns>
    IPreparedCall? Prepare(Invocation invocation, in ApplyContext context);
}

/// <summary>A call that is computed, and has not changed the state yet.</summary>
public interface IPreparedCall
{
    /// <summary>
    /// Writes the changes, and takes the next versions or other numbers that all keys share. One thread calls it, once at most.
    /// </summary>
    /// <returns>The outcome. It and the new state must be those that <see cref="IStateMachine.Apply"/> would give now.</returns>
    Outcome Commit();
}
