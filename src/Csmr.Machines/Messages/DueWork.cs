namespace Csmr.Machines.Messages;

/// <summary>The answers of an update that is due without a call (<see cref="ITimedStateMachine"/>).</summary>
public static class DueWork
{
    /// <summary>MS6: its log entry has no steps left. Nothing has changed, and the update is still due.</summary>
    public static Outcome Deferred { get; } = Outcome.Refused("entry.no-steps-left", "The update waits for a later log entry.");

    public static bool IsDeferred(Outcome? outcome) => outcome is { IsDone: false } && outcome.Code == Deferred.Code;
}
