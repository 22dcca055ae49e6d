using System.Text;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>The answer to a call that was executed. Immutable.</summary>
public sealed class CallResult
{
    // Any depth of nesting is accepted: the caller asked for this answer.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>Creates an answer, for tests and for other clients.</summary>
    /// <param name="answer">An object that becomes the JSON of the answer: <c>new { result = 1, version = 7 }</c>.</param>
    /// <exception cref="ArgumentException">The answer is not an object.</exception>
    public CallResult(object answer)
        : this(JsonArguments.Write(answer).AsSpan())
    {
    }

    internal CallResult(ReadOnlySpan<byte> utf8) => Json = JsonElement.Parse(utf8, AnyDepth);

    /// <summary>The whole answer: a JSON object with the member <c>result</c> and the further fields.</summary>
    public JsonElement Json { get; }

    /// <summary>The result: the first field of the answer.</summary>
    public JsonElement Result => Field("result");

    /// <summary>The request's id, for support.</summary>
    public string RequestId { get; init; } = "";

    /// <summary>Whether this is the stored answer of an earlier attempt of the same request.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>The state of each step, with the group and slot that executed it.</summary>
    public IReadOnlyList<StepReply> Steps { get; init; } = [];

    /// <summary>The maximum age of the state, if <see cref="CallOptions.AgeMax"/> was given. The state contains every write that was answered so long before the call began.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>The tag that identifies this answer (<see cref="CallOptions.WaitWhile"/>).</summary>
    public string Tag => AnswerTag.Of(Encoding.UTF8.GetBytes(Json.GetRawText()));

    /// <summary>The format of values. The client sets it before it returns the answer.</summary>
    internal JsonSerializerOptions Format { get; set; } = JsonArguments.Options;

    /// <summary>Returns a field of the answer.</summary>
    /// <param name="name">The field's name; the first field is named <c>result</c>.</param>
    /// <returns>The value.</returns>
    /// <exception cref="KeyNotFoundException">The answer has no such field.</exception>
    public JsonElement Field(string name) =>
        Json.TryGetProperty(name, out var value) ? value : throw new KeyNotFoundException($"The answer has no field '{name}'.");

    /// <summary>Reads the result as a value of a type.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The result cannot be read as this type.</exception>
    public T? ResultAs<T>() => Result.Deserialize<T>(Format);

    /// <summary>Returns the answer as JSON text.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => Json.GetRawText();
}
