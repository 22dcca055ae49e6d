using Csmr.Calls;
using Csmr.Grains.Routing;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS1: knows whether a replica or one of its peers is full. One full replica is enough, because it cannot leave out an entry that the
/// others have. Used within the log grain's turns only.
/// </summary>
/// <param name="findOwn">Finds this replica's shortage.</param>
internal sealed class ReplicaRoom(ILogNode node, string silo, PeerLinks peers, Func<Shortage?> findOwn, TimeProvider clock)
{
    private static readonly TimeSpan ReportPause = TimeSpan.FromSeconds(1);

    // A replica that is down or removed holds nothing up.
    private static readonly TimeSpan ReportLife = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (Shortage Shortage, Deadline End)> _ofPeers = new(StringComparer.Ordinal);
    private Shortage? _reported;
    private Deadline _nextReport;

    /// <summary>The worst shortage of the group; null if all its replicas have room.</summary>
    public Shortage? Shortage => _ofPeers.Count == 0
        ? findOwn()
        : _ofPeers.Values.Select(static peer => peer.Shortage).Aggregate(findOwn(), Shortage.Worse);

    public void NotePeer(string peer, Shortage? shortage)
    {
        if (shortage is null)
        {
            _ofPeers.Remove(peer);
        }
        else
        {
            _ofPeers[peer] = (shortage, Deadline.After(ReportLife, clock));
        }
    }

    public void Tick()
    {
        foreach (var (peer, report) in _ofPeers)
        {
            if (report.End.IsOver)
            {
                _ofPeers.Remove(peer);
            }
        }

        var own = findOwn();
        var isDue = own?.IsSevere != _reported?.IsSevere || (own is not null && _nextReport.IsOver);
        if (isDue && node.InForce.Level >= Levels.TellsShortages)
        {
            _reported = own;
            _nextReport = Deadline.After(ReportPause, clock);
            peers.Broadcast(peer => _ = peer.NoteShortageAsync(silo, own));
        }
    }
}
