using Csmr.Machines.Messages;
using Csmr.States;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Operations;

/// <summary>The object of one entity while an operation runs.</summary>
internal sealed class LoadedEntity
{
    // The stored JSON may be that of another build, and differ without a change.
    private readonly byte[] _jsonBefore;

    /// <summary>Makes a new object of the taken state.</summary>
    /// <exception cref="System.Text.Json.JsonException">The class cannot read the state.</exception>
    public LoadedEntity(EntityType type, TakenEntity taken, EntityCall call)
    {
        Type = type;
        Taken = taken;
        Call = call;
        Object = Load(out var sharedStatics);
        SharedStatics = sharedStatics ?? [];
        _jsonBefore = type.Exact.WriteJson(Object);
    }

    public EntityType Type { get; }

    public TakenEntity Taken { get; }

    public EntityCall Call { get; }

    public object Object { get; }

    /// <summary>The static objects of its state that the method could change.</summary>
    public List<StaticInstance> SharedStatics { get; }

    /// <summary>Whether the operation stores it if it is new, also without a change.</summary>
    public bool IsCreated { get; set; }

    /// <summary>Writes the entity after the method. Returns null, or the outcome that ends the call.</summary>
    /// <param name="change">
    /// Null if the method has left the entity as it was. Then a new one is not made, unless <see cref="IsCreated"/>.
    /// </param>
    public Outcome? TryFinish(out EntityChange? change)
    {
        change = null;
        var loss = Call.Loss;
        var written = loss is not null ? null
            : Call.IsDeleted ? default(EntityBytes)
            : ExactWrite.Write(Type, Object, Call.IsStrict, out loss);
        if (written is not { } state)
        {
            return EntityOutcomes.LosesValue(loss!);
        }

        if (Type.RefuseSize(Call, state) is { } refusal)
        {
            return refusal;
        }

        if (Call.Messages.Count > 0 && Taken.OutboxRoom.Refuse(Call.Messages) is { } overload)
        {
            return overload;
        }

        var hasOtherCalls = !Call.LaterCalls.SequenceEqual(Taken.LaterCalls);
        var isWritten = !Call.IsDeleted && (IsOther(state) || (Call.IsNew && (hasOtherCalls || IsCreated)));
        if (isWritten || hasOtherCalls || Call.Messages.Count > 0 || (Call.IsDeleted && !Call.IsNew))
        {
            var laterCalls = Call.LaterCalls.Length == 0 ? [] : ClearNewIds();
            change = new EntityChange(isWritten ? state : null, Call.IsDeleted, laterCalls, Call.Messages);
        }

        return null;
    }

    // The entity's own group numbers the new later calls.
    private LaterCall[] ClearNewIds()
    {
        var stored = Taken.LaterCalls.ToHashSet(ReferenceEqualityComparer.Instance);
        return Array.ConvertAll(Call.LaterCalls, later => stored.Contains(later) ? later : later with { Id = 0 });
    }

    private object Load(out List<StaticInstance>? sharedStatics) =>
        Taken.Stored is { } stored ? Type.Exact.Read(stored, out sharedStatics) : Type.Exact.Create(out sharedStatics);

    private bool IsOther(EntityBytes state)
    {
        if (!StateMarks.Remove(state.Json.Span).SequenceEqual(_jsonBefore))
        {
            return true;
        }

        return !HasNotesOf(Taken.Stored) && !HasNotesOf(Type.Exact.Write(Load(out _), mayShare: Call.IsStrict, out _));

        bool HasNotesOf(EntityBytes? other) => other is { } known && state.Notes.Span.SequenceEqual(known.Notes.Span);
    }
}
