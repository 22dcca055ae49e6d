using Csmr.Calls;
using Csmr.Replication.Machine;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>A leader that tries to switch its group's build, and announces that until it has. The gateway's waiting is the real one.</summary>
internal sealed class Rollout
{
    private const long RetryMs = 500;

    private readonly PeerCluster _cluster;
    private readonly PeerGroup _group;
    private readonly FakeTimeProvider _clock;
    private readonly ExpectedSwitches _gateway;
    private RequestId _try;
    private long _triedAtMs;

    public Rollout(PeerCluster cluster, PeerGroup group)
    {
        _cluster = cluster;
        _group = group;
        _clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(cluster.NowMs));
        _gateway = new ExpectedSwitches(TimeSpan.FromSeconds(5), _clock);
        Try();
    }

    public bool IsDone { get; private set; }

    /// <summary>Whether the gateway holds the group's calls back.</summary>
    public bool HoldsCalls()
    {
        _clock.SetUtcNow(DateTimeOffset.FromUnixTimeMilliseconds(_cluster.NowMs));
        return _gateway.IsAwaited(_group.Plan.Id, Follow() ? null : ("first", "next"));
    }

    /// <summary>Tries again if the last try was refused. Returns whether the group has switched.</summary>
    public bool Follow()
    {
        var reply = _group.Leader.FindAwaited(_try);
        IsDone |= reply?.Outcome is not null;
        if (!IsDone && reply?.Kind != CommandReplyKind.Waiting && _cluster.NowMs >= _triedAtMs + RetryMs)
        {
            Try();
        }

        return IsDone;
    }

    private void Try()
    {
        _try = _cluster.SwitchBuild(_group);
        _triedAtMs = _cluster.NowMs;
    }
}
