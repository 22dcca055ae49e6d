using System.Text.Json;
using Csmr.Composition.Json;

namespace Csmr.Composition.Plans;

/// <summary>Gives a value whose type is known only at run time the type of an argument. Replicas store its messages.</summary>
/// <param name="Source">The value.</param>
/// <param name="Target">The type.</param>
/// <param name="IsRequired">Whether null does not fit.</param>
/// <param name="Subject">The beginning of a message, such as <c>argument 'amount'</c>.</param>
public sealed record CastExpression(Expression Source, ValueType Target, bool IsRequired, string Subject) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => Target;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope) => Check(JsonExpression.Of(Source.Evaluate(scope)), scope);

    /// <summary>Evaluates an operand of arithmetic: any number passes.</summary>
    internal Value EvaluateAsNumber(IEvaluationScope scope) =>
        JsonExpression.Of(Source.Evaluate(scope)) is var value && ExactNumber.Of(value) is not null ? value : Check(value, scope);

    private Value Check(Value value, IEvaluationScope scope)
    {
        if (value.IsNull || value.AsJson().AsSpan().SequenceEqual("null"u8))
        {
            return IsRequired ? scope.Mismatch($"{Subject} is missing: a {Target} is required") : Value.Null;
        }

        try
        {
            return FindFlaw(value.AsJson()) is { } flaw ? scope.Mismatch($"{Subject} {flaw}")
                : Target.Carrier == ValueKind.Json ? value
                : JsonMember.ReadScalar(value.AsJson(), Target);
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            // A state machine has answered something that is not JSON, or a text with an unpaired surrogate.
            return scope.Mismatch($"{Subject} is not valid JSON");
        }
    }

    // The advice behind a semicolon is for callers, and may change in a later release.
    private string? FindFlaw(byte[] json) => JsonShape.Find(Target, json) is not { } flaw ? null
        : flaw == $"must be a {Target}" ? $"{flaw}, but is {Describe(json[0])}"
        : flaw.Split("; ")[0];

    private static string Describe(byte first) => (char)first switch
    {
        '"' => "a text",
        '{' => "an object",
        '[' => "a list",
        't' or 'f' => "a bool",
        _ => "a number",
    };
}

/// <summary>A value does not fit its <see cref="CastExpression"/> or <see cref="CheckExpression"/>.</summary>
/// <param name="message">What is wrong.</param>
public sealed class MismatchException(string message) : Exception(message)
{
    /// <summary>The code of the step's refusal.</summary>
    public string Code { get; init; } = Programs.ProgramRun.InvalidArgument;
}
