using Csmr.Replication.Lanes;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Lanes;

/// <summary>The journal of one group with lanes, within the journal of its silo.</summary>
internal sealed class LaneJournal(IJournal journal, GroupId id, int lanes) : IJournal
{
    private readonly LaneRecords _lanes = new(id, lanes);
    private readonly Task[] _lastAppends = [.. Enumerable.Repeat(Task.CompletedTask, lanes)];

    public IJournalFiles? Files => journal.Files;

    public IReadOnlyList<JournalRecord> Recover(GroupId group) => _lanes.Recover(journal.Recover);

    public Task AppendAsync(GroupId group, IReadOnlyList<JournalRecord> records)
    {
        foreach (var (lane, ofLane) in _lanes.Split(records))
        {
            _lastAppends[lane] = journal.AppendAsync(_lanes.Names[lane], ofLane);
        }

        return Task.WhenAll(_lastAppends);
    }

    public long HeldBytes(GroupId group) => _lanes.Names.Max(journal.HeldBytes);

    public void KeepEntries(GroupId group, long bytes)
    {
        foreach (var name in _lanes.Names)
        {
            journal.KeepEntries(name, bytes);
        }
    }

    public ChosenEntries ReadChosen(GroupId group, JournalRead read, long reachBytes) =>
        journal.ReadChosen(_lanes.Names[read.Lane], read, reachBytes);

    public bool HoldsRetired(GroupId group) => _lanes.Names.Any(journal.HoldsRetired);
}
