using Csmr.Replication.Ports;

namespace Csmr.Replication.Lanes;

/// <summary>How a journal stores a group with lanes: the first lane under the group's name, and lane 1 as <c>name~1</c>.</summary>
public sealed class LaneRecords(GroupId group, int lanes)
{
    /// <summary>The name of each lane in the journal.</summary>
    public IReadOnlyList<GroupId> Names { get; } =
        [group, .. Enumerable.Range(1, lanes - 1).Select(lane => new GroupId(FormattableString.Invariant($"{group}~{lane}")))];

    /// <summary>Gets the group to which a name in the journal belongs.</summary>
    public static GroupId GetGroup(GroupId lane) => new(lane.Name.Split('~')[0]);

    /// <summary>Reads the records of all lanes, and gives each its lane.</summary>
    public IReadOnlyList<JournalRecord> Recover(Func<GroupId, IReadOnlyList<JournalRecord>> read) =>
    [
        .. Names
            .SelectMany((name, lane) => read(name).Select(record => record with { Lane = (byte)lane }))
            .Where(static record => record.Lane == 0 || record.Kind != JournalRecordKind.Removed),
    ];

    /// <summary>Sorts records by their lanes, in the order of writing. A removal is for all lanes.</summary>
    public IEnumerable<(int Lane, List<JournalRecord> Records)> Split(IReadOnlyList<JournalRecord> records)
    {
        // The first lane comes last, because its removal says that nothing is left.
        for (var lane = lanes - 1; lane >= 0; lane--)
        {
            if (records.Where(record => record.Lane == lane || record.Kind == JournalRecordKind.Removed).ToList() is [_, ..] ofLane)
            {
                yield return (lane, ofLane);
            }
        }
    }
}
