using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Calls;

/// <summary>
/// One call of an atomic operation with several steps. The groups get its command, agree among themselves,
/// and each answers with the results of its own steps. If this gateway is lost in the middle, only the answer is lost.
/// </summary>
internal sealed class AtomicCall(Call call, IGroups groups, ClockSuggestions clocks, TentativeRate rate)
{
    /// <summary>The most bytes of a whole call. They are one log entry, and much larger entries make leaders change.</summary>
    private const int BytesMax = (4 << 20) + (64 << 10);

    private CompositeRequest? _request;
    private int _tries;

    private PlanRun Run => call.Run;

    /// <summary>Whether a call is atomic with several steps that its arguments do not rule out, or has a step with a requirement.</summary>
    public static bool IsNeeded(Call call) =>
        (call.Plan is { Consistency: Consistency.Atomic, Steps.Count: > 1 } && call.Run.Call.Program.Steps.Count > 1)
            || call.Run.IsUndoable;

    public async Task<CallReply> RunAsync()
    {
        var first = BuildRequest();
        if (first.Command.Invocation.Length > BytesMax)
        {
            return CallReplies.TooLargeTogether(first.Command.Invocation.Length, BytesMax);
        }

        var results = await groups.SendToAllAsync(call, NextRequest);
        Array.ForEach(results, result => Take(result));
        if (!Array.TrueForAll(results, static result => result.Outcome is { IsDone: true }))
        {
            return CallReplies.NotAnswered(call, results);
        }

        // An earlier try was executed while some of the keys were elsewhere: the other results are there.
        return Run.IsOver || await groups.CollectAsync(call, _request!, FindOpenSteps, Take)
            ? CallReplies.Of(call)
            : CallReplies.NotAnswered(call, [.. _request!.Groups.Select(Unknown)]);

        static GroupResult Unknown(GroupId group) => new(GroupResultKind.Unknown) { Location = KeyLocation.ForUnmoved(group) };
    }

    /// <summary>The request of the first try, then one for the groups that are known to have the keys by then.</summary>
    private CompositeRequest NextRequest()
    {
        if (_tries++ > 0)
        {
            call.Run = Run.Again();
            return BuildRequest();
        }

        return _request!;
    }

    private CompositeRequest BuildRequest()
    {
        var (sent, identity, name) = (Run.Call, call.Identity, call.Plan.UniqueName);

        // The request has the same fingerprint wherever its keys are, and whether or not a refusal rolls back its steps.
        var requested = identity.IsRepeatable ? Run.RequestedCall : Run.CallOfOriginalGroups;
        var body = new MulticastCall(requested.Destinations, requested.Program.ToBytes()).Pack();
        if (!ReferenceEquals(requested, sent))
        {
            var fingerprint = MulticastCall.GetRequestFingerprint(body);
            body = new MulticastCall(sent.Destinations, sent.Program.ToBytes()) { Request = fingerprint }.Pack();
        }

        var readsOnly = call.Plan.Access == OperationAccess.Read;
        var giveUp = groups.MayBeLate ? GiveUpRules.Choose(readsOnly, sent.Program) : GiveUpRule.Never;

        // Without a suggested clock, no group promises its part before it has heard of all others. That suits a write of a whole store.
        var suggests = giveUp != GiveUpRule.UntilPromised || !sent.Program.Steps.Any(static step => step.Store is not null);

        // M9: the groups remember a read that they have given up, so each try needs a new id.
        var command = call.ToCommand(step: giveUp.IsRemembered() ? _tries : 0, body) with
        {
            IsComposite = true,
            GiveUp = giveUp,
            SuggestedClock = suggests ? clocks.Next(sent.Destinations.Max(groups.FindTimeMs)) : 0,

            // The tentative steps of a method only take entities. They cost nothing to roll back, and save an exchange.
            AllowsTentative = suggests && groups.MayBeLate && (sent.Program.MethodStep >= 0 || rate.Allows(name)),
        };
        PlannedKey[] keys = sent.HasMovedKeys && identity.IsRepeatable ? [.. new StepKeys(call.Plan, sent).Keys] : [];
        return _request = new CompositeRequest(sent.Destinations, command, identity.Retention, keys)
        {
            Program = sent.Program,
            Tried = command.AllowsTentative ? isFinal => rate.Note(name, isFinal) : null,
        };
    }

    /// <summary>Takes the results of the steps that one group has executed.</summary>
    /// <returns>Whether every step has ended.</returns>
    private bool Take(GroupResult result)
    {
        if (result.Outcome is not { IsDone: true } outcome)
        {
            return false;
        }

        foreach (var settled in MulticastCall.ReadResults(outcome).Where(settled => !Run.HasEnded(settled.Step)))
        {
            call.Settle(settled, result);
            if (result.IsReplayed)
            {
                call.CheckLease(Run.Call.PlanSteps[settled.Step], settled.Result.Outcome, groups.FindTimeMs(result.Location.Group));
            }
        }

        return Run.IsOver;
    }

    /// <summary>For each step without a result, a read that finds its key.</summary>
    private IEnumerable<(GroupId Group, byte[] Read)> FindOpenSteps()
    {
        var steps = new StepKeys(call.Plan, Run.Call);
        for (var step = 0; step < Run.Call.Program.Steps.Count; step++)
        {
            if (!Run.HasEnded(step) && steps.PackSearch(step) is { } read)
            {
                yield return (steps.FindLocation(step).Group, read);
            }
        }
    }
}
