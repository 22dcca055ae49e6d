using Csmr.Composition.Programs;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>A key, with the group that the plan leads it to.</summary>
internal readonly record struct PlannedKey(GroupId OriginalGroup, string Key);

/// <summary>One command for several groups.</summary>
/// <param name="Groups">The groups, in order of their names.</param>
/// <param name="Command">The command.</param>
/// <param name="Retention">For how long the command may be executed and its results are kept.</param>
/// <param name="Keys">The keys that were moved, if previous groups may have executed an earlier try; else none.</param>
internal sealed record CompositeRequest(IReadOnlyList<GroupId> Groups, Command Command, TimeSpan Retention, IReadOnlyCollection<PlannedKey> Keys)
{
    /// <summary>The steps that the command has.</summary>
    public required CompositeProgram Program { get; init; }

    /// <summary>Called when all groups have answered, if they may execute the command tentatively: with whether their tentative answers were final.</summary>
    public Action<bool>? Tried { get; init; }
}
