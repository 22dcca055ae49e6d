using Csmr.Replication.Lanes;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Lanes;

/// <summary>A journal whose records become durable one by one, when the test says so.</summary>
internal sealed class LaneDisk(int lanes)
{
    private readonly LaneRecords _lanes = new(new GroupId("log"), lanes);
    private readonly List<(GroupId Group, JournalRecord Record)> _records = [];

    public int Written => _records.Count;

    public int Durable { get; set; }

    public void Crash() => _records.RemoveRange(Durable, Written - Durable);

    public IReadOnlyList<JournalRecord> Recover() => _lanes.Recover(Read);

    public void Append(IReadOnlyList<JournalRecord> records) => _records.AddRange(
        _lanes.Split(records).SelectMany(one => one.Records.Select(record => (_lanes.Names[one.Lane], record with { Lane = 0 }))));

    public ChosenEntries ReadChosen(JournalRead read)
    {
        var journal = new SimulatedJournal();
        journal.Reset([.. _records.Take(Durable).Where(one => one.Group == _lanes.Names[read.Lane]).Select(static one => one.Record)]);
        return journal.ReadChosen(read.First, keptSlots: 10);
    }

    private IReadOnlyList<JournalRecord> Read(GroupId group)
    {
        List<JournalRecord> all = [.. _records.Where(one => one.Group == group).Select(static one => one.Record)];
        var last = all.FindLastIndex(static record => record.Kind.IsStart());
        var kept = all.Take(last).Where(record => record.Kind == JournalRecordKind.Accepted && record.Slot > all[last].Slot);
        return last < 0 ? [] : [all[last], .. kept, .. all.Skip(last + 1)];
    }
}
