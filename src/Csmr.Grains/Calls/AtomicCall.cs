using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Calls;

/// <summary>
/// One call of an atomic operation with several steps. The same command goes to every group concerned, the groups agree among themselves, and each answers with the results of
/// its own steps. If this gateway is lost in the middle, only the answer is lost.
/// </summary>
/// <param name="plan">The operation.</param>
/// <param name="run">Its run; gets the ends of the steps.</param>
/// <param name="progress">Gets what the steps have done.</param>
/// <param name="identity">The call's identity.</param>
/// <param name="groups">The way to the groups.</param>
/// <param name="clocks">Suggests the call's place in the order.</param>
/// <param name="rate">Decides whether the groups may execute the call tentatively.</param>
internal sealed class AtomicCall(OperationPlan plan, PlanRun run, CallProgress progress, RequestIdentity identity, GroupClient groups, ClockSuggestions clocks, TentativeRate rate)
{
    /// <summary>
    /// The most bytes of a whole call. Each of its groups takes it into its log, and once more with the word of each other group. Four clients with calls of 4 MiB leave the
    /// leaders where they are; with 6 MiB leaders changed again and again, and calls took half a minute.
    /// </summary>
    private const int BytesMax = (4 << 20) + (64 << 10);

    private PlanRun _run = run;
    private CompositeRequest? _request;
    private bool _isSent;

    /// <summary>Whether a call is of this kind: atomic, with more than one step that its arguments do not rule out, or with a step that requires something.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="run">Its run, at its beginning.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsNeeded(OperationPlan plan, PlanRun run) =>
        (plan is { Consistency: Consistency.Atomic, Steps.Count: > 1 } && run.Call.Program.Steps.Count > 1) || run.IsUndoable;

    /// <summary>Makes the call.</summary>
    /// <param name="deadline">When the caller wants an answer (<see cref="Environment.TickCount64"/>).</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>The answer.</returns>
    public async Task<InvocationReply> RunAsync(long deadline, CancellationToken cancellationToken)
    {
        var first = BuildRequest();
        if (first.Command.Invocation.Length > BytesMax)
        {
            return CallReplies.TooLargeTogether(first.Command.Invocation.Length, BytesMax);
        }

        var results = await groups.SendToAllAsync(NextRequest, deadline, cancellationToken);
        Array.ForEach(results, result => Take(result));
        if (!Array.TrueForAll(results, static result => result.Outcome is { IsDone: true }))
        {
            return CallReplies.NotAnswered(plan, identity, _run, progress, results);
        }

        // An earlier try was executed while some of the keys were elsewhere: the other results are there.
        return _run.IsOver || await groups.CollectAsync(_request!, FindOpenSteps, Take, deadline, cancellationToken)
            ? CallReplies.Of(plan, identity, _run, progress)
            : CallReplies.NotAnswered(plan, identity, _run, progress, [.. _request!.Groups.Select(static group => new GroupResult(GroupResultKind.Unknown) { Location = KeyLocation.ForUnmoved(group) })]);
    }

    /// <summary>The request of the first try, then one for the groups that are known to have the keys by then.</summary>
    private CompositeRequest NextRequest()
    {
        if (_isSent)
        {
            _run = _run.Again();
            return BuildRequest();
        }

        _isSent = true;
        return _request!;
    }

    private CompositeRequest BuildRequest()
    {
        var call = _run.Call;

        // The request has the same fingerprint wherever its keys are, and whether or not a refusal takes back its steps.
        var requested = identity.IsRepeatable ? _run.RequestedCall : _run.CallOfOriginalGroups;
        var body = new MulticastCall(requested.Destinations, requested.Program.ToBytes()).Pack();
        body = ReferenceEquals(requested, call) ? body : new MulticastCall(call.Destinations, call.Program.ToBytes()) { Request = MulticastCall.GetRequestFingerprint(body) }.Pack();
        var command = identity.ToCommand(step: 0, body) with
        {
            IsComposite = true,
            SuggestedClock = clocks.Next(call.Destinations.Max(group => groups.Find(group)?.TimeMs ?? 0)),
            AllowsTentative = call.Destinations.All(group => groups.Find(group)?.Leaders.Level >= Levels.ExecutesTentatively) && rate.Allows(plan.Name),
        };
        return _request = new CompositeRequest(call.Destinations, command, identity.Retention, call.HasMovedKeys && identity.IsRepeatable ? [.. new StepKeys(plan, call).Keys] : [])
        {
            BegunAfterMs = identity.BegunAfterMs,
            Tried = command.AllowsTentative ? isFinal => rate.Note(plan.Name, isFinal) : null,
        };
    }

    /// <summary>Takes the results of the steps that one group has executed.</summary>
    /// <param name="result">The group's result.</param>
    /// <returns>Whether every step has ended.</returns>
    private bool Take(GroupResult result)
    {
        if (result.Outcome is not { IsDone: true } outcome)
        {
            return false;
        }

        foreach (var settled in MulticastCall.ReadResults(outcome).Where(settled => !_run.HasEnded(settled.Step)))
        {
            _run.Settle(settled.Step, CompositeLanguage.ToEnd(settled.Result), result.IsKept ? result.Location.Group : null);
            progress.Add(_run.Call.PlanSteps[settled.Step], settled, result);
            if (result.IsReplayed)
            {
                progress.CheckLease(_run.Call.PlanSteps[settled.Step], settled.Result.Outcome, groups.FindTimeMs(result));
            }

            if (progress.IsAwaited && settled.Result.Outcome is not null && CompositeLanguage.PackPreview(new ProgramRun(_run.Call.Program), settled.Step) is { } touched)
            {
                progress.AddTouched(_run.Call.Destinations[_run.Call.Program.Steps[settled.Step].Group], settled.Slot, touched);
            }
        }

        return _run.IsOver;
    }

    /// <summary>For each step without a result, a read that finds its key.</summary>
    private IEnumerable<(GroupId Group, byte[] Read)> FindOpenSteps()
    {
        var steps = new StepKeys(plan, _run.Call);
        for (var step = 0; step < _run.Call.Program.Steps.Count; step++)
        {
            if (!_run.HasEnded(step) && steps.PackSearch(step) is { } read)
            {
                yield return (steps.FindLocation(step).Group, read);
            }
        }
    }
}
