using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Seeds;

/// <summary>
/// One of the seeds that keep the membership table, as pure code. It decides which replica the seed runs: the one on its disk, a new one
/// in a table that exists, or one of a new table. The seeds ask each other for reports to find out. Each method is one step; not
/// thread-safe.
/// </summary>
/// <remarks>
/// To drop a replica is always safe, because it is the same as a lost disk. So a wrong or late report can cost time, but never a write.
/// </remarks>
public sealed class SeedNode
{
    private const int AskTicks = 10;
    private const int UrgentAskTicks = 2;
    private const int FreshTicks = 60;
    private const int ReportedMarks = 8;

    private readonly SeedOptions _options;
    private readonly ISeedHost _host;
    private readonly string[] _others;
    private readonly Dictionary<string, Heard> _heard = new(StringComparer.Ordinal);
    private SeedReplica? _replica;
    private bool _isClearing;
    private ulong _draw;
    private long _ticks;
    private int _hopelessTicks;

    /// <summary>Starts a seed. Its first tick begins the work.</summary>
    /// <param name="options">The options.</param>
    /// <param name="host">The host.</param>
    /// <param name="records">The records of its journal.</param>
    /// <param name="snapshot">Its newest whole snapshot; empty for none.</param>
    public SeedNode(SeedOptions options, ISeedHost host, IReadOnlyList<JournalRecord> records, ReadOnlyMemory<byte> snapshot)
    {
        (_options, _host, _draw) = (options, host, host.Draw());
        _others = [.. options.Seeds.Where(seed => seed != options.Name)];
        Recover(records, snapshot.IsEmpty ? null : SeedSnapshot.Read(snapshot));
    }

    /// <summary>How far the seed takes part.</summary>
    public SeedStage Stage => Joined is not null ? SeedStage.Member
        : _replica is not null || _isClearing ? SeedStage.Beginning
        : SeedStage.Empty;

    /// <summary>Whether the seed leads.</summary>
    public bool IsLeading => _replica?.Node.Status.Role == NodeRole.Leader;

    /// <summary>Whether the seed votes, and has heard from a leader.</summary>
    public bool IsVoting => Joined?.Node.Status is { Leader: not null, Role: NodeRole.Follower or NodeRole.Leader };

    private SeedReplica? Joined => _replica is { Table: not 0 } ? _replica : null;

    /// <summary>One tick has passed.</summary>
    public void Tick()
    {
        _replica?.Tick();
        var isCalm = Joined?.Node is { Status.Leader: not null } node && node.Configuration.Voters.Count == _options.Seeds.Count;
        if (_ticks++ % (isCalm ? AskTicks : UrgentAskTicks) == 0)
        {
            Array.ForEach(_others, Ask);
        }

        if (_ticks % _options.MarkTicks == 0)
        {
            Mark(static history => history.Renew());
        }

        _hopelessTicks = IsHopeless() ? _hopelessTicks + 1 : 0;
        if (_hopelessTicks >= _options.GiveUpTicks)
        {
            Drop(Joined is null ? null : "too many seeds have lost their data, so its membership table cannot be used any more");
        }
        else if (_replica?.Node.Status.Role == NodeRole.DiskLost)
        {
            Drop(reason: null);
        }
        else if (Stage == SeedStage.Empty && _others.All(seed => FindFresh(seed) is { Report.Replica: null }))
        {
            Begin(new ReplicaId(_options.Seeds.Index().First(seed => seed.Item == _options.Name).Index), ticket: null);
        }
    }

    /// <summary>A message of another seed has arrived.</summary>
    /// <param name="seed">The sender's name.</param>
    /// <param name="message">The message.</param>
    public void Receive(string seed, PeerMessage message)
    {
        // Y3: the sender's first report tells whether this disk is an older copy.
        if (_heard.ContainsKey(seed))
        {
            _replica?.Receive(seed, message);
        }
    }

    /// <summary>Answers another seed's request for a report.</summary>
    /// <param name="request">The request.</param>
    /// <returns>The report.</returns>
    public SeedReport Report(ReportRequest request)
    {
        if (Joined is not { Node: var node } replica)
        {
            return new SeedReport(Stage, _draw, Replica: null);
        }

        var history = _host.History;
        return new SeedReport(Stage, _draw, new ReplicaReport(
            replica.Id,
            node.Ticket!,
            node.Configuration,
            history?.Disk ?? "",
            [.. history?.Past.TakeLast(ReportedMarks) ?? []],
            DiskMark.TryParse(history?.Others.GetValueOrDefault(request.Disk))));
    }

    /// <summary>Takes a server's request.</summary>
    /// <param name="request">The request.</param>
    /// <param name="answer">Takes the answer, in this step or a later one. It must not call the node.</param>
    public void Serve(TableRequest request, Action<SeedMessage> answer)
    {
        if (Joined is { } replica)
        {
            replica.Serve(request, answer);
        }
        else
        {
            answer(new NotLeading(Stage));
        }
    }

    /// <summary>The process is about to end. If the seed leads, it asks another one to take over.</summary>
    public void HandOver() => _replica?.HandOver();

    // A disk that is not used stays as it is until the seed begins anew. So a start with a wrong list of seeds destroys nothing.
    private void Recover(IReadOnlyList<JournalRecord> records, SeedSnapshot? snapshot)
    {
        var start = records.FirstOrDefault(static record => record.Kind is JournalRecordKind.Base or JournalRecordKind.Formed);
        if (start.Payload.IsEmpty)
        {
            return;
        }

        var first = start.Kind == JournalRecordKind.Base ? Formation.ReadTicket(start).Configuration : Formation.ReadConfiguration(start);
        var seeds = first.Members.Select(static member => member.Node).ToArray();
        if (!seeds.SequenceEqual(_options.Seeds, StringComparer.Ordinal))
        {
            Drop($"they belong to the seeds {string.Join(", ", seeds)}");
        }
        else if (start.Slot > (snapshot?.Slot ?? Slot.None))
        {
            Drop("its snapshot is missing or damaged");
        }
        else
        {
            var id = PaxosNode.ReadOwner(records)!.Value.Id;
            _replica = new SeedReplica(_options, _host, id, ticket: null, records, snapshot, ListVoting);
        }
    }

    private void Begin(ReplicaId id, JoinTicket? ticket)
    {
        _isClearing = true;
        _host.Clear(() =>
        {
            (_isClearing, _replica) = (false, new SeedReplica(_options, _host, id, ticket, [], snapshot: null, ListVoting));
            _replica.Tick();
        });
    }

    private void Drop(string? reason)
    {
        _replica?.Stop();
        (_replica, _draw, _hopelessTicks) = (null, _host.Draw(), 0);
        if (reason is not null)
        {
            _host.Log($"Seed {_options.Name} does not use its data: {reason}. It starts without them.", isWarning: true);
        }
    }

    private void Ask(string seed)
    {
        var (askedAt, replica, configuration) = (_ticks, Joined, Joined?.Node.Configuration);
        _host.Ask(seed, new ReportRequest((replica is null ? null : _host.History?.Disk) ?? ""), report =>
        {
            if (_heard.GetValueOrDefault(seed) is { } newer && newer.AskedAt > askedAt)
            {
                return;
            }

            _heard[seed] = new Heard(report, askedAt);
            if (Stage == SeedStage.Empty && report.Replica is { } other)
            {
                Join(other);
            }
            else if (replica is not null && replica == _replica)
            {
                Check(replica, seed, report.Replica);
                if (replica == _replica && configuration == replica.Node.Configuration)
                {
                    Repair(replica, seed, report);
                }
            }
        });
    }

    private void Join(ReplicaReport other)
    {
        if (other.Configuration.Members.FirstOrDefault(member => member.Node == SeedRepair.NameReplica(_options.Name, _draw)) is { } own)
        {
            _host.Log($"Seed {_options.Name} has no data. It copies the membership table from the other seeds.", isWarning: true);
            Begin(own.Id, other.Ticket);
        }
    }

    private void Check(SeedReplica replica, string seed, ReplicaReport? other)
    {
        if (other?.Table != replica.Table)
        {
            return;
        }

        if (other.Remembered is { } mark && _host.History is { } history && !DiskMark.IsKnown(history.Past, mark))
        {
            Drop($"they are an older copy, and seed {seed} remembers a later state");
        }
        else if (SeedRepair.IsRemoved(replica.Id, other.Configuration))
        {
            Drop("the other seeds have replaced them");
        }
        else
        {
            Mark(history => history.Remember(other.Disk, other.Marks));
        }
    }

    private void Repair(SeedReplica replica, string seed, SeedReport report)
    {
        var current = replica.Node.Configuration;
        if (replica.Node.Status.IsServing && SeedRepair.FindNext(current, replica.Table, _options.Seeds.Count, seed, report) is { } next
            && replica.TryChange(next) && next.Voters.Count != current.Voters.Count)
        {
            var isLost = next.Voters.Count < current.Voters.Count;
            _host.Log(isLost ? $"Seed {seed} has lost its data. The seeds replace it." : $"Seed {seed} votes again.", isLost);
        }
    }

    private void Mark(Action<IDiskHistory> change)
    {
        try
        {
            if (Joined is not null && _host.History is { } history)
            {
                change(history);
            }
        }
        catch (IOException)
        {
            // The disk is full. The last marks stay valid, and the journal logs the fault.
        }
    }

    /// <summary>
    /// Y4: whether all seeds answer, and this replica can never have a leader. Either the voters that still have their data are no quorum,
    /// or the formation does not end, because a seed has lost its disk in the middle of it.
    /// </summary>
    private bool IsHopeless()
    {
        if (_replica is null || _replica.Node.Status.IsServing || !Array.TrueForAll(_others, seed => FindFresh(seed) is not null))
        {
            return false;
        }

        var (table, others) = (_replica.Table, _heard.Values.Select(static heard => heard.Report.Replica).OfType<ReplicaReport>());
        if (table == 0)
        {
            return !others.Any();
        }

        var newest = others.Where(other => other.Table == table).Select(static other => other.Configuration)
            .Append(_replica.Node.Configuration).MaxBy(static configuration => configuration.Number)!;
        return newest.Members.Count(member => !member.IsLearner && !HasLost(member)) < newest.Quorum;

        bool HasLost(Member member) => _heard.GetValueOrDefault(SeedRepair.GetSeed(member)) is { } heard
            ? SeedRepair.HasLost(heard.Report, table, member)
            : member.Id != _replica.Id;
    }

    private Heard? FindFresh(string seed) =>
        _heard.GetValueOrDefault(seed) is { } heard && _ticks - heard.AskedAt <= FreshTicks ? heard : null;

    private string[] ListVoting() =>
    [
        .. _replica!.Node.Configuration.Members
            .Where(member => !member.IsLearner && (member.Id == _replica.Id
                || (FindFresh(SeedRepair.GetSeed(member)) is { } heard && SeedRepair.Has(heard.Report, _replica.Table, member))))
            .Select(SeedRepair.GetSeed),
    ];

    /// <summary>A seed's newest report, and the tick in which it was asked for.</summary>
    private sealed record Heard(SeedReport Report, long AskedAt);
}
