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
        "Csmr.Comparing.PayloadMisfitException",
    ];

    // What they report if they lack a workflow or an activity.
    private static readonly string[] UnknownNameTypes =
        ["OrchestratorTaskNotFound", "ActivityTaskNotFound", "OrchestratorNotRegisteredError", "ActivityNotRegisteredError"];

    public string Reason { get; } = string.Concat(Reason.EnumerateRunes().Take(FailingWork.ReasonBytesMax / BytesOfRuneMax));

    /// <summary>Whether another worker should get the work first.</summary>
    public bool IsFaultOfWorker { get; init; }

    public static FailedTake Abandoned { get; } =
        OfWorker("A worker has rejected it. Its version or its filter does not fit, or it has met an error. Its log says which.");

    public static FailedTake OfWorker(string reason) => new(reason) { IsFaultOfWorker = true };

    /// <summary>Returns null unless a failure says that the worker's build lacks the code, or does not fit the history.</summary>
    public static FailedTake? FindMisfit(byte[]? failure)
    {
        var json = failure is null ? default : JsonMembers.Parse(failure);
        var type = json.FindText("errorType");
        var message = json.FindText("errorMessage");
        if (UnknownNameTypes.Contains(type))
        {
            return OfWorker($"A worker lacks its code. {message}");
        }

        return MisfitTypes.Contains(type) ? OfWorker($"The code does not fit the history. {message}") : null;
    }
}
