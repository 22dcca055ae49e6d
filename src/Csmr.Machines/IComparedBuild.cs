namespace Csmr.Machines;

/// <summary>The type of a machine that can tell whether the data of an earlier build fit it.</summary>
public interface IComparedBuild
{
    /// <summary>Begins a comparison. No replica asks while it executes, so the answers are no replicated state.</summary>
    /// <param name="running">The same machine in the build that has the data; null if these come from a checkpoint.</param>
    /// <param name="isCalledByWorkflows">Whether the histories of workflows may have its operations and their results.</param>
    IDataGate OpenGate(IStateMachineType? running, bool isCalledByWorkflows);

    /// <summary>Whether it has a new migration, and fits all data of the earlier build. A group cannot go back from it.</summary>
    bool MigratesFrom(IStateMachineType earlier, bool isCalledByWorkflows);
}

/// <summary>G14: tells whether stored data mean the same in a build. One thread at a time uses it.</summary>
public interface IDataGate
{
    /// <summary>A change that spoils data whatever they are; null if there is none so far.</summary>
    BuildMisfit? Misfit { get; }

    /// <summary>Whether the answer also depends on the stored items.</summary>
    bool NeedsItems { get; }

    /// <summary>Takes the next item of a cut, and removes the description of its build from it.</summary>
    /// <returns>Sentences with the advice; null if the item fits.</returns>
    string? Find(ref StateItem item);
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
