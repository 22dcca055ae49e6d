using System.Text;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.UserCode.Counting;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>Runs a method on a new object, and changes nothing.</summary>
/// <param name="type">The entity's type.</param>
/// <param name="store">The stored entities.</param>
/// <param name="method">The method.</param>
/// <param name="call">The call's context.</param>
/// <param name="invocation">The caller's call; null for a later call.</param>
/// <param name="shared">The objects that the method must not change; null for none.</param>
internal readonly struct MethodRun(
    EntityType type, EntityStore store, EntityMethod method, EntityCall call, Invocation? invocation, SharedObjects? shared)
{
    private bool IsExact => call.Entry.Level >= Levels.ExactValues;

    public IPreparedCall Run(object?[] arguments)
    {
        using var culture = new InvariantCulture(withMessages: IsExact);
        using var statics = new StaticsLock(type.LockOfStatics);
        object entity;
        List<StaticInstance>? lent;
        try
        {
            entity = Load(out lent);
        }
        catch (JsonException flaw) when (call.Stored is not null)
        {
            return new FailedCall(EntityOutcomes.Unreadable(type.Explain(flaw)));
        }

        shared?.Lent = lent;
        return lent is null ? Invoke(entity, arguments) : InvokeWithStatics(entity, arguments, lent, statics);
    }

    private object Load(out List<StaticInstance>? lent)
    {
        lent = null;
        return (IsExact, call.Stored) switch
        {
            (true, { } stored) => type.Exact.Read(stored, out lent),
            (true, null) => type.Exact.Create(out lent),
            (false, { } stored) => type.State.Read(stored.Json.Span),
            (false, null) => type.State.Create(),
        };
    }

    private IPreparedCall InvokeWithStatics(object entity, object?[] arguments, List<StaticInstance> lent, StaticsLock statics)
    {
        statics.WaitUntilAlone();
        IPreparedCall computed;
        ValueLoss? changed;
        try
        {
            computed = Invoke(entity, arguments);
        }
        finally
        {
            // The call may have used all its steps.
            using var apart = Meter.BeginInitializer();
            changed = type.Exact.Repair(lent);
        }

        return changed is null ? computed : Fail(changed);
    }

    private IPreparedCall Invoke(object entity, object?[] arguments)
    {
        Value result;
        try
        {
            Meter.Current.Shared = shared;
            result = call.Loss is null ? method.Invoke(entity, arguments, call, isAnswered: invocation is not null) : Value.Null;
        }
        catch (RefusedException refusal)
        {
            Meter.Current.CheckOutput(Encoding.UTF8.GetByteCount(refusal.Message));
            return new FailedCall(Outcome.Refused(refusal.Code, refusal.Message), call.HasRandom);
        }
        finally
        {
            Meter.Current.Shared = null;
        }

        if (call.Loss is not null)
        {
            return Fail(call.Loss);
        }

        ValueLoss? loss = null;
        var written = call.IsDeleted ? default(EntityBytes)
            : method.IsRead || !IsExact ? new EntityBytes(WriteJson(entity), call.Stored?.Notes ?? default)
            : ExactWrite.Write(type, entity, call.IsStrict, out loss);
        return written is { } state ? new ComputedCall(type, store, method, invocation, call, result, state, IsOther(state)) : Fail(loss!);
    }

    private bool IsOther(EntityBytes state)
    {
        var stored = call.Stored.GetValueOrDefault();
        if (stored.Json.Span.SequenceEqual(state.Json.Span) && stored.Notes.Span.SequenceEqual(state.Notes.Span))
        {
            return false;
        }

        // The JSON of another build may differ without a change.
        return !method.IsRead || !WriteJson(Load(out _)).SequenceEqual(state.Json.Span);
    }

    private byte[] WriteJson(object entity) => IsExact ? type.Exact.WriteJson(entity) : type.State.Write(entity);

    private FailedCall Fail(ValueLoss loss) => new(EntityOutcomes.LosesValue(loss), call.HasRandom);
}

/// <summary>A call that was refused, or has met a fault.</summary>
internal sealed record FailedCall(Outcome Outcome, bool HasRandom = false) : IPreparedCall
{
    public Outcome Commit() => Outcome;
}
