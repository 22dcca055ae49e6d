using Csmr.Machines;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>
/// Executes each <see cref="MethodCall"/>. OP8: its answer and its entities are those that its steps would give. The method runs on
/// copies, and storing is never refused, so nothing is saved or rolled back.
/// </summary>
internal static class LocalMethods
{
    /// <summary>It touches each key as the steps that take and run would.</summary>
    public static Footprint GetFootprint(this Executor executor, MethodCall method, Invocation step)
    {
        var isWrite = step.Operation.Access == OperationAccess.Update;
        var items = new FootprintItem[method.Keys.Length];
        for (var i = 0; i < items.Length; i++)
        {
            var (_, originalGroup, key, _) = method.Keys[i];
            items[i] = executor.Locations.Qualify(originalGroup, new FootprintItem(key, null, isWrite));
        }

        return Footprint.Of(items);
    }

    /// <summary>Finds the machine of each entity; null if the group has none for one of them.</summary>
    public static LocalEntity[]? FindEntities(this Executor executor, MethodCall method)
    {
        var entities = new LocalEntity[method.Keys.Length];
        for (var i = 0; i < entities.Length; i++)
        {
            var (position, originalGroup, key, _) = method.Keys[i];
            if (executor.Locations.FindMachine(originalGroup) is not IMethodRunner machine)
            {
                return null;
            }

            entities[i] = new LocalEntity(position, machine, key);
        }

        return entities;
    }

    public static Outcome Run(this Executor executor, ReadOnlyMemory<byte> packed, MethodCall method, Invocation step, in ApplyContext at)
    {
        if (executor.FindEntities(method) is not { } entities)
        {
            return executor.Refuse(method.Keys[0].OriginalGroup);
        }

        using var running = executor.Running?.Enter(step, packed);
        var entry = executor.ToEntry(at, method.Keys[0].OriginalGroup);
        var outcome = entities[0].Machine.RunLocally(step, entities, entry, out var changes);
        for (var i = 0; changes is not null && i < entities.Length; i++)
        {
            executor.Prepared?.NoteWrite(entities[i].Key);
            using var write = executor.BeginWrite((IStateMachine)entities[i].Machine, method.Keys[i].OriginalGroup);
            changes.Store(entities[i]);
        }

        return outcome;
    }
}
