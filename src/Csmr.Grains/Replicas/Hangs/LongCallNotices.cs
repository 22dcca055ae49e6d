using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Hangs;

/// <summary>Tells the other replicas about long calls, and keeps what they tell. Used within the log grain's turns only.</summary>
internal sealed class LongCallNotices(GroupId group, string self, IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan RenewalPause = TimeSpan.FromMilliseconds(500);

    // A server that was killed does not say that its call has ended.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, (LongCall[] Calls, Deadline End)> _heard = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Peer> _peers = new(StringComparer.Ordinal);
    private LongCall[] _own = [];
    private long _version;

    /// <summary>The long calls of this replica and of the others.</summary>
    public LongCall[] All => _heard.Count == 0 ? _own : [.. _own, .. _heard.Values.SelectMany(static heard => heard.Calls)];

    /// <summary>The statuses that the other replicas have given at the last notice.</summary>
    public IEnumerable<ReplicaStatus> Statuses =>
        _peers.Values.Where(static peer => !peer.StatusEnd.IsOver).Select(static peer => peer.Status).OfType<ReplicaStatus>();

    /// <summary>Takes the notice of another replica.</summary>
    public void Note(string node, LongCall[] calls) => _heard[node] = (calls, Deadline.After(Lifetime, clock));

    /// <summary>Sends this replica's long calls if they have changed, or need a renewal.</summary>
    public void Tick(LongCall[] own, IReadOnlyList<Member> members)
    {
        foreach (var (node, heard) in _heard)
        {
            if (heard.End.IsOver)
            {
                _heard.Remove(node);
            }
        }

        if (own != _own && !own.Select(Identify).SequenceEqual(_own.Select(Identify)))
        {
            _version++;
        }

        _own = own;
        for (var i = 0; _version > 0 && i < members.Count; i++)
        {
            if (members[i].Node != self)
            {
                SendIfDue(members[i].Node);
            }
        }
    }

    private static (long, bool) Identify(LongCall call) => (call.Number, call.IsHanging);

    private void SendIfDue(string node)
    {
        if (!_peers.TryGetValue(node, out var peer))
        {
            peer = new Peer();
            _peers.Add(node, peer);
        }

        var isDue = peer.Version != _version || (_own.Length > 0 && peer.Renewal.IsOver);
        if (isDue && peer.Sending.IsCompleted)
        {
            peer.Version = _version;
            peer.Renewal = Deadline.After(RenewalPause, clock);
            peer.Sending = SendAsync(node, peer);
        }
    }

    private async Task SendAsync(string node, Peer peer)
    {
        try
        {
            var replica = grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group));
            var status = await replica.StatusAsync(withDigest: false);
            await replica.NoteLongCallsAsync(self, _own);
            peer.Status = status;
            peer.StatusEnd = Deadline.After(Lifetime, clock);
        }
        catch (Exception)
        {
            // The next renewal tries again.
            peer.Status = null;
        }
    }

    private sealed class Peer
    {
        public long Version { get; set; }

        public Deadline Renewal { get; set; }

        public Task Sending { get; set; } = Task.CompletedTask;

        public ReplicaStatus? Status { get; set; }

        public Deadline StatusEnd { get; set; }
    }
}
