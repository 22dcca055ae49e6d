using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Migrations;

/// <summary>MG1: makes the state that the class's methods see of a stored one. It stores nothing.</summary>
internal sealed class MigrationRun(EntityType type, string key, EntityBytes stored, bool isStrict, int level) : UserCall(type.Limits, level)
{
    public const string Code = "entity.not-migrated";

    private object _entity = null!;
    private Action<object> _migrate = null!;

    /// <summary>The state after <see cref="Compute"/>.</summary>
    public EntityBytes Result { get; private set; }

    protected override string Title => $"The migration of {type.Class.Name}";

    protected override ExactState Exact => type.Exact;

    protected override SharedObjects? Guarded => isStrict ? type.Shared : null;

    protected override ReaderWriterLockSlim? LockOfStatics => type.LockOfStatics;

    // A stored value may be older than a rule, and its entity must stay usable.
    protected override bool HoldsRules => false;

    public static bool HasFailed(Outcome outcome) => outcome is { Kind: OutcomeKind.Fault, Code: Code };

    /// <summary>Migrates a state if it needs that. Returns null, or the fault that ends the call.</summary>
    public static Outcome? TryMigrate(
        EntityType type, string key, ref EntityBytes? state, bool isStrict, int level, StrongBox<long>? steps = null)
    {
        if (state is not { } stored || StateMarks.ReadMigration(stored.Json.Span) == type.Migrations.Last)
        {
            return null;
        }

        var run = new MigrationRun(type, key, stored, isStrict, level);
        string? reason;
        try
        {
            reason = run.Compute(steps)?.Message;
        }
        catch (Exception cause) when (!LocalFailures.IsOfProcess(cause) && !LocalFailures.IsOfAssembly(cause))
        {
            reason = Describe(cause);
        }

        state = reason is null ? run.Result : state;
        return reason is null ? null : Outcome.Fault(Code, $"The entity cannot be migrated. {reason}");
    }

    /// <summary>The step in the background logs the exception, once for each key.</summary>
    public static string Describe(Exception thrown) => $"It throws {thrown.GetType().Name}. The server's log has the line.";

    /// <summary>Reads the state, runs the migrations that it needs, and writes it. Returns null, or why that has failed.</summary>
    public Outcome? Compute(StrongBox<long>? steps) => Run(steps) ?? type.RefuseSize(key, stored, Result, laterCalls: []);

    protected override Outcome? Begin() =>
        type.Migrations.FindGap(StateMarks.ReadMigration(stored.Json.Span)) is { } gap ? Outcome.Fault(Code, $"It {gap}.") : null;

    protected override Outcome? Load(out List<StaticInstance>? sharedStatics)
    {
        sharedStatics = null;
        try
        {
            var ofParameters = new List<StaticInstance>();
            (var others, _migrate) = type.Migrations.Prepare(
                key, stored.Json.Span, (name, json, wanted) => type.Exact.ReadMember(stored.Notes.Span, name, json, wanted, ofParameters));
            _entity = type.Exact.Read(stored with { Json = others }, out sharedStatics);
            sharedStatics = ofParameters.Count == 0 ? sharedStatics : [.. sharedStatics ?? [], .. ofParameters];
            return null;
        }
        catch (JsonException flaw)
        {
            return Outcome.Fault(Code, flaw is MigrationMisfitException ? flaw.Message : $"The {type.Explain(flaw)}.");
        }
    }

    protected override Value Invoke()
    {
        _migrate(_entity);
        return Value.Null;
    }

    protected override Outcome? Finish()
    {
        var state = ExactWrite.Write(type, _entity, isStrict, out var loss);
        Result = state.GetValueOrDefault();
        return state is null ? EntityOutcomes.LosesValue(loss!) : null;
    }

    protected override ValueLoss? Repair(List<StaticInstance> sharedStatics) => type.Exact.Repair(sharedStatics);
}
