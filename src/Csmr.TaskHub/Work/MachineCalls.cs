using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;

namespace Csmr.TaskHub.Work;

/// <summary>A part of a history.</summary>
/// <param name="Next">The number of the next event; null at the end.</param>
internal sealed record HistoryPage(IReadOnlyList<WorkflowEvent> Events, long? Next, long Execution);

/// <summary>Calls the operations of the machine <c>workflow</c>. A failed call throws a <see cref="CsmrException"/>.</summary>
internal sealed class MachineCalls(IWorkflowHost host)
{
    public IWorkflowHost Host => host;

    public static JsonBuilder Begin() => new JsonBuilder().BeginObject();

    public static JsonBuilder Begin(string instance) => Begin().Add("key", instance);

    public static JsonBuilder Begin(WorkId work) => Begin(work.Instance).Add("number", work.Number);

    public static byte[] ToList(IEnumerable<WorkflowStatus> statuses) => JsonMembers.ToList(statuses.Select(WorkflowStatuses.ToName));

    /// <summary>Whether the same call may succeed later.</summary>
    public static bool IsTransient(CsmrException failure) =>
        failure is CsmrUnavailableException or CsmrOutcomeUnknownException or { Code: "not-enabled" };

    public static string DescribeTooLarge(long bytes) =>
        $"The payloads have {bytes} bytes, but each may have {WorkflowSettings.EventBytesMax}, and those of one turn "
        + $"{WorkflowSettings.TurnBytesMax}. Store large data elsewhere, and pass its key.";

    // WF6: a gateway would refuse such arguments too, but its refusal would not name the limit of workflows.
    public Task<CallResult> CallAsync(string operation, JsonBuilder arguments, CancellationToken cancellationToken = default) =>
        arguments.Length < WorkflowSteps.ArgumentsBytesMax
            ? host.CallAsync(operation, arguments.EndObject().ToUtf8(), waits: false, cancellationToken)
            : Task.FromException<CallResult>(new CsmrRefusedException(Refusals.TooLarge.Code, DescribeTooLarge(arguments.Length)));

    /// <summary>Waits some seconds for a result that is not empty.</summary>
    public async Task<JsonElement> WaitAsync(string operation, JsonBuilder arguments, CancellationToken cancellationToken) =>
        (await host.CallAsync(operation, arguments.EndObject().ToUtf8(), waits: true, cancellationToken)).Result;

    /// <summary>Makes a call that answers whether it has changed something.</summary>
    public async Task<bool> ChangeAsync(string operation, JsonBuilder arguments) =>
        (await CallAsync(operation, arguments)).Result.GetBoolean();

    /// <inheritdoc cref="IWorkflowHost.HasOtherBuildsAsync"/>
    public Task<bool> HasOtherBuildsAsync() => host.HasOtherBuildsAsync();

    public Task<bool> RenewAsync(WorkToken token) => ChangeAsync(HubOperations.Renew, Begin(token.Id).Add("token", token.Take));

    public Task<bool> ReleaseAsync(WorkToken token, FailedTake? failed)
    {
        var arguments = Begin(token.Id).Add("token", token.Take);
        if (failed is not null)
        {
            arguments.Add("reason", failed.Reason).Add("isLost", failed.IsLost);
        }

        return ChangeAsync(HubOperations.Release, arguments);
    }

    public async Task<HistoryPage> ReadHistoryAsync(string instance, long from, CancellationToken cancellationToken)
    {
        var page = await CallAsync(ClientOperations.History, Begin(instance).Add("from", from), cancellationToken);
        WorkflowEvent[] events = [.. page.Result.ListItems().Select(WorkflowEvent.Read)];
        return new HistoryPage(events, page.Json.FindNumber("next"), page.Json.FindNumber("execution")!.Value);
    }
}
