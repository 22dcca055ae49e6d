using Csmr.Composition.Plans;

namespace Csmr.Calls;

/// <summary>The groups that execute the steps of calls: those of a cluster, or those in the memory of a test.</summary>
internal interface IGroups
{
    /// <summary>Whether a group may be late or down. Otherwise atomic calls need no tentative answers, and are never given up.</summary>
    bool MayBeLate { get; }

    /// <summary>Has a step executed by the group that has its key.</summary>
    /// <param name="call">The call.</param>
    /// <param name="step">Its next step.</param>
    /// <param name="isOrdered">Whether the step must go through the log. A read goes there too if its group asks for it.</param>
    ValueTask<GroupResult> SendAsync(Call call, StepCall step, bool isOrdered);

    /// <summary>Has a command executed by several groups: by all, or by none.</summary>
    /// <param name="call">The call.</param>
    /// <param name="build">Makes the request. It is called again after keys were moved.</param>
    /// <returns>
    /// One result for each group of the last request. If an earlier try was executed while its keys were elsewhere, all are that
    /// result, and <see cref="CollectAsync"/> finds the others.
    /// </returns>
    Task<GroupResult[]> SendToAllAsync(Call call, Func<CompositeRequest> build);

    /// <summary>Collects the results of a command that was executed while some of its keys were elsewhere.</summary>
    /// <param name="call">The call.</param>
    /// <param name="request">The command, with its current groups and keys.</param>
    /// <param name="findOpen">Gives, for each step without a result, a read that finds its key, and the group to ask.</param>
    /// <param name="take">Takes the result of one group; true when no result is missing.</param>
    /// <returns>Whether all results are there; false when the time is over.</returns>
    Task<bool> CollectAsync(
        Call call, CompositeRequest request, Func<IEnumerable<(GroupId Group, byte[] Read)>> findOpen, Func<GroupResult, bool> take);

    /// <summary>Asks the groups that have the entities of a method, or have had them, for their answer to it. None executes it.</summary>
    /// <returns>Null if none of them knows the request's id.</returns>
    ValueTask<GroupResult?> FindKeptAsync(Call call, StepCall method);

    /// <summary>The level that a group is known to have reached.</summary>
    int FindLevel(GroupId group);

    /// <summary>The time of a group in milliseconds; 0 for an unknown group.</summary>
    long FindTimeMs(GroupId group);
}
