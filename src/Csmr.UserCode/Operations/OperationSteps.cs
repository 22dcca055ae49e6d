using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.UserCode.Counting;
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
            EntityChange.Read(change).Store(store, key, timeMs);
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
        var revision = store.States.Revision;
        OperationRun run = null!;
        var limit = method.Code.Limits.Run(() => (run = new OperationRun(method, taken, entry, revision)).Run(step), out var outcome);
        return limit switch
        {
            Limit.None => outcome!.IsDone && step.Operation.Access == OperationAccess.Update ? Commit(run, own, outcome) : outcome,
            Limit.Shared => EntityOutcomes.LosesValue(method.Code.Exact.DescribeChange(run.Shared!.Changed!)),
            _ => EntityOutcomes.MeetsLimit(limit, method.Title, method.Code.Limits),
        };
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
        run.Changes[0]?.Store(store, own.Key, own.TimeMs);
        return Outcome.Done(fields);
    }
}
