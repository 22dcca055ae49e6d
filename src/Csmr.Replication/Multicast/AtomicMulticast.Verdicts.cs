using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <content>
/// Operations that take back their steps if one of them is refused (U1 to U8). It is two-phase commit without a coordinator: each group runs its first-phase steps and sends its vote to all
/// others, and each computes the verdict from all votes. The operation counts as executed only after that, so commands and reads that conflict with it wait for the verdict.
/// </content>
internal sealed partial class AtomicMulticast
{
    private static readonly StepResult UndoFailed = StepResult.Of(Outcome.Fault("undo-failed", "The state machine could not take the step back."));

    private long _imageBytes;

    /// <summary>Runs the steps of an undoable operation as far as they can run now.</summary>
    /// <returns>Whether all steps of this group have ended.</returns>
    private bool ProceedToVerdict(Composite composite)
    {
        RunSteps(composite);
        if (composite.Verdict is null)
        {
            Vote(composite);
            if (FindVerdict(composite) is not { } isKept)
            {
                return false;
            }

            Decide(composite, isKept);
            RunSteps(composite);
        }

        return composite.Run.IsFinished(composite.Self);
    }

    /// <summary>Executes a first-phase step. The state that it changes is saved before.</summary>
    private StepResult ExecuteUndoable(Composite composite, in CompositeStep step)
    {
        if (!composite.Run.IsFirstPhase(step.Index))
        {
            return StepResult.Of(ExecuteStep(composite, step));
        }

        var image = Save(composite, step);
        if (IsTooLarge(composite, image))
        {
            return StepResult.Of(Outcome.Refused("step.too-much-to-save", $"The operation would change more state of one group than can be taken back: {Executor.ImageBytesMax} bytes. Change less in one operation."));
        }

        // U3: a step that fails its own condition has written already, so its image stays.
        return composite.Run.Judge(step.Index, StepResult.Of(ExecuteSaved(composite, step, image)));
    }

    private ReadOnlyMemory<byte>? Save(Composite composite, in CompositeStep step) =>
        _executor.Save(step.Invocation, new ApplyContext(_slot, _timeMs, composite.Command.IsCallerSession ? composite.Command.Id.Session : SessionId.None));

    private static bool IsTooLarge(Composite composite, ReadOnlyMemory<byte>? image) =>
        image is { } large && large.Length + composite.Images.Sum(static saved => saved.Bytes) > Executor.ImageBytesMax;

    /// <summary>Executes a step, and keeps the state that it has changed.</summary>
    private Outcome ExecuteSaved(Composite composite, in CompositeStep step, ReadOnlyMemory<byte>? image)
    {
        // Watchers hear of a write when it is certain to stay (U6).
        _executor.Writes.HeldBack = composite.Writes;
        var outcome = ExecuteStep(composite, step);
        _executor.Writes.HeldBack = null;
        if (image is { } saved && outcome.IsDone)
        {
            AddImage(composite, new SavedState(step.Index, step.Invocation.ToArray(), saved));
        }

        return outcome;
    }

    private void AddImage(Composite composite, SavedState image)
    {
        composite.Images.Add(image);
        _imageBytes += image.Bytes;
    }

    /// <summary>Tells all groups this group's vote, when its first-phase steps have ended.</summary>
    private void Vote(Composite composite)
    {
        if (composite.Votes[composite.Self] is null && HasFirstPhase(composite.Run, composite.Self) && composite.Run.FindVote(composite.Self) is { } vote)
        {
            composite.Votes[composite.Self] = vote;
            SendToOthers(composite.Call.Destinations, new Voted(composite.Command.Id, vote));
        }
    }

    /// <summary>U2: every group finds the same verdict, because each waits for the votes of all groups with first-phase steps, also after a "no".</summary>
    private static bool? FindVerdict(Composite composite)
    {
        var isKept = true;
        for (var group = 0; group < composite.Votes.Length; group++)
        {
            if (composite.Votes[group] is { } vote)
            {
                isKept &= vote;
            }
            else if (HasFirstPhase(composite.Run, group))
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
            _executor.Writes.Release(composite.Writes);
        }
        else
        {
            PutBack(composite);
        }

        DropImages(composite);
        composite.Run.Decide(isKept);
    }

    /// <summary>Takes back what this group has done, the last step first. No answer shows the results of these steps (U5).</summary>
    private void PutBack(Composite composite)
    {
        foreach (var settled in composite.Results.Values.Where(settled => composite.Run.GetGroup(settled.Step) == composite.Self && settled.Result.Outcome is { IsDone: true }).ToArray())
        {
            composite.Results[settled.Step] = settled with { Result = new StepResult(StepResultKind.Undone, null) };
        }

        for (var i = composite.Images.Count - 1; i >= 0; i--)
        {
            var (step, invocation, saved) = composite.Images[i];
            if (!_executor.PutBack(invocation, saved))
            {
                composite.Results[step] = composite.Results[step] with { Result = UndoFailed };
            }
        }
    }

    /// <summary>Takes the vote of another group.</summary>
    private void ReceiveMessage(GroupId from, Voted vote)
    {
        var composite = GetComposite(vote.Id, from);
        var group = composite.Call.IndexOf(from);
        Invariant.Require(composite.Run.IsUndoable && HasFirstPhase(composite.Run, group) && composite.Votes[group] is null, "U2");
        composite.Votes[group] = vote.IsYes;
        _order.OnChanged(composite);
    }

    private static bool HasFirstPhase(ICompositeRun run, int group)
    {
        for (var step = 0; step < run.StepCount; step++)
        {
            if (run.GetGroup(step) == group && run.IsFirstPhase(step))
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>The state that a step has changed, as it was before.</summary>
/// <param name="Step">The step.</param>
/// <param name="Invocation">The step's packed invocation.</param>
/// <param name="Saved">What the machine saved.</param>
internal readonly record struct SavedState(int Step, byte[] Invocation, ReadOnlyMemory<byte> Saved)
{
    /// <summary>The memory that it takes.</summary>
    public long Bytes => Invocation.Length + Saved.Length;
}
