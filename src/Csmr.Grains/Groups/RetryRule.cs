using Csmr.Calls;
using Csmr.Grains.Administration.Checkpoints;

namespace Csmr.Grains.Groups;

/// <summary>Who sends a request, and so how long it is repeated.</summary>
internal enum RequestKind : byte
{
    /// <summary>A client's call. The client hears at once that a group is overloaded.</summary>
    Call = 0,

    /// <summary>A step of an administrator's job, as a checkpoint or a move of keys. It waits for the group until its time is over.</summary>
    Job = 1,
}

/// <summary>
/// Decides whether a request that a group has not executed is sent again, and when. All requests go by this rule. (A request that found no leader, or whose leader
/// failed, is sent again by <see cref="RequestQueue"/> until its time is over.)
/// </summary>
internal static class RetryRule
{
    /// <summary>A move of keys takes some milliseconds.</summary>
    public static readonly TimeSpan MovePause = TimeSpan.FromMilliseconds(10);

    /// <summary>A block may be over in a moment: a call that was only slow ends, or a read in front of the request is given up.</summary>
    public static readonly TimeSpan BlockPause = TimeSpan.FromMilliseconds(250);

    /// <summary>A job waits so long for a group that is missing.</summary>
    public static readonly TimeSpan JobBlockLimit = TimeSpan.FromSeconds(20);

    private const int BlocksMax = 3;

    private static readonly TimeSpan OverloadPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan JobPause = TimeSpan.FromMilliseconds(100);

    // A group keeps calls away from keys while a job asks for them. If operations on those keys do not end, the job lets the calls in for most of the time.
    private static readonly TimeSpan JobMovePause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan JobMoveFor = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan JobMoveEvery = TimeSpan.FromSeconds(5);

    /// <summary>The pause before a request is sent again.</summary>
    /// <param name="kind">Who sends it.</param>
    /// <param name="reason">Why the group has not executed the last try.</param>
    /// <param name="mayBeTaken">Whether any group may have taken the request: then all its groups will have an answer.</param>
    /// <param name="waited">How long the request has waited.</param>
    /// <returns>The pause; null if the result is final.</returns>
    public static TimeSpan? PauseAfter(RequestKind kind, NotExecutedReason reason, bool mayBeTaken, TimeSpan waited) => reason switch
    {
        NotExecutedReason.KeysMoving or NotExecutedReason.KeysMoved => kind == RequestKind.Call ? MovePause : JobMovePauseAfter(waited),
        NotExecutedReason.Overloaded or NotExecutedReason.Full when kind == RequestKind.Job => JobPause,
        NotExecutedReason.Overloaded or NotExecutedReason.Full when mayBeTaken => OverloadPause,
        NotExecutedReason.Blocked when kind == RequestKind.Job && waited < JobBlockLimit => BlockPause,
        _ => null,
    };

    /// <summary>Whether a call is sent again after it was blocked so often. Its answer must name the block, and no time-out.</summary>
    public static bool RetriesAfter(int blocks, Deadline deadline) => blocks < BlocksMax && deadline.Left > 4 * BlockPause;

    /// <summary>The pause before a step of a call is sent to the same group again; null if it is not.</summary>
    /// <param name="mayHaveRun">Whether an earlier try may still arrive. Then only an execution tells the outcome.</param>
    /// <param name="blocks">Counts how often it was blocked.</param>
    public static TimeSpan? PauseOfStep(NotExecutedReason reason, bool mayHaveRun, ref int blocks, Deadline deadline) => reason switch
    {
        NotExecutedReason.Blocked => RetriesAfter(++blocks, deadline) ? BlockPause : null,
        NotExecutedReason.Overloaded or NotExecutedReason.Full when mayHaveRun && !deadline.IsOver => OverloadPause,
        _ => null,
    };

    private static TimeSpan JobMovePauseAfter(TimeSpan waited) =>
        waited.TotalSeconds % JobMoveEvery.TotalSeconds < JobMoveFor.TotalSeconds ? JobMovePause : JobMoveEvery - JobMoveFor;
}
