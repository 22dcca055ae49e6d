using Csmr.Grains.Routing;
using Csmr.Machines;

namespace Csmr.Grains.Administration;

/// <summary>
/// Finds the queues of one group that have dead jobs, or jobs that no worker takes. It compares the figures of the group's leader over
/// time, so it does not matter at which gateways the workers ask. Not thread-safe.
/// </summary>
internal sealed class QueueInspection(GroupId group, TimeProvider clock)
{
    /// <summary>The most queues that a report names.</summary>
    public const int NamedMax = 5;

    // Further queues without a worker are found when these have got one.
    private const int WatchedMax = 10_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private Dictionary<(GroupId?, string?), (long Progress, long Since)> _unattended = [];

    /// <summary>The last figures of all queues together.</summary>
    public QueueFigures Total { get; private set; }

    /// <summary>Takes the next figures of all queues.</summary>
    public QueueReport Inspect(IEnumerable<QueueFigures> queues)
    {
        var now = clock.GetTimestamp();
        var earlier = _unattended;
        var named = new List<TroubledQueue>();
        var troubled = 0;
        var allUntaken = 0L;
        _unattended = [];
        Total = default;
        foreach (var queue in queues)
        {
            Total = Total.Add(queue);
            var key = (queue.OriginalGroup, queue.Name);
            var since = earlier.TryGetValue(key, out var seen) && seen.Progress == queue.Progress ? seen.Since : now;
            if (queue.Unattended > 0 && _unattended.Count < WatchedMax)
            {
                _unattended[key] = (queue.Progress, since);
            }

            var untaken = clock.GetElapsedTime(since, now) >= Patience ? queue.Unattended : 0;
            if (untaken > 0 || queue.Failed > 0)
            {
                troubled++;
                allUntaken += untaken;
                named.Add(new TroubledQueue((queue.OriginalGroup ?? group).Name, queue.Name!, queue.Failed, untaken, queue.IsPaused));
                named = [.. named.OrderByDescending(static one => one.Dead + one.Untaken).Take(NamedMax)];
            }
        }

        var deadJobs = new DeadJobs(group.Name, clock.GetUtcNow().ToUnixTimeMilliseconds(), Total.Failed);
        return new QueueReport(deadJobs, allUntaken, troubled, [.. named]);
    }
}
