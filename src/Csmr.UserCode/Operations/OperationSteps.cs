using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Migrations;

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

    /// <inheritdoc cref="IMethodRunner.Run"/>
    public Outcome RunWithoutStore(Invocation step, TakenEntity home, in ApplyContext agreed, in ApplyContext own, out Value homeChange)
    {
        homeChange = Value.Null;
        var method = type.Joined[step];
        var outcome = Compute(method, step, home, agreed, revision: 0, out var run);
        if (run is null)
        {
            return outcome;
        }

        Compare(method, step, home, own, outcome, run);
        var answer = PassChanges(run, outcome);
        homeChange = answer.IsDone && run.Changes[0] is { } change ? change.Pack() : Value.Null;
        return answer;
    }

    /// <inheritdoc cref="IMethodRunner.RunLocally"/>
    public Outcome RunLocally(Invocation step, ReadOnlySpan<LocalEntity> entities, in ApplyContext entry, out IMethodChanges? changes)
    {
        changes = null;
        if (type.FindStatic(step.Operation.Name) is not { } method || entities[^1].Position >= method.KeyAtPosition.Length)
        {
            return NamedCalls.Refuse(type.Definition.Name);
        }

        var taken = new TakenEntity?[method.KeyAtPosition.Length];
        var bytes = 0L;
        foreach (var (position, machine, key) in entities)
        {
            var entity = taken[position] = ((EntityMachine)machine).Steps.Take(key, entry);
            bytes += entity.Stored?.Json.Length ?? 0;
        }

        if (bytes > EntitySteps.BytesMax)
        {
            return EntitySteps.TooManyBytes;
        }

        var home = taken[0]!;
        var outcome = Compute(method, step, taken, entry, store.States.Revision, out var run);
        if (run is null)
        {
            return outcome;
        }

        Compare(method, step, home, entry, outcome, run);
        if (AreTooLarge(run.Changes.Sum(static change => change?.Bytes ?? 0), outcome.Fields))
        {
            return EntitySteps.TooManyBytes;
        }

        changes = new LocalChanges(run, home);
        return outcome;
    }

    /// <summary>OP6.</summary>
    private static bool AreTooLarge(long bytes, ReadOnlySpan<Value> others)
    {
        foreach (var other in others)
        {
            bytes += ArgumentBounds.GetSize(other);
        }

        return bytes > EntitySteps.BytesMax;
    }

    /// <summary>Runs a method, and stores nothing.</summary>
    /// <param name="changing">The run, if it is an update that is done; else null.</param>
    private static Outcome Compute(
        OperationMethod method, Invocation step, TakenEntity home, in ApplyContext entry, long revision, out OperationRun? changing)
    {
        changing = null;
        var others = step.Arguments[^(method.KeyAtPosition.Length - 1)..];
        if (AreTooLarge(home.Stored?.Json.Length ?? 0, others))
        {
            return EntitySteps.TooManyBytes;
        }

        var taken = new TakenEntity?[method.KeyAtPosition.Length];
        taken[0] = home;
        for (var i = 0; i < others.Length; i++)
        {
            taken[i + 1] = others[i].IsNull ? null : TakenEntity.Read(others[i]);
        }

        return Compute(method, step, taken, entry, revision, out changing);
    }

    private static Outcome Compute(
        OperationMethod method, Invocation step, TakenEntity?[] taken, in ApplyContext entry, long revision, out OperationRun? changing)
    {
        changing = null;

        // The first call of a process reads the classes. That must not count as steps of this call.
        _ = method.Code.Entities;
        if (TryMigrate(method, taken, entry.Level) is { } failure)
        {
            return failure;
        }

        var run = new OperationRun(method, step, taken, entry, revision);
        var outcome = run.Compute();
        changing = outcome.IsDone && step.Operation.Access == OperationAccess.Update ? run : null;
        return outcome;
    }

    /// <summary>MG1, MG4: the group that runs the method migrates its entities, so it must have the migrations of their groups.</summary>
    private static Outcome? TryMigrate(OperationMethod method, TakenEntity?[] taken, int level)
    {
        for (var position = 0; position < taken.Length; position++)
        {
            if (taken[position] is not { Stored: var state } entity)
            {
                continue;
            }

            var own = method.Code.Entities[method.KeyAtPosition[position].Entity];
            var failure = entity.Migration == own.Migrations.Last
                ? MigrationRun.TryMigrate(own, entity.Key, ref state, entity.IsStrict, level)
                : NamedCalls.Refuse(own.Definition.Name);
            if (failure is not null)
            {
                return failure;
            }

            taken[position] = state.Equals(entity.Stored) ? entity : entity with { Stored = state };
        }

        return null;
    }

    /// <summary>Adds the changes of the other entities to the result, with which they travel to their groups.</summary>
    private static Outcome PassChanges(OperationRun run, Outcome answer)
    {
        var fields = new Value[Math.Max(1, Array.FindLastIndex(run.Changes, static change => change is not null) + 1)];
        fields[0] = answer.Fields[0];
        for (var position = 1; position < fields.Length; position++)
        {
            fields[position] = run.Changes[position]?.Pack() ?? Value.Null;
        }

        return AreTooLarge(run.Changes[0]?.State?.Json.Length ?? 0, fields) ? EntitySteps.TooManyBytes : Outcome.Done(fields);
    }

    private TakenEntity Take(string key, in ApplyContext entry)
    {
        var given = new Dictionary<string, Value>();
        for (var i = 0; i < type.Definition.Settings.Count; i++)
        {
            given.Add(type.Definition.Settings[i].Name, settings[type.Definition.Settings[i].Name]);
        }

        return new TakenEntity
        {
            Key = key,
            Stored = store.Find(key),
            LaterCalls = store.LaterCalls.Find(key),
            IsStrict = store.RefusesLossesAt(entry.Level),
            TimeMs = entry.StepsAtMs > 0 ? entry.StepsAtMs : entry.TimeMs,
            OutboxRoom = store.Outbox.FindRoom(key, entry.Level),
            Members = type.MemberHashes,
            Settings = given,
            Migration = type.Migrations.Last,
            Secret = entry.Secret,
        };
    }

    private Outcome Store(string key, Value change, long timeMs)
    {
        if (!change.IsNull)
        {
            // A damaged change throws, and must leave the store as it was.
            Store(key, EntityChange.Read(change), timeMs);
        }

        return Outcome.Done(Value.Of(!change.IsNull));
    }

    private void Store(string key, EntityChange change, long timeMs)
    {
        store.IsStrict = store.RefusesLosses;
        store.Store(key, change, timeMs);
    }

    private Outcome Run(OperationMethod method, Invocation step, in ApplyContext entry)
    {
        var own = Take(step[0].AsString(), entry);
        var outcome = Compute(method, step, own, entry, store.States.Revision, out var run);
        if (run is null)
        {
            return outcome;
        }

        Compare(method, step, own, entry, outcome, run);

        // FS1: only an operation on one entity gets this flag. Gateways refuse the others.
        if (entry.MustNotGrow && run.Changes[0] is { } change && store.WouldGrow(own.Key, change))
        {
            return Outbox.NoRoom;
        }

        var answer = PassChanges(run, outcome);
        if (answer.IsDone)
        {
            Commit(run, own);
        }

        return answer;
    }

    private void Compare(OperationMethod method, Invocation step, TakenEntity own, in ApplyContext entry, Outcome outcome, OperationRun run)
    {
        var compared = new ComparedCall(method.Call, entry, store.States.Revision, own.Key, own.Stored);
        type.Comparer?.Note(compared, step.Arguments, outcome.Fields[0], run.Changes);
    }

    private void Commit(OperationRun run, TakenEntity own)
    {
        store.IsStrict = store.RefusesLosses;
        store.States.Revision = run.Revision;
        if (run.Changes[0] is { } ownChange)
        {
            store.Store(own.Key, ownChange, own.TimeMs);
        }
    }

    private sealed class LocalChanges(OperationRun run, TakenEntity home) : IMethodChanges
    {
        public void Store(in LocalEntity entity)
        {
            var steps = ((EntityMachine)entity.Machine).Steps;
            if (entity.Position == 0)
            {
                steps.Commit(run, home);
            }
            else if (run.Changes[entity.Position] is { } change)
            {
                steps.Store(entity.Key, change, home.TimeMs);
            }
        }
    }
}
