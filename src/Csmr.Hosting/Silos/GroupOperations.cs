using Csmr.Composition.Plans;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Hosting.Silos;

/// <summary>Finds out which operations reach a group, and whether a replica has stored calls.</summary>
internal static class GroupOperations
{
    /// <summary>Finds the operations that reach a group.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="group">The group.</param>
    /// <returns>The names of the operations, in order.</returns>
    public static string[] FindOperations(Plan plan, GroupId group) =>
        [.. plan.Operations.Where(operation => operation.Steps.Any(step => step.Router.Groups.Contains(group))).Select(static operation => operation.Name)];

    /// <summary>Whether a step looks for all keys in a group, and not only for those of a partition.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="group">The group.</param>
    /// <returns>Whether there is such a step.</returns>
    public static bool HasAllKeys(Plan plan, GroupId group) =>
        plan.Operations.Any(operation => operation.Steps.Any(step => step.Router.Groups is [var only] && only == group));

    /// <summary>Whether a replica has stored calls. A replica without calls has only the records of the group's formation.</summary>
    /// <param name="records">The replica's records in the journal.</param>
    /// <returns>Whether there are calls.</returns>
    public static bool IsIn(IReadOnlyList<JournalRecord> records) => records.Any(static record => record.Kind switch
    {
        JournalRecordKind.Base => record.Slot > Slot.None,
        JournalRecordKind.Accepted => Entry.Read(record.Payload).Proposals.Length > 0,
        _ => false,
    });
}
