namespace Csmr.Machines;

/// <summary>A machine of the platform that gives out growing numbers: versions, fencing tokens, or indexes.</summary>
/// <remarks>
/// R10: a checkpoint does not know the numbers that were given after it, and the cluster that has given them may be lost. But no group gives
/// a million numbers a second. So all of them are below the time of the restore in microseconds, which JavaScript can still count exactly.
/// </remarks>
public interface INumberingStateMachine
{
    /// <summary>Lets a restored machine go on after a number. It follows <see cref="IItemizedStateMachine.Succeed"/>.</summary>
    void SkipNumbers(long last);
}
