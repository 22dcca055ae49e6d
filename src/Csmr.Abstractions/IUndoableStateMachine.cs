namespace Csmr;

/// <summary>
/// A state machine that can roll back single updates. An atomic operation over several services rolls its steps back if one of them is refused. Without this interface (and without
/// <see cref="IDivisibleStateMachine"/>) the whole state is saved for that before each step.
/// </summary>
public interface IUndoableStateMachine : IStateMachine
{
    /// <summary>Saves the state that an update is about to change, and leaves it as it is. Called just before <see cref="IStateMachine.Apply"/>.</summary>
    /// <param name="invocation">The update.</param>
    /// <param name="context">The entry.</param>
    /// <returns>The bytes that <see cref="PutBack"/> needs.</returns>
    ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context);

    /// <summary>
    /// Rolls an update back. Updates of other keys may have been applied since, and the machine may have been raised to a later version. Of several updates, the last one goes first.
    /// Numbers that the update drew (versions, tokens, job numbers) stay drawn, so that no number is given twice.
    /// </summary>
    /// <param name="saved">The bytes that <see cref="Save"/> gave.</param>
    void PutBack(ReadOnlyMemory<byte> saved);
}
