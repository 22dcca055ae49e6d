using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>M15: of a large result, another group gets only the fields that its steps use.</summary>
public static class PassedResults
{
    /// <summary>A result stays whole if that costs no more bytes. If its group is lost, any group can then give it to the others.</summary>
    public const int UnusedBytesMax = 4 << 10;

    // A refusal leaves a large field out, but it would show a null.
    private static readonly Value TooLargeToTell = Value.Of(new string(' ', ToldAnswers.FieldBytesMax));

    /// <summary>Removes the fields of a step's outcome that a group does not use.</summary>
    /// <param name="program">The program, or a share of it.</param>
    /// <param name="step">The step.</param>
    /// <param name="group">The position of the group that gets the outcome.</param>
    /// <param name="outcome">The whole outcome.</param>
    /// <returns>The smaller outcome; null if the group gets the whole one.</returns>
    public static Outcome? TryTrim(CompositeProgram program, int step, int group, Outcome outcome)
    {
        var bytes = Measure(outcome.Fields);
        if (!outcome.IsDone || bytes <= UnusedBytesMax)
        {
            return null;
        }

        var used = ListUsedFields(program, step, group).ToHashSet();
        var isTold = program.Steps[step].TellsAnswer;
        Value[] fields = [.. outcome.Fields.ToArray().Select((field, at) => used.Contains(at) ? field : Replace(field, isTold))];
        return bytes - Measure(fields) > UnusedBytesMax ? Outcome.Done(fields) : null;
    }

    private static IEnumerable<int> ListUsedFields(CompositeProgram program, int step, int group) => program.Steps
        .Where(user => user.Group == group)
        .SelectMany(static user => user.Ordering.Parts.OfType<FieldExpression>())
        .Where(field => field.Step == step)
        .Select(static field => field.Field);

    private static Value Replace(Value unused, bool isTold)
    {
        if (!isTold)
        {
            return Value.Null;
        }

        return ArgumentBounds.GetSize(unused) > ToldAnswers.FieldBytesMax ? TooLargeToTell : unused;
    }

    private static long Measure(ReadOnlySpan<Value> fields)
    {
        var bytes = 0L;
        foreach (var field in fields)
        {
            bytes += field.Kind is ValueKind.Json or ValueKind.String ? ArgumentBounds.GetSize(field) : 0;
        }

        return bytes;
    }
}
