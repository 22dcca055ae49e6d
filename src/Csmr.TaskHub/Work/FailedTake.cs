using Csmr.Comparing;
using Csmr.Workflows.Events;
using Csmr.Workflows.Rules;

namespace Csmr.TaskHub.Work;

/// <summary>Why a take has ended without a result (WF8). Operators read the reason.</summary>
/// <param name="IsLost">Whether its worker has gone or hangs. If not, somebody has rejected the work.</param>
internal sealed record FailedTake(string Reason, bool IsLost = false)
{
    private const int BytesOfRuneMax = 4;

    // What the SDKs for .NET, and those for JavaScript and Python, throw if code does not fit a history.
    private static readonly string[] MisfitTypes =
    [
        "DurableTask.Core.Exceptions.NonDeterministicOrchestrationException",
        "NonDeterminismError",
        typeof(PayloadMisfitException).FullName!,
    ];

    public string Reason { get; } = string.Concat(Reason.EnumerateRunes().Take(FailingWork.ReasonBytesMax / BytesOfRuneMax));

    /// <summary>Whether another worker should get the work first.</summary>
    public bool IsFaultOfWorker { get; init; }

    public static FailedTake Abandoned { get; } =
        OfWorker("A worker has rejected it. Its version or its filter does not fit, or it has met an error. Its log says which.");

    public static FailedTake OfWorker(string reason) => new(reason) { IsFaultOfWorker = true };

    /// <summary>Returns null unless a failure says that the worker's build does not fit the stored events. A better build can go on.</summary>
    public static FailedTake? FindMisfit(byte[]? failure)
    {
        var json = failure is null ? default : JsonMembers.Parse(failure);
        return MisfitTypes.Contains(json.FindText("errorType"))
            ? OfWorker($"The code does not fit the history. {json.FindText("errorMessage")}")
            : null;
    }
}
