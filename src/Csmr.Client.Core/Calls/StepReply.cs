namespace Csmr.Client;

/// <summary>The result of one step of a call.</summary>
public sealed class StepReply
{
    /// <summary>The step's name.</summary>
    public required string Step { get; init; }

    /// <summary>The group that executed it; empty if the step was skipped.</summary>
    public string Group { get; init; } = "";

    /// <summary>The slot in which the group executed it; for a read, the last applied slot.</summary>
    public long Slot { get; init; }

    /// <summary>
    /// The step's state: <c>done</c>, <c>refused</c>, <c>fault</c>, <c>skipped</c> (its condition did not hold), <c>not-reached</c> (an
    /// earlier step ended the operation), <c>undone</c> (it was rolled back, because another step ended the operation), <c>not-done</c> (the call stopped before it) or <c>unknown</c>.
    /// It is <c>hidden</c> if the caller may not call the step itself.
    /// </summary>
    public required string State { get; init; }

    /// <summary>The milliseconds from the start of an explained call at the gateway to the group's answer; 0 if there was none. It does not leave the gateway's process.</summary>
    internal double AnsweredAfterMs { get; init; }

    /// <summary>With <see cref="CallOptions.IsExplained"/>: the called operation, as <c>service.operation</c>.</summary>
    public string Call { get; init; } = "";

    /// <summary>With <see cref="CallOptions.IsExplained"/>, if the step is done: its answer, a JSON object with the member <c>result</c> and the further fields; otherwise empty.</summary>
    public byte[] Answer { get; init; } = [];

    /// <summary>The code of its refusal: with <see cref="CallOptions.IsExplained"/>, or if it ended the call.</summary>
    public string Code { get; init; } = "";

    /// <summary>With <see cref="CallOptions.IsExplained"/>, if the step is not done: the reason, for a person.</summary>
    public string Detail { get; init; } = "";

    /// <summary>Describes the step for a log: <c>take: refused in stock (out-of-stock)</c>.</summary>
    /// <returns>The text.</returns>
    public override string ToString() =>
        $"{Step}: {State}{(Group.Length > 0 ? $" in {Group}" : "")}{(Code.Length > 0 ? $" ({Code})" : "")}";
}
