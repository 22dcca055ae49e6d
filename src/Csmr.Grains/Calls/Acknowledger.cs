using Csmr.Calls;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>
/// FS1: frees the open answers of a service that lacks room for them. A group drops them only when a later command acknowledges them, and
/// most groups of a large service may get none for long. So each gets a command without an invocation. Thread-safe.
/// </summary>
/// <param name="session">The session of this gateway's calls without a key.</param>
internal sealed class Acknowledger(GroupClient groups, GatewaySession session, TimeProvider clock)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    // A lack may last, because the answers are those of another gateway.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<string, (Task Sending, Deadline Next)> _rounds = new(StringComparer.Ordinal);

    /// <summary>Begins a round, unless one runs or has just begun.</summary>
    public void Begin(string service)
    {
        lock (_rounds)
        {
            if (!_rounds.TryGetValue(service, out var last) || (last.Sending.IsCompleted && last.Next.IsOver))
            {
                _rounds[service] = (SendAsync(service), Deadline.After(Pause, clock));
            }
        }
    }

    /// <summary>Waits for the round that runs. After it, the gateway knows what each group lacks.</summary>
    public Task WaitAsync(string service)
    {
        lock (_rounds)
        {
            return _rounds.TryGetValue(service, out var last) ? last.Sending : Task.CompletedTask;
        }
    }

    private Task<GroupResult[]> SendAsync(string service)
    {
        var identity = session.Begin(default);

        // Nobody waits for these answers, so they must hold up no acknowledgement.
        session.End(identity.Sequence);
        var command = identity.ToCommand(step: 0, invocation: []);
        var retention = CallLimits.Default.GetOwnRetention(Limit);
        var reached = groups.All.Where(group => group.Group.Service == service && group.Leaders.Known is not null);
        return Task.WhenAll(reached.Select(group => groups.SendOnceAsync(group.Group.Id, command, retention, Limit)));
    }
}
