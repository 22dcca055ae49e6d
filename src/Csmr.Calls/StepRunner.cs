using System.Runtime.CompilerServices;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Replication.Multicast;
using Csmr.Replication.Ports;

namespace Csmr.Calls;

/// <summary>Has the steps of a call executed by their groups, and makes the answer. Thread-safe.</summary>
internal sealed class StepRunner(IGroups groups)
{
    private readonly ClockSuggestions _clocks = new();
    private readonly TentativeRate _tentativeRate = new();

    /// <summary>Numbers the calls that their clients cannot repeat. <see cref="RunAsync"/> ends a number that a call has already.</summary>
    public GatewaySession Session { get; } = new();

    /// <summary>Refuses an atomic call that no group has got, because one of them is overloaded.</summary>
    public CallReply Refuse(Call call, GroupId overloaded)
    {
        GiveNumber(call);
        var result = GroupResult.NotExecuted(NotExecutedReason.Overloaded) with { Location = KeyLocation.ForUnmoved(overloaded) };
        return CallReplies.NotAnswered(call, [result]);
    }

    /// <summary>Answers a call whose steps were read without the logs (<see cref="SteadyQueries"/>).</summary>
    public CallReply Answer(Call call, GroupResult[] results)
    {
        GiveNumber(call);
        if (Array.Exists(results, static result => result.Outcome is null))
        {
            return CallReplies.NotAnswered(call, [.. results.Where(static result => result.Outcome is null)]);
        }

        for (var step = 0; step < results.Length; step++)
        {
            var result = results[step];
            call.Settle(new SettledStep(step, StepResult.Of(result.Outcome!), result.Slot), result);
        }

        return CallReplies.Of(call);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CallReply> RunAsync(Call call)
    {
        if (call.Identity.Session.IsNone)
        {
            call.Identity = Session.Begin(call.Identity);
        }

        call.OwnSession = call.Identity.IsRepeatable ? null : Session;
        try
        {
            if (await OneCommand.TryRunAsync(call, groups) is { } answer)
            {
                return answer;
            }

            var reply = await RunStepsAsync(call);
            if (reply.Status != CallStatus.KeyReused || call.HasEffects || call.Run.Method is null)
            {
                return reply;
            }

            // If no group knows the id now, the other form was waiting for a move, and was not executed.
            return await OneCommand.FindEarlierAsync(call, groups) ?? await RunStepsAsync(call);
        }
        finally
        {
            // A number that never ends would keep all later answers at the groups.
            if (!call.Identity.IsRepeatable)
            {
                Session.End(call.Identity.Sequence);
            }
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<CallReply> RunStepsAsync(Call call)
    {
        // A caller that accepts older states accepts states of different moments. But those of a store could lack a key that moves.
        if ((call.AgeMsMax <= 0 || call.Plan.Steps.Any(static step => step.Store is not null)) && AtomicCall.IsNeeded(call))
        {
            return await new AtomicCall(call, groups, _clocks, _tentativeRate).RunAsync();
        }

        while (call.Run.TryNext(out var step))
        {
            // Updates go through the log. So do the reads of an update that can be repeated: a repetition must see what the first try
            // saw, because its later steps would differ otherwise.
            var isOrdered = call.Identity.IsRepeatable || step.Invocation.Operation.Access == OperationAccess.Update;
            var marked = step with { Mark = call.Mark is { IsSent: true } sent ? sent.Hash : null };
            var result = await groups.SendAsync(call, marked, isOrdered);
            if (result.Reason == NotExecutedReason.IdReused && call.Mark is { } mark)
            {
                // An earlier try may have come from a gateway on the other side of the raise, which sends the other form.
                result = await groups.SendAsync(call, step with { Mark = mark.IsSent ? null : mark.Hash }, isOrdered);
            }

            step = call.Run.Relocate(step, result.Location);
            if (result.Outcome is not { } outcome)
            {
                return CallReplies.BrokenOff(call, step, result);
            }

            call.Add(step.Index, result.Slot, outcome, result);
            call.Try?.Note(step, result);
            if (result.IsKept)
            {
                call.CheckLease(step.Index, outcome, groups.FindTimeMs(result.Location.Group));
            }

            call.Run.Answer(outcome);
        }

        return CallReplies.Of(call);
    }

    // The answer has the id of the request, although no group has got it.
    private void GiveNumber(Call call)
    {
        if (!call.Identity.IsRepeatable)
        {
            call.Identity = Session.Begin(call.Identity);
            Session.End(call.Identity.Sequence);
        }
    }
}
