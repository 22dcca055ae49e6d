using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>
/// M15: makes one program for each group of a program. It has the group's own steps, and an outline of each other step. With it, the
/// group executes, waits, votes and passes results on as with the whole program.
/// </summary>
public static class ProgramShares
{
    private static readonly ParameterDefinition AnyResult = new("", ValueType.Json, "");

    /// <summary>Encodes the shares.</summary>
    /// <param name="program">The whole program.</param>
    /// <returns>The bytes of each share, by the position of its group.</returns>
    public static ReadOnlyMemory<byte>[] Write(CompositeProgram program)
    {
        ProgramStep[] outlines = [.. program.Steps.Select(Outline)];
        var shares = new ReadOnlyMemory<byte>[program.GroupCount];
        for (var group = 0; group < shares.Length; group++)
        {
            ProgramStep[] steps = [.. program.Steps.Select((step, at) => step.Group == group ? step : outlines[at])];
            shares[group] = new CompositeProgram(program.GroupCount, steps, program.IsUndoable).ToBytes();
        }

        return shares;
    }

    /// <summary>Whether a step of a share belongs to another group.</summary>
    /// <param name="step">The step.</param>
    /// <returns>Whether it is only an outline.</returns>
    public static bool IsOutline(ProgramStep step) => step.Operation.Length == 0;

    /// <summary>Keeps which results a step uses, whether it may end the call, and how to read its own result.</summary>
    private static ProgramStep Outline(ProgramStep step, int position) => new()
    {
        Group = step.Group,
        Id = "",
        Service = "",
        Operation = "",
        Arguments = [.. step.Ordering.Parts.Where(part => IsEarlierResult(part, position)).Select(ReferTo).Distinct()],
        OnRefusal = step.OnRefusal,
        MayBeRefused = step.MayBeRefused || step.Require is not null,
        MayFail = step.MayFail,
        TellsAnswer = step.TellsAnswer,
        PassesStates = step.PassesStates,
    };

    private static bool IsEarlierResult(Expression part, int position) => StepOrder.GetStep(part) is >= 0 and var step && step < position;

    private static ProgramArgument ReferTo(Expression result) =>
        new(result is FieldExpression field ? field with { FieldType = ValueType.Json } : result, AnyResult);
}
