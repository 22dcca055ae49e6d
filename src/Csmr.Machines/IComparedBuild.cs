namespace Csmr.Machines;

/// <summary>The type of a machine that can tell whether the data of an earlier build fit it.</summary>
public interface IComparedBuild
{
    /// <summary>Returns null if they fit. Only a leader asks, so the answer is no replicated state.</summary>
    /// <param name="earlier">The same machine in the earlier build.</param>
    /// <param name="isCalledByWorkflows">Whether the histories of workflows may have its operations and their results.</param>
    BuildMisfit? FindMisfit(IStateMachineType earlier, bool isCalledByWorkflows);

    /// <summary>Whether it has a new migration, and fits all data of the earlier build. A group cannot go back from it.</summary>
    bool MigratesFrom(IStateMachineType earlier, bool isCalledByWorkflows);
}

/// <summary>A change that would spoil stored or waiting data.</summary>
/// <param name="Text">Sentences with the advice.</param>
/// <param name="IsOfOtherGroups">Whether other groups have these data. Then the change also counts for a group that is empty.</param>
public sealed record BuildMisfit(string Text, bool IsOfOtherGroups = false)
{
    /// <summary>Adds the advice that each change of a state has.</summary>
    public static string NameMigration(string misfit) =>
        $"{misfit} A method with [Migration] can rename, retype and fill stored members (docs/use/migrations.md).";
}
