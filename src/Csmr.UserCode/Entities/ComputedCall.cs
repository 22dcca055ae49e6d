using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>A call whose method has returned. Nothing of it is stored yet.</summary>
/// <param name="type">The entity's type.</param>
/// <param name="store">The stored entities.</param>
/// <param name="method">The method.</param>
/// <param name="given">Its arguments.</param>
/// <param name="call">What the method has asked for.</param>
/// <param name="result">Its result.</param>
/// <param name="state">The entity after it.</param>
/// <param name="isOtherState">Whether the method has changed the entity.</param>
internal sealed class ComputedCall(
    EntityType type,
    EntityStore store,
    EntityMethod method,
    CallArguments given,
    EntityCall call,
    Value result,
    EntityBytes state,
    bool isOtherState) : IPreparedCall
{
    private static readonly Outcome CannotSendYet = Outcome.Fault(
        "entity.needs-upgrade", $"Messages need level {Replay.SendsMessages}. Nothing was changed. Run 'csmr upgrade finish'.");

    public EntityCall Call => call;

    public Outcome Commit()
    {
        if (type.Comparer is { } comparer && (!given.IsAnswered || method.Definition.Access == OperationAccess.Update))
        {
            var input = new ComparedCall(method, call.Entry, store.States.Revision, call.Key, call.Stored);
            comparer.Note(input, given.Values, result, [new EntityChange(state, call.IsDeleted, call.LaterCalls, call.Messages)]);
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
        if ((type.RefuseSize(call, state) ?? RefuseMessages()) is { } refusal)
        {
            return refusal;
        }

        var storedCalls = store.LaterCalls.Find(call.Key);
        var laterCalls = taken == 0 || call.Revision == call.FirstRevision ? call.LaterCalls : Renumber(storedCalls, taken);
        var change = new EntityChange(isOtherState ? state : null, call.IsDeleted, laterCalls, call.Messages);

        // FS1: like a call that finds its outbox full, this one leaves no answer, and a later call stays.
        if (call.Entry.MustNotGrow && store.WouldGrow(call.Key, change))
        {
            return Outbox.NoRoom;
        }

        store.States.Revision = call.Revision + taken;
        store.Store(call.Key, change, call.Entry.TimeMs);
        return EntityOutcomes.Answer(result, isOtherState || !laterCalls.SequenceEqual(storedCalls) || call.Messages.Count > 0);
    }

    private Outcome? RefuseMessages()
    {
        if (call.Messages.Count == 0)
        {
            return null;
        }

        if (call.Entry.Level < Replay.SendsMessages)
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

    private LaterCall[] Renumber(LaterCall[] storedCalls, long taken)
    {
        var stored = storedCalls.ToHashSet();
        return Array.ConvertAll(call.LaterCalls, later => stored.Contains(later) ? later : later with { Id = later.Id + taken });
    }
}
