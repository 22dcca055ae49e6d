using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Replication.Keys;

namespace Csmr.Calls;

/// <summary>The keys of the steps of a composite call.</summary>
internal sealed class StepKeys(OperationPlan plan, CompositeCall call)
{
    /// <summary>The key of each step that is about one key.</summary>
    public IEnumerable<PlannedKey> Keys =>
        Enumerable.Range(0, call.Program.Steps.Count).Select(FindKey).Where(static key => key.Key is not null).Select(static key => new PlannedKey(key.OriginalGroup, key.Key!));

    /// <summary>Makes a read that finds the key of a step.</summary>
    /// <param name="step">The step's position in the program.</param>
    /// <returns>The packed invocation; null if the step is not about one key.</returns>
    public byte[]? PackSearch(int step)
    {
        if (FindKey(step) is not (var originalGroup, { }) || new ProgramRun(call.Program).Preview(step) is not { } arguments)
        {
            return null;
        }

        var writer = new WireWriter(64);
        Invocation.Pack(writer, call.Program.Steps[step].Operation, arguments);
        return MovedKeyCall.PackLookup(originalGroup, writer.ToArray());
    }

    /// <summary>The group that a step is sent to, and the one that the plan leads it to.</summary>
    /// <param name="step">The step's position in the program.</param>
    public KeyLocation FindLocation(int step) => call.Program.Steps[step].Location ?? KeyLocation.ForUnmoved(call.Destinations[call.Program.Steps[step].Group]);

    private (GroupId OriginalGroup, string? Key) FindKey(int step)
    {
        var operation = plan.Steps[call.PlanSteps[step]].Operation;
        return (FindLocation(step).OriginalGroup, operation.KeyParameters is [var only] && call.Program.Steps[step].Arguments[operation.IndexOf(only)].Expression is ConstantExpression key
            ? PartitionFunction.GetKeyText(key.Constant)
            : null);
    }
}
