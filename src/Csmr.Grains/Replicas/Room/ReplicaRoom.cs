using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS1 to FS3: knows whether a group is full, from the reports of its replicas. One replica without memory is enough, because it could not
/// start again. A replica without disk only stops until there is room, so there a majority decides. Used within the log grain's turns only.
/// </summary>
/// <param name="findOwn">Finds this replica's shortages.</param>
internal sealed class ReplicaRoom(ILogNode node, string silo, PeerLinks peers, Func<RoomReport> findOwn, TimeProvider clock)
{
    private static readonly TimeSpan ReportPause = TimeSpan.FromSeconds(1);

    // A replica that is down or removed holds nothing up.
    private static readonly TimeSpan ReportLife = TimeSpan.FromSeconds(10);

    // The batches that a gateway has sent before it hears of a lack arrive within this time.
    private static readonly TimeSpan WarningTime = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<string, (RoomReport Report, Deadline End)> _ofPeers = new(StringComparer.Ordinal);
    private RoomReport _reported;
    private Deadline _nextReport;
    private Lacks _warnedOf;
    private Deadline _warningEnd;

    /// <summary>The worst shortage of the group; null if it has room.</summary>
    public Shortage? Shortage
    {
        get
        {
            var own = FindOwn();
            if (own.HasRoom && _ofPeers.Count == 0)
            {
                return null;
            }

            var ofMemory = _ofPeers.Values.Select(static peer => peer.Report.Memory).Aggregate(own.Memory, Shortage.Worse);
            var voters = node.Configuration.Members.Where(static member => !member.IsLearner);
            return Shortage.Worse(ofMemory, RoomReport.JudgeDisks([.. voters.Select(member => FindReport(member, own))]));
        }
    }

    /// <summary>
    /// FS4: refuses batches for a moment when the service has begun to lack room for answers. A gateway knows only what each group has told
    /// it, so the first batches of all other groups would still add theirs.
    /// </summary>
    public GroupReply? Warn()
    {
        var shortage = Shortage;
        var lacks = (shortage?.Lacks ?? Lacks.None) & (Lacks.Keys | Lacks.Sessions | Lacks.OpenAnswers);
        _warningEnd = _warnedOf.HasFlag(lacks) ? _warningEnd : Deadline.After(WarningTime, clock);
        _warnedOf = lacks;
        return lacks == Lacks.None || _warningEnd.IsOver ? null : GroupReply.Overloaded with { Shortage = shortage };
    }

    public void NotePeer(string peer, RoomReport report)
    {
        if (report.HasRoom)
        {
            _ofPeers.Remove(peer);
        }
        else
        {
            _ofPeers[peer] = (report, Deadline.After(ReportLife, clock));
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

        var own = FindOwn();
        if (!own.IsAsGraveAs(_reported) || (!own.HasRoom && _nextReport.IsOver))
        {
            _reported = own;
            _nextReport = Deadline.After(ReportPause, clock);
            peers.Broadcast(peer => _ = peer.NoteShortageAsync(silo, own.Memory, own.Disk));
        }
    }

    // Until the upgrade is finished, a group takes all writes that the old release takes.
    private RoomReport FindOwn() => node.InForce.Level >= Levels.RefusesWhenFull ? findOwn() : default;

    private RoomReport? FindReport(Member member, RoomReport own)
    {
        if (member.Id == node.Options.Self)
        {
            return own;
        }

        return peers.FindRunningNode(member.Id) is { } running ? _ofPeers.GetValueOrDefault(running).Report : null;
    }
}
