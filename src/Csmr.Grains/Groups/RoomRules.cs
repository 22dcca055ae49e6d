using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>FS1: what an operation does to the size of its group's state. An update adds data, unless it is known not to.</summary>
internal static class RoomRules
{
    // The answers that a session may leave unacknowledged.
    private const int UnacknowledgedMax = 16;

    /// <summary>Whether a command is of a session that acknowledges its answers, so that few of them are kept.</summary>
    public static bool ReplacesAnswers(in Command command) =>
        (command.IsCallerSession || command.AcknowledgedBelow > 0) && command.Id.Sequence - command.AcknowledgedBelow < UnacknowledgedMax;

    /// <summary>
    /// Finds the pool in which a command needs room for its answer. A gateway's command needs none if it only acknowledges answers, or is
    /// its oldest open one. The later answers stay until that has ended.
    /// </summary>
    public static Lacks FindNeedOfAnswer(in Command command) => GatewayMark.IsOn(command.Id.Session)
        ? (command.Invocation.IsEmpty || command.Id.Sequence == command.AcknowledgedBelow ? Lacks.None : Lacks.OpenAnswers)
        : ReplacesAnswers(command) ? Lacks.Sessions
        : Lacks.Keys;

    /// <summary>Finds the lack at which a group refuses an operation; <see cref="Lacks.None"/> if it cannot make the state grow.</summary>
    public static Lacks FindNeed(MachineDefinition machine, OperationDefinition operation)
    {
        if (operation.Access == OperationAccess.Read || operation.ChangesNothing)
        {
            return Lacks.None;
        }

        if (!machine.IsPartOfPlatform)
        {
            return !operation.FreesRoom || CanForbidGrowth(machine) ? Lacks.Data : Lacks.None;
        }

        return StoresResult(machine.Name, NameOf(operation)) ? Lacks.Results
            : Frees(machine, operation) || KeepsSize(machine.Name, NameOf(operation)) ? Lacks.None
            : Lacks.Data;
    }

    /// <summary>Whether its group can execute a call, and refuse it if it has added data. Code that may delete an entity may also fill it.</summary>
    public static bool CanForbidGrowth(MachineDefinition machine) => machine.IsEntity;

    /// <summary>Whether it is there to delete data.</summary>
    public static bool Frees(MachineDefinition machine, OperationDefinition operation) => machine.IsPartOfPlatform
        ? NameOf(operation) is "delete" or "delete-many" or "delete-all" or "truncate" or "complete" or "complete-many" or "cancel"
            or "discard" or "purge" or "purge-results" or "release" or "unregister" or "unschedule" or "purge-workflow"
        : operation.FreesRoom;

    // It ends or stops work that has begun, and stores a result or a reason.
    private static bool StoresResult(string machine, string operation) => (machine, operation)
        is ("queue", "complete" or "complete-many" or "abandon")
        or ("workflow", "take-work" or "release-work" or "finish-turn" or "finish-task" or WorkflowSteps.Accept
            or "terminate-workflow" or "suspend-workflow" or "resume-workflow" or "rewind-workflow");

    // It only changes the numbers and times of what is there.
    private static bool KeepsSize(string machine, string operation) => (machine, operation)
        is ("counter", "add")
        or ("prng", "next")
        or ("kv", "expire")
        or ("lock", "renew")
        or ("queue", "take" or "take-many" or "extend" or "redrive" or "redrive-all" or "drop-results")
        or ("schedule", "take-run" or "extend-run" or "complete-run" or "abandon-run" or "plan-run" or "run-now"
            or "pause-schedule" or "resume-schedule")
        or ("workflow", "wake" or "configure");

    private static string NameOf(OperationDefinition operation) => operation.Replaces ?? operation.Name;
}
