using Csmr.Changes;
using Csmr.Messages;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>A call whose method has returned. Nothing of it is stored yet.</summary>
/// <param name="type">The entity's type.</param>
/// <param name="store">The stored entities.</param>
/// <param name="method">The method.</param>
/// <param name="invocation">The caller's call; null for a later call or a message.</param>
/// <param name="call">What the method has asked for.</param>
/// <param name="result">Its result.</param>
/// <param name="state">The entity after it.</param>
/// <param name="isOtherState">Whether the method has changed the entity.</param>
internal sealed class ComputedCall(
    EntityType type,
    EntityStore store,
    EntityMethod method,
    Invocation? invocation,
    EntityCall call,
    Value result,
    EntityBytes state,
    bool isOtherState) : IPreparedCall
{
    private static readonly Outcome CannotSendYet = Outcome.Fault(
        "entity.needs-upgrade", $"Messages need level {Levels.SendsMessages}. Nothing was changed. Run 'csmr upgrade finish'.");

    public EntityCall Call => call;

    public Outcome Commit()
    {
        if (invocation is { Operation.Access: OperationAccess.Update })
        {
            type.Comparer?.Note(method, invocation, call.Entry, store.States.Revision, result, state.Json);
        }

        store.IsStrict |= call.IsStrict && method.Definition is not { Access: OperationAccess.Read };

        // Calls of other keys may have taken numbers since this one was computed.
        var taken = store.States.Revision - call.FirstRevision;
        return method.IsRead ? EndRead(taken) : Store(taken);
    }

    private Outcome EndRead(long taken)
    {
        if (isOtherState)
        {
            return EntityOutcomes.ReadHasChanged($"{type.Class.Name}.{method.Method.Name}");
        }

        store.States.Revision = method.Definition is { Access: OperationAccess.Update } ? call.Revision + taken : 0;
        return Outcome.Done(result);
    }

    private Outcome Store(long taken)
    {
        if ((EntityOutcomes.RefuseSize(state, call.LaterCalls) ?? RefuseMessages() ?? RefuseGrowth()) is { } refusal)
        {
            return refusal;
        }

        var storedCalls = store.LaterCalls.Find(call.Key);
        var laterCalls = taken == 0 || call.Revision == call.FirstRevision ? call.LaterCalls : Renumber(storedCalls, taken);
        var areOtherCalls = !laterCalls.SequenceEqual(storedCalls);
        store.States.Revision = call.Revision + taken;
        if (call.IsDeleted)
        {
            store.States.Remove(call.Key, ChangeKind.Delete, out _);
            store.SetNotes(call.Key, default);
        }
        else if (isOtherState)
        {
            store.States.Write(call.Key, state.Json.ToArray(), expiry: null, nowMs: 0);
            store.SetNotes(call.Key, state.Notes);
        }

        if (areOtherCalls)
        {
            store.LaterCalls.Set(call.Key, laterCalls);
        }

        store.Send(call.Key, call.Messages, call.Entry.TimeMs);
        return EntityOutcomes.Answer(result, isOtherState || areOtherCalls || call.Messages.Count > 0);
    }

    private Outcome? RefuseMessages()
    {
        if (call.Messages.Count == 0)
        {
            return null;
        }

        if (call.Entry.Level < Levels.SendsMessages)
        {
            return CannotSendYet;
        }

        var refusal = store.Outbox.FindRoom(call.Key, call.Entry.Level).Refuse(call.Messages);
        if (refusal is not null && call.ReceivedSentAtMs is { } sentAtMs && !store.Outbox.MustWait(call.Key, call.Messages, sentAtMs))
        {
            return null;
        }

        return refusal;
    }

    // FS1: like a call that finds its outbox full, this one leaves no answer, and a later call stays.
    private Outcome? RefuseGrowth()
    {
        if (!call.Entry.MustNotGrow)
        {
            return null;
        }

        var stored = store.Find(call.Key);
        var kept = call.IsDeleted ? null : isOtherState ? state : stored;
        var before = EntityOutcomes.CountBytes(stored ?? default, store.LaterCalls.Find(call.Key));
        var after = EntityOutcomes.CountBytes(kept ?? default, call.LaterCalls) + call.Messages.Sum(static message => message.Bytes);
        return after > before ? Outbox.NoRoom : null;
    }

    private LaterCall[] Renumber(LaterCall[] storedCalls, long taken)
    {
        var stored = storedCalls.ToHashSet(ReferenceEqualityComparer.Instance);
        return Array.ConvertAll(call.LaterCalls, later => stored.Contains(later) ? later : later with { Id = later.Id + taken });
    }
}
