using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.Messages;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Operations;

/// <summary>Executes the steps of operations at one store: it passes an entity on, runs a method, or stores a changed entity.</summary>
internal readonly struct OperationSteps(EntityType type, MachineSettings settings, EntityStore store)
{
    public static bool Has(OperationDefinition operation) => operation.PassesStates || EntitySteps.IsStore(operation);

    public Outcome Apply(Invocation step, in ApplyContext entry)
    {
        var key = step[0].AsString();
        return EntitySteps.IsStore(step.Operation) ? Store(key, step[1], entry.TimeMs)
            : type.FindStatic(step.Operation.Name) is { } method ? Run(method, step, entry)
            : Outcome.Done(Value.Null, Take(key, entry).Pack());
    }

    /// <summary>OP6.</summary>
    private static bool AreTooLarge(int ownBytes, IEnumerable<Value> others) =>
        ownBytes + others.Sum(static other => (long)ArgumentBounds.GetSize(other)) > EntitySteps.BytesMax;

    private TakenEntity Take(string key, in ApplyContext entry)
    {
        var given = settings;
        return new TakenEntity
        {
            Key = key,
            Stored = store.Find(key),
            LaterCalls = store.LaterCalls.Find(key),
            IsStrict = store.RefusesLosses,
            TimeMs = entry.StepsAtMs > 0 ? entry.StepsAtMs : entry.TimeMs,
            OutboxRoom = store.Outbox.FindRoom(key, entry.Level),
            Members = type.MemberHashes,
            Settings = type.Definition.Settings.ToDictionary(static setting => setting.Name, setting => given[setting.Name]),
        };
    }

    private Outcome Store(string key, Value change, long timeMs)
    {
        if (!change.IsNull)
        {
            // A damaged change throws, and must leave the store as it was.
            var read = EntityChange.Read(change);
            store.IsStrict = store.RefusesLosses;
            store.Store(key, read, timeMs);
        }

        return Outcome.Done(Value.Of(!change.IsNull));
    }

    private Outcome Run(OperationMethod method, Invocation step, ApplyContext entry)
    {
        var own = Take(step[0].AsString(), entry);
        var others = step.Arguments[^(method.Places.Length - 1)..].ToArray();
        if (AreTooLarge(own.Stored?.Json.Length ?? 0, others))
        {
            return EntitySteps.TooManyBytes;
        }

        // The first call of a process reads the classes. That must not count as steps of this call.
        _ = method.Code.Entities;
        TakenEntity?[] taken = [own, .. others.Select(static other => other.IsNull ? null : TakenEntity.Read(other))];
        var run = new OperationRun(method, step, taken, entry, store.States.Revision);
        var outcome = run.Compute();
        if (!outcome.IsDone || step.Operation.Access != OperationAccess.Update)
        {
            return outcome;
        }

        var compared = new ComparedCall(method.Call, entry, store.States.Revision, own.Key, own.Stored);
        type.Comparer?.Note(compared, step.Arguments, outcome.Fields[0], run.Changes);

        // FS1: only an operation on one entity gets this flag. Gateways refuse the others.
        var grows = entry.MustNotGrow && run.Changes[0] is { } change && store.WouldGrow(own.Key, change);
        return grows ? Outbox.NoRoom : Commit(run, own, outcome);
    }

    private Outcome Commit(OperationRun run, TakenEntity own, Outcome answer)
    {
        // The result travels to the other groups with their changes.
        var count = Array.FindLastIndex(run.Changes, static change => change is not null) + 1;
        Value[] fields = [answer.Fields[0], .. run.Changes.Take(count).Skip(1).Select(static change => change?.Pack() ?? Value.Null)];
        if (AreTooLarge(run.Changes[0]?.State?.Json.Length ?? 0, fields))
        {
            return EntitySteps.TooManyBytes;
        }

        store.IsStrict = store.RefusesLosses;
        store.States.Revision = run.Revision;
        if (run.Changes[0] is { } ownChange)
        {
            store.Store(own.Key, ownChange, own.TimeMs);
        }

        return Outcome.Done(fields);
    }
}
