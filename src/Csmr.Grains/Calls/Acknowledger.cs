using Csmr.Calls;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>
/// FS1: frees the open answers of a service that lacks room for them. A group drops them only when a later command acknowledges them, and
/// most groups of a large service may get none for long. So each group with long answers of this gateway gets a command without an
/// invocation. Thread-safe.
/// </summary>
/// <param name="session">The session of this gateway's calls without a key.</param>
internal sealed class Acknowledger(GroupClient groups, GatewaySession session)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Task> _rounds = new(StringComparer.Ordinal);

    // For each such group: its long answers belong to calls below one number, and it was told of the calls below another.
    private readonly Dictionary<GroupConnection, (long Below, long Told)> _open = [];

    /// <summary>Begins a round, unless one runs.</summary>
    public void Begin(string service)
    {
        lock (_rounds)
        {
            if (_rounds.GetValueOrDefault(service) is null or { IsCompleted: true })
            {
                _rounds[service] = SendAsync(service);
            }
        }
    }

    /// <summary>Waits for the round that runs. A call behind it may find room.</summary>
    public Task WaitAsync(string service)
    {
        lock (_rounds)
        {
            return _rounds.GetValueOrDefault(service, Task.CompletedTask);
        }
    }

    private Task<GroupResult[]> SendAsync(string service)
    {
        var identity = session.Begin(default);

        // Nobody waits for these answers, so they must hold up no acknowledgement.
        session.End(identity.Sequence);
        var command = identity.ToCommand(step: 0, invocation: []);
        var retention = CallLimits.Default.GetOwnRetention(Limit);
        var due = groups.All.Where(group => group.Group.Family == service && group.Leaders.Known is not null && IsDue(group, identity));
        return Task.WhenAll(due.Select(group => groups.SendOnceAsync(group.Group.Id, command, retention, Limit)));
    }

    private bool IsDue(GroupConnection group, in RequestIdentity now)
    {
        var (below, told) = _open.GetValueOrDefault(group);
        below = group.Leaders.Shortage.TakeLongReplies() ? now.Sequence : below;
        var isDue = told < below && told < now.AcknowledgedBelow;
        _open[group] = (below, isDue ? now.AcknowledgedBelow : told);
        return isDue;
    }
}
