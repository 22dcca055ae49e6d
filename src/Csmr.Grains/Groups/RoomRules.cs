namespace Csmr.Grains.Groups;

/// <summary>FS1: what an operation does to the size of its group's state.</summary>
internal static class RoomRules
{
    /// <summary>Whether it may store new data. The platform's other updates only change or end what is there.</summary>
    public static bool MayAdd(MachineDefinition machine, OperationDefinition operation, int level)
    {
        if (operation.Access == OperationAccess.Read || operation.ChangesNothing)
        {
            return false;
        }

        if (!machine.IsPartOfPlatform)
        {
            return !operation.FreesRoom || CanForbidGrowth(machine, level);
        }

        return (machine.Name, NameOf(operation)) is ("kv", "put" or "put-many" or "cas" or "add")
            or ("log", "append")
            or ("queue", "enqueue")
            or ("lock", "acquire" or "claim")
            or ("registry", "register")
            or ("schedule", "schedule")
            or ("workflow", "start-workflow" or "raise-event");
    }

    /// <summary>Whether its group can execute a call, and refuse it if it has added data. Code that may delete an entity may also fill it.</summary>
    public static bool CanForbidGrowth(MachineDefinition machine, int level) => machine.IsEntity && level >= Levels.ForbidsGrowth;

    /// <summary>Whether it is there to delete data.</summary>
    public static bool Frees(MachineDefinition machine, OperationDefinition operation) => machine.IsPartOfPlatform
        ? NameOf(operation) is "delete" or "delete-many" or "delete-all" or "truncate" or "complete" or "complete-many" or "cancel"
            or "discard" or "purge" or "release" or "unregister" or "unschedule" or "purge-workflow"
        : operation.FreesRoom;

    private static string NameOf(OperationDefinition operation) => operation.Replaces ?? operation.Name;
}
