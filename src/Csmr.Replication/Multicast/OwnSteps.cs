using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>Runs this group's steps of an operation whose turn has come, and tells their results to the groups that need them.</summary>
/// <remarks>
/// An undoable operation (U1 to U8) is a two-phase commit without a coordinator: each group runs its first-phase steps and sends its vote
/// to all others, and each computes the verdict from all votes. The operation counts as executed only after that, so commands and reads
/// that conflict with it wait for the verdict.
/// </remarks>
internal sealed class OwnSteps(StepExecutor steps, UndecidedSteps undecided, Channels channels, CurrentEntry entry)
{
    public static readonly StepResult UndoFailed =
        StepResult.Of(Outcome.Fault("undo-failed", "The state machine could not take the step back."));

    private static readonly StepResult NotExecuted = StepResult.Of(Outcome.Fault("given-up", "The group has given the call up."));

    private static readonly StepResult TooMuchToSave = StepResult.Of(Outcome.Refused(
        "step.too-much-to-save",
        $"The operation would change more state of one group than can be taken back: {MachineImages.BytesMax} bytes. "
        + "Change less in one operation."));

    /// <summary>Runs the steps as far as they can run now. Returns whether all steps of this group have ended.</summary>
    public bool Proceed(Composite composite)
    {
        // MS10: a receiver executes all its steps in one entry. Until then, it can give the delivery up.
        if (composite.IsDeliveryBeforeItsSteps && LacksEarlierResult(composite))
        {
            return false;
        }

        if (!composite.Run.IsUndoable)
        {
            if (!composite.IsPromised)
            {
                return false;
            }

            KeepTentativeSteps(composite);
        }

        RunSteps(composite);
        if (composite.Run.IsUndoable && composite.Verdict is null)
        {
            Vote(composite);
            if (!composite.IsPromised || FindVerdict(composite) is not { } isKept)
            {
                return false;
            }

            Decide(composite, isKept);
            RunSteps(composite);
        }

        return composite.Run.IsFinished(composite.Self);
    }

    public void Settle(Composite composite, int step, StepResult result)
    {
        composite.Settle(step, result, entry.Slot);

        // After an "undo" every group knows by itself that the other steps are not reached.
        for (var group = 0; group < composite.Call.Destinations.Count && composite.Verdict != false; group++)
        {
            if (group != composite.Self && composite.Run.IsNeededBy(step, group))
            {
                var settled = new StepSettled(composite.Command.Id, step, composite.Run.Trim(step, group, result));
                channels.Send(composite.Call.Destinations[group], settled.Pack());
            }
        }
    }

    private static bool LacksEarlierResult(Composite composite) => Enumerable.Range(0, composite.Run.StepCount)
        .TakeWhile(step => composite.Run.GetGroup(step) != composite.Self)
        .Any(step => !composite.Results.ContainsKey(step));

    private void RunSteps(Composite composite)
    {
        while (composite.Run.TryNext(composite.Self, out var step))
        {
            Settle(composite, step.Index, step.Decided ?? Execute(composite, step));
        }
    }

    private StepResult Execute(Composite composite, in CompositeStep step) => composite.IsGivenUp ? NotExecuted
        : composite.Run.IsUndoable && composite.Run.IsFirstPhase(step.Index) ? undecided.TryExecute(composite, step) ?? TooMuchToSave
        : composite.Run.Judge(step.Index, StepResult.Of(steps.Execute(composite, step)));

    private void KeepTentativeSteps(Composite composite) => undecided.Keep(composite);

    /// <summary>Tells all groups this group's vote, when its first-phase steps have ended.</summary>
    private void Vote(Composite composite)
    {
        if (composite.Votes[composite.Self] is null && composite.FindOwnVote() is { } vote)
        {
            composite.Votes[composite.Self] = vote;
            channels.SendToOthers(composite.Call.Destinations, new Voted(composite.Command.Id, vote));
        }
    }

    /// <summary>U2: every group finds the same verdict, because each waits for all votes, also after a "no".</summary>
    private static bool? FindVerdict(Composite composite)
    {
        var isKept = true;
        for (var group = 0; group < composite.Votes.Length; group++)
        {
            if (composite.Votes[group] is { } vote)
            {
                isKept &= vote;
            }
            else if (composite.HasFirstPhase(group))
            {
                return null;
            }
        }

        return isKept;
    }

    private void Decide(Composite composite, bool isKept)
    {
        composite.Verdict = isKept;
        if (isKept)
        {
            undecided.Keep(composite);
        }
        else
        {
            // No answer shows the results of steps that are rolled back (U5).
            foreach (var settled in composite.OwnResults.Where(static settled => settled.Result.Outcome is { IsDone: true }).ToArray())
            {
                composite.Results[settled.Step] = settled with { Result = new StepResult(StepResultKind.Undone, null) };
            }

            foreach (var step in undecided.RollBack(composite))
            {
                composite.Results[step] = composite.Results[step] with { Result = UndoFailed };
            }
        }

        composite.Run.Decide(isKept);
    }
}
