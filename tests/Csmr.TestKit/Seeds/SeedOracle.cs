using Csmr.Replication.Paxos;
using Csmr.Replication.Seeds;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Seeds;

/// <summary>Checks the rules Y1 to Y4 of <c>docs/inside/invariants.md</c> by what the seeds send and answer.</summary>
/// <param name="seeds">The number of seeds.</param>
/// <param name="keepsMajority">Whether the faults leave the table a quorum of disks at all times.</param>
internal sealed class SeedOracle(int seeds, bool keepsMajority)
{
    private readonly Dictionary<(ulong Table, ReplicaId Id), string> _disks = [];
    private readonly Dictionary<(ulong Table, long Version), ulong> _writers = [];
    private readonly HashSet<ulong> _refused = [];
    private readonly Dictionary<ulong, long> _versions = [];

    /// <summary>The newest version of each table that has answered.</summary>
    public IReadOnlyDictionary<ulong, long> Versions => _versions;

    public static void Require(bool holds, string rule, string otherwise)
    {
        if (!holds)
        {
            throw new ViolationException(rule, otherwise);
        }
    }

    public void OnSent(SimulatedSeed seed, PeerMessage message)
    {
        if (message.Message is Promise or Accepted or Prepare or Accept)
        {
            _disks.TryAdd((message.Table, message.From), seed.Disk.Disk);
            Require(_disks[(message.Table, message.From)] == seed.Disk.Disk, "Y1", "a second disk votes under one id");

            // If a snapshot is ahead of the journal, a replica reports its slots at the start. It has taken no message for that.
            var isUnasked = message.Message is Accepted { Round: 0, HeardMs: 0 };
            Require(!seed.Disk.IsOlderCopy || isUnasked, "Y3", "an older copy of a disk votes");
        }
    }

    public void OnReport(SeedReport report) =>
        Require(report.Replica is null || report.Replica.Configuration.Quorum > seeds / 2, "Y2", "a minority of the seeds is a quorum");

    /// <summary>Checks an answer. All writes go to one row, whose name is the id of the write.</summary>
    /// <param name="request">The request.</param>
    /// <param name="before">The <see cref="Versions"/> at the time when the request was sent.</param>
    /// <param name="answer">The answer.</param>
    public void OnAnswer(TableRequest request, IReadOnlyDictionary<ulong, long> before, TableAnswer answer)
    {
        Require(answer.Version >= before.GetValueOrDefault(answer.Table), "Y2", "an answer lacks a write that was answered before");
        _versions[answer.Table] = Math.Max(answer.Version, _versions.GetValueOrDefault(answer.Table));
        Require(!keepsMajority || _versions.Count == 1, "Y4", "the seeds have given up a table that had a quorum");
        if (request.Command is WriteRow write && request.Table == answer.Table)
        {
            if (answer.IsDone)
            {
                NoteWriter(answer.Table, write.Version + 1, write.Id);
            }
            else
            {
                _refused.Add(write.Id);
                Require(_writers.GetValueOrDefault((answer.Table, write.Version + 1)) != write.Id, "Y2", "a write is done and refused");
            }
        }
        else
        {
            Require(!answer.IsDone, "Y2", "a command for another table is executed");
            Require(answer.Rows.Count == Math.Min(answer.Version, 1), "Y2", "the row is lost");
            if (answer.Rows is [var row])
            {
                NoteWriter(answer.Table, answer.Version, ulong.Parse(row.Name));
            }
        }
    }

    private void NoteWriter(ulong table, long version, ulong id)
    {
        _writers.TryAdd((table, version), id);
        Require(_writers[(table, version)] == id, "Y2", "two writes have made one version");
        Require(!_refused.Contains(id), "Y2", "a write is done and refused");
    }
}
