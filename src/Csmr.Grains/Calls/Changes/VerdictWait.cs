using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Changes;

namespace Csmr.Grains.Calls.Changes;

/// <summary>
/// Lets a new follower wait until the groups of its store have decided the steps that they had executed when it came (W4). A gateway may answer an atomic call before the groups
/// know that its steps stay (M7), and followers do not see such steps. Without the wait, the first keys could lack a write that was acknowledged.
/// </summary>
internal sealed class VerdictWait(GroupClient groups, TimeProvider clock)
{
    // A verdict needs all groups of the call. If one of them is gone, followers must still get the keys.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Waits for half of the call's time at most. If a group fails, the read of the keys will say so.</summary>
    public Task RunAsync(FollowedStore store, Deadline call, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(call.Left / 2 < WaitMax ? call.Left / 2 : WaitMax, clock);
        return Task.WhenAll(store.All.Holders.Select(group => WaitAsync(group, deadline, cancellationToken)));
    }

    private async Task WaitAsync(GroupId group, Deadline deadline, CancellationToken cancellationToken)
    {
        var query = new ChangeQuery(null, "", null, 1) { Moves = new MovesQuery(group) }.Pack();
        long? beganMs = null;
        for (var pause = FirstPause; !deadline.IsOver; pause *= 2)
        {
            if ((await groups.AskAsync(group, query, deadline, cancellationToken)).Outcome
                is not { IsDone: true, Fields: [var page, var undecidedSinceMs, ..] })
            {
                return;
            }

            // Later calls do not count. In a busy store, some call is always undecided.
            beganMs ??= ChangePage.Read(page.AsJson()).End.TimeMs;
            if (undecidedSinceMs.AsLong() > beganMs)
            {
                return;
            }

            await Task.Delay(pause < deadline.Left ? pause : deadline.Left, clock, cancellationToken);
        }
    }
}
