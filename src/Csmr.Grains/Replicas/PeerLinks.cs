using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Sends messages to the other replicas of a group, one-way. It drops and counts the messages that it cannot send: the node repeats them.
/// </summary>
internal sealed class PeerLinks
{
    // Orleans queues messages without a limit for a silo that does not read. So a silent peer gets few large messages.
    private const int LargeBytes = 16 << 10;
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    private readonly ILogNode _node;
    private readonly GroupId _group;
    private readonly string _silo;
    private readonly TimeProvider _clock;
    private readonly SiloMap _silos;
    private readonly IGrainFactory _grains;
    private readonly Dictionary<ReplicaId, Peer> _peers = [];
    private Message? _lastMessage;
    private byte[] _lastPacked = [];
    private long _wokeAt;

    public PeerLinks(ILogNode node, GroupId group, string silo, SiloMap silos, IGrainFactory grains, TimeProvider clock)
    {
        (_node, _group, _silo, _silos, _grains, _clock) = (node, group, silo, silos, grains, clock);
    }

    /// <summary>Finds the node of a replica.</summary>
    /// <returns>The node's name; null if neither the configuration nor a message has named it.</returns>
    public string? FindNode(ReplicaId id) =>
        id == _node.Options.Self ? _silo : _node.FindMember(id)?.Node ?? _peers.GetValueOrDefault(id)?.Node;

    /// <summary>Sends a message, if the receiver's silo takes calls.</summary>
    public void Send(in Envelope envelope)
    {
        if (FindPeer(envelope.To) is not { } peer || !_silos.MaySendTo(peer.Node))
        {
            GrainMeter.MessagesDropped.Add();
            return;
        }

        try
        {
            var packed = Pack(envelope.Message);
            if (packed.Length > LargeBytes && !MaySendLarge(peer))
            {
                GrainMeter.MessagesDropped.Add();
                return;
            }

            // One-way: the task is complete at once, also if the message is lost.
            _ = peer.Grain.DeliverAsync(_node.Options.Self.Ordinal, _silo, packed);
        }
        catch (Exception)
        {
            // A fault of a peer or of the network must not stop this replica.
            GrainMeter.MessagesDropped.Add();
        }
    }

    /// <summary>
    /// Checks the sender of a message. After an addition that failed, two nodes may have a replica with the same id. Only the votes of the member count.
    /// </summary>
    /// <returns>Whether the node may take the message.</returns>
    public bool Accept(int from, string node)
    {
        var id = new ReplicaId(from);
        if (FindPeer(id) is not { } peer || (!peer.IsMember && !string.Equals(peer.Node, node, StringComparison.Ordinal)))
        {
            // This replica's configuration may be too old to name the leader. The last sender counts then.
            _peers[id] = peer = Connect(node);
        }

        if (!string.Equals(peer.Node, node, StringComparison.Ordinal))
        {
            return false;
        }

        peer.HeardAt = _clock.GetTimestamp();
        return true;
    }

    /// <summary>Calls all other replicas of the group, one-way.</summary>
    public void Broadcast(Action<IPaxosLogGrain> call)
    {
        foreach (var member in _node.Configuration.Members)
        {
            if (member.Id != _node.Options.Self && FindPeer(member.Id) is { } peer && _silos.Find(peer.Node) is not null)
            {
                call(peer.Grain);
            }
        }
    }

    /// <summary>Finds the node of another replica; null if its server is not in the cluster now.</summary>
    public string? FindRunningNode(ReplicaId id) => FindPeer(id) is { } peer && _silos.Find(peer.Node) is not null ? peer.Node : null;

    /// <summary>Wakes another replica, one-way.</summary>
    public void Wake(ReplicaId id)
    {
        if (FindPeer(id) is { } peer && _silos.Find(peer.Node) is not null)
        {
            _ = peer.Grain.WakeAsync();
        }
    }

    /// <summary>This replica was idle until now. Its peers had little to answer, so they get large messages.</summary>
    public void NoteWake() => _wokeAt = _clock.GetTimestamp();

    /// <summary>Gets the time since the last message of a peer.</summary>
    /// <returns>The time; zero for an unknown replica.</returns>
    public TimeSpan GetSilence(ReplicaId id) => FindPeer(id) is { } peer ? _clock.GetElapsedTime(peer.HeardAt) : TimeSpan.Zero;

    /// <summary>Tests whether a peer's process has ended.</summary>
    /// <returns>Whether the connection was refused. False if the peer has answered, or the time is over.</returns>
    public async Task<bool> IsGoneAsync(ReplicaId id, TimeSpan limit) =>
        FindPeer(id) is { } peer && (await LeaderFinder.AskAsync(peer.Grain, limit, _clock)).IsRefused;

    private Peer? FindPeer(ReplicaId id)
    {
        // The configuration takes precedence over the senders of earlier messages.
        if ((!_peers.TryGetValue(id, out var peer) || !peer.IsMember) && _node.FindMember(id) is { } member)
        {
            _peers[id] = peer = Connect(member.Node, isMember: true);
        }

        return peer;
    }

    private Peer Connect(string node, bool isMember = false) => new(node, _grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, _group))) { IsMember = isMember };

    /// <summary>Limits large messages to a silent peer to one for each second.</summary>
    private bool MaySendLarge(Peer peer)
    {
        if (_clock.GetElapsedTime(Math.Max(peer.HeardAt, _wokeAt)) <= SilenceMax)
        {
            return true;
        }

        if (_clock.GetElapsedTime(peer.LargeSentAt) <= SilenceMax)
        {
            return false;
        }

        peer.LargeSentAt = _clock.GetTimestamp();
        return true;
    }

    /// <summary>Packs a message. If it goes to several peers in turn, it is packed once.</summary>
    private byte[] Pack(Message message)
    {
        if (!ReferenceEquals(message, _lastMessage))
        {
            (_lastMessage, _lastPacked) = (message, MessageCodec.Pack(message));
        }

        return _lastPacked;
    }

    private sealed class Peer(string node, IPaxosLogGrain grain)
    {
        public string Node { get; } = node;

        public IPaxosLogGrain Grain { get; } = grain;

        /// <summary>Whether the configuration names it.</summary>
        public bool IsMember { get; init; }

        public long HeardAt { get; set; }

        public long LargeSentAt { get; set; }
    }
}
