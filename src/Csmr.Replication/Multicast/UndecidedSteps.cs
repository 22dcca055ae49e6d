using Csmr.Changes;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>Executes steps that may be rolled back. It saves the state before each, and holds back their writes until they stay.</summary>
internal sealed class UndecidedSteps(Executor executor, StepExecutor steps, CurrentEntry entry)
{
    /// <summary>The memory of all saved states.</summary>
    public long Bytes { get; private set; }

    /// <inheritdoc cref="Executor.CanBeTentative"/>
    public bool CanBeTentative(in CompositeStep step) => executor.CanBeTentative(step.Invocation);

    /// <summary>Executes a step; null if it would change too much to be saved, and was not executed.</summary>
    public StepResult? TryExecute(Composite composite, in CompositeStep step)
    {
        var image = executor.Save(step.Invocation, entry.GetContext(composite.Command));
        var bytesMax = MachineImages.BytesMax - composite.ImageBytes;
        if (image?.Length > bytesMax)
        {
            executor.Images.TryEndSave(ref image, bytesMax);
            return null;
        }

        var writes = composite.Writes.Count;
        var stepsAtMs = composite.StepsAtMs;

        // Waiting calls and followers hear of a write when it is certain to stay (U6, W3).
        executor.Writes.HeldBack = composite.Writes;
        var outcome = steps.Execute(composite, step);
        executor.Writes.HeldBack = null;
        if (!executor.Images.TryEndSave(ref image, bytesMax))
        {
            composite.Writes.RemoveRange(writes, composite.Writes.Count - writes);
            composite.StepsAtMs = stepsAtMs;
            return null;
        }

        // U3: a step that fails its own condition has written already, so its image stays.
        if (image is { } saved && outcome.IsDone)
        {
            composite.Images.Add(new SavedState(step.Index, step.Invocation.ToArray(), saved));
            Bytes += composite.Images[^1].Bytes;
        }

        return composite.Run.Judge(step.Index, StepResult.Of(outcome));
    }

    public void Keep(Composite composite)
    {
        executor.Writes.Release(composite.Writes);
        Drop(composite);
    }

    /// <summary>Rolls the steps back, the last one first. Returns those that the state machine could not roll back.</summary>
    public List<int> RollBack(Composite composite)
    {
        var failed = new List<int>();
        for (var i = composite.Images.Count - 1; i >= 0; i--)
        {
            var (step, invocation, saved) = composite.Images[i];
            if (!executor.PutBack(invocation, saved))
            {
                failed.Add(step);
            }
        }

        Drop(composite);
        return failed;
    }

    /// <summary>Takes an operation from a snapshot.</summary>
    public void Restore(Composite composite)
    {
        Bytes += composite.ImageBytes;

        // The snapshot does not say what the steps have changed. If they stay, followers must begin anew at this replica.
        if (composite.Images.Count > 0)
        {
            composite.Writes.Add(StateWrite.Of(new Change(ChangeKind.Lost)));
        }
    }

    private void Drop(Composite composite)
    {
        Bytes -= composite.ImageBytes;
        composite.Images.Clear();
        composite.Writes.Clear();
    }
}

/// <summary>The state that a step has changed, as it was before.</summary>
internal readonly record struct SavedState(int Step, byte[] Invocation, ReadOnlyMemory<byte> Saved)
{
    public long Bytes => Invocation.Length + Saved.Length;
}
