namespace Csmr.Machines;

/// <summary>Finds the time until which an answer holds (<see cref="OperationDefinition.HoldsUntil"/>).</summary>
public static class AnswerEnd
{
    /// <summary>Returns the group's time from which a repetition must not get the answer; null if the answer has no end.</summary>
    public static long? Find(OperationDefinition operation, Outcome answer)
    {
        if (operation.HoldsUntil is not { } field || answer.IsNegative)
        {
            return null;
        }

        var index = operation.Fields.TakeWhile(other => other.Name != field).Count();
        return index < answer.Fields.Length && answer.Fields[index] is { Kind: ValueKind.Long } until ? until.AsLong() : null;
    }
}
