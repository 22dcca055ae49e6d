using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>Runs a method of one entity: for a caller, a message or a later call.</summary>
/// <param name="type">The entity's type.</param>
/// <param name="store">The stored entities.</param>
/// <param name="method">The method.</param>
/// <param name="key">The entity's key.</param>
/// <param name="begin">Makes the call's context for a migrated state.</param>
/// <param name="given">Its arguments.</param>
/// <param name="level">The group's level.</param>
internal sealed class MethodRun(
    EntityType type, EntityStore store, EntityMethod method, string key, Func<EntityBytes?, EntityCall> begin, CallArguments given, int level)
    : UserCall(type.Limits, level)
{
    private readonly bool _isExact = level >= Replay.ExactValues;
    private EntityBytes? _stored;
    private EntityCall _call = null!;
    private object?[] _arguments = [];
    private object _entity = null!;
    private Value _result;
    private ComputedCall? _computed;

    /// <summary>Why the arguments do not fit the method; null if they do.</summary>
    public string? Misfit { get; private set; }

    /// <summary>Whether the call is a step of an atomic one.</summary>
    public bool IsStep { get; init; }

    protected override bool IsKept => IsStep || !method.IsRead;

    protected override string Title => $"{type.Class.Name}.{method.Method.Name}";

    protected override ExactState Exact => type.Exact;

    protected override SharedObjects? Guarded => store.RefusesLossesAt(Level) ? type.Shared : null;

    protected override ReaderWriterLockSlim? LockOfStatics => type.LockOfStatics;

    public IPreparedCall Compute(StrongBox<long>? steps = null)
    {
        _stored = store.Find(key);
        if (_isExact && MigrationRun.TryMigrate(type, key, ref _stored, store.RefusesLossesAt(Level), Level, steps) is { } fault)
        {
            return new FailedCall(fault);
        }

        return Run(steps) is { } failure ? new FailedCall(failure, HasMetLimit ? method.NeedsEntry : _call.HasRandom) : _computed!;
    }

    protected override Outcome? Begin()
    {
        _call = begin(_stored);
        Misfit = given.TryBind(method, out _arguments, out var loss);
        if (Misfit is not null)
        {
            return EntityOutcomes.RefuseArgument(Misfit);
        }

        _call.NoteLoss(loss);
        return _call.IsNew && method.RefusesUnknownKey ? EntityOutcomes.NotFound(type.Definition.Name, _call.Key) : null;
    }

    protected override Outcome? Load(out List<StaticInstance>? sharedStatics)
    {
        try
        {
            _entity = Read(out sharedStatics);
            return null;
        }
        catch (JsonException flaw) when (_call.Stored is not null)
        {
            sharedStatics = null;
            return EntityOutcomes.Unreadable(type.Explain(flaw));
        }
    }

    protected override Value Invoke() =>
        _result = _call.Loss is null ? method.Invoke(_entity, _arguments, _call, given.IsAnswered) : Value.Null;

    protected override Outcome? Finish()
    {
        var loss = _call.Loss;
        if (loss is not null || Write(out loss) is not { } state)
        {
            return EntityOutcomes.LosesValue(loss!);
        }

        _computed = new ComputedCall(type, store, method, given, _call, _result, state, IsOther(state));
        return null;
    }

    protected override ValueLoss? Repair(List<StaticInstance> sharedStatics) => type.Exact.Repair(sharedStatics);

    private object Read(out List<StaticInstance>? sharedStatics)
    {
        sharedStatics = null;
        return (_isExact, _call.Stored) switch
        {
            (true, { } stored) => type.Exact.Read(stored, out sharedStatics),
            (true, null) => type.Exact.Create(out sharedStatics),
            (false, { } stored) => type.State.Read(stored.Json.Span),
            (false, null) => type.State.Create(),
        };
    }

    private EntityBytes? Write(out ValueLoss? loss)
    {
        loss = null;
        if (_call.IsDeleted)
        {
            return default(EntityBytes);
        }

        return method.IsRead || !_isExact
            ? new EntityBytes(WriteJson(_entity), _call.Stored?.Notes ?? default)
            : ExactWrite.Write(type, _entity, _call.IsStrict, out loss);
    }

    private bool IsOther(EntityBytes state)
    {
        var stored = _call.Stored.GetValueOrDefault();
        var json = method.IsRead ? StateMarks.Remove(stored.Json.Span) : stored.Json.Span;
        if (json.SequenceEqual(state.Json.Span) && stored.Notes.Span.SequenceEqual(state.Notes.Span))
        {
            return false;
        }

        // The JSON of another build may differ without a change.
        return !method.IsRead || !WriteJson(Read(out _)).SequenceEqual(state.Json.Span);
    }

    private byte[] WriteJson(object entity) => _isExact ? type.Exact.WriteJson(entity) : type.State.Write(entity);
}

/// <summary>A call that was refused, or has met a fault.</summary>
internal sealed record FailedCall(Outcome Outcome, bool HasRandom = false) : IPreparedCall
{
    public Outcome Commit() => Outcome;
}
