namespace Csmr.Machines;

/// <summary>
/// A state machine whose reads depend on <see cref="ApplyContext.TimeMs"/>. A read gets the time of the last entry. If the present time would give another answer, the read goes through
/// the log. So no caller sees what has ended, and what a caller has seen end does not come back under a leader with a slower clock.
/// </summary>
public interface IAgingStateMachine : IStateMachine
{
    /// <summary>Whether a read may meet something that has ended by a time. It may be true too often.</summary>
    bool MayMeetEnded(Invocation read, long nowMs);
}
