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

    private readonly Dictionary<string, (RoomReport Report, Deadline End)> _ofPeers = new(StringComparer.Ordinal);
    private readonly AnswerWarning _warning = new(clock);
    private RoomReport _reported;
    private Deadline _nextReport;

    /// <summary>The pools of answers at their second marks. The leader refuses their new commands itself. It is as of the last <see cref="Warn"/>.</summary>
    public Lacks Refused { get; private set; }

    /// <summary>The worst shortage of the group; null if it has room.</summary>
    public Shortage? Shortage
    {
        get
        {
            var own = findOwn();
            if (own.HasRoom && _ofPeers.Count == 0)
            {
                return null;
            }

            var ofMemory = _ofPeers.Values.Select(static peer => peer.Report.Memory).Aggregate(own.Memory, Shortage.Worse);
            var voters = node.Configuration.Members.Where(static member => !member.IsLearner);
            return Shortage.Worse(ofMemory, RoomReport.JudgeDisks([.. voters.Select(member => FindReport(member, own))]));
        }
    }

    /// <summary>Finds the refusal of a whole batch (<see cref="AnswerWarning"/>); null if it goes on.</summary>
    public GroupReply? Warn(byte[] batch)
    {
        var shortage = Shortage;
        var lacks = shortage?.Lacks ?? Lacks.None;
        Refused = (lacks.HasFlag(Lacks.AcceptedCalls) ? Lacks.OpenAnswers : Lacks.None)
            | (lacks.HasFlag(Lacks.Sessions) ? Lacks.Keys | Lacks.Sessions : Lacks.None);
        return _warning.Refuses(batch, lacks) ? GroupReply.Overloaded with { Shortage = shortage } : null;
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

        var own = findOwn();
        if (!own.IsAsGraveAs(_reported) || (!own.HasRoom && _nextReport.IsOver))
        {
            _reported = own;
            _nextReport = Deadline.After(ReportPause, clock);
            peers.Broadcast(peer => _ = peer.NoteShortageAsync(silo, own.Memory, own.Disk));
        }
    }

    private RoomReport? FindReport(Member member, RoomReport own)
    {
        if (member.Id == node.Options.Self)
        {
            return own;
        }

        return peers.FindRunningNode(member.Id) is { } running ? _ofPeers.GetValueOrDefault(running).Report : null;
    }
}
