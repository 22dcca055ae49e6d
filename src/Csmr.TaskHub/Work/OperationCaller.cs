using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Machines;
using Csmr.Workflows.Events;

namespace Csmr.TaskHub.Work;

/// <summary>
/// Runs the activities that are operations of the cluster. WF5: one atomic call executes the operation and records its answer.
/// </summary>
internal sealed class OperationCaller(Hub hub, WorkflowService service)
{
    private const int CallsAtOnceMax = 128;
    private const int ListedMax = 8;

    public Worker ToWorker() =>
        new([new WorkFilter(WorkKind.Operation)], new Dictionary<WorkKind, int> { [WorkKind.Operation] = CallsAtOnceMax }, CallAsync);

    /// <summary>The SDK for .NET puts the input of an activity into a list.</summary>
    /// <returns>Null unless the input is an object, or nothing.</returns>
    private static JsonProperty[]? ReadArguments(string? input)
    {
        try
        {
            var json = JsonMembers.Parse(Encoding.UTF8.GetBytes(input is null or "" ? "null" : input));
            json = json.ValueKind == JsonValueKind.Array && json.GetArrayLength() <= 1 ? json.EnumerateArray().FirstOrDefault() : json;
            JsonProperty[]? given = json.ValueKind switch
            {
                JsonValueKind.Object => [.. json.EnumerateObject()],
                JsonValueKind.Null or JsonValueKind.Undefined => [],
                _ => null,
            };
            return given?.Any(static one => WorkflowSteps.IsOwnArgument(one.Name)) == false ? given : null;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private string DescribeCallable(string wanted)
    {
        var (owner, operation) = (wanted.Split('.')[0], $".{wanted.Split('.')[^1]}");
        var nearest = service.FullNames
            .OrderByDescending(name => name.EndsWith(operation, StringComparison.Ordinal))
            .ThenByDescending(name => name.StartsWith(owner, StringComparison.Ordinal));
        var listed = service.FullNames.Count == 0 ? "nothing"
            : string.Join(", ", nearest.Take(ListedMax)) + (service.FullNames.Count > ListedMax ? " and more" : "");
        return $"Workflows cannot call '{wanted}'. They can call {listed}. "
            + $"To allow another operation, add its service to 'calls' of '{service.Name}' in the manifest.";
    }

    // A failure is recorded apart. That is safe: the operation has changed nothing, and no call of it succeeds after that record.
    private async Task CallAsync(TakenWork work)
    {
        if (await TryCallAsync(work) is { } failure)
        {
            await hub.Completions.FinishTaskAsync(work.Token, new WorkflowEvent(EventTypes.TaskFailed) { Failure = failure }, hub.Stopping);
        }

        hub.Held.End(work.Token);
    }

    /// <summary>Calls the operation. A failure that may pass is thrown.</summary>
    /// <returns>The failure; null if the operation is done.</returns>
    private async Task<byte[]?> TryCallAsync(TakenWork work)
    {
        var name = work.Type.Name[WorkflowSteps.OperationPrefix.Length..];
        if (!service.Calls.Contains(work.Type.Name))
        {
            await RequireOneBuildAsync();
            return WorkflowEvent.Fail("forbidden", DescribeCallable(name));
        }

        if (ReadArguments(work.Task.Data) is not { } given)
        {
            return WorkflowEvent.Fail("invalid-input", $"The input of '{name}' must be a JSON object with the operation's arguments.");
        }

        var call = hub.BeginCall();
        var arguments =
            given.Aggregate(MachineCalls.Begin(), static (json, one) => json.Member(one.Name).Raw(JsonMarshal.GetRawUtf8Value(one.Value)))
            .Add(WorkflowSteps.NameOwnArgument("key"), work.Id.Instance)
            .Add(WorkflowSteps.NameOwnArgument("number"), work.Id.Number)
            .Add(WorkflowSteps.NameOwnArgument("takesTurn"), call.TryReserve(work.TurnType));
        try
        {
            await call.RunAsync(work.Type.Name, arguments);
            return null;
        }
        catch (CsmrInvalidCallException failure) when (!MachineCalls.IsTransient(failure))
        {
            await RequireOneBuildAsync();
            return WorkflowEvent.Fail(failure.Code, failure.Message, isFinal: true);
        }
        catch (CsmrException failure) when (!MachineCalls.IsTransient(failure))
        {
            return WorkflowEvent.Fail(failure.Code, failure.Message, isFinal: false);
        }
    }

    // This hub judges a name and its arguments by its own build. During a rollout, another hub may know them, so the task waits.
    private async Task RequireOneBuildAsync()
    {
        if (await hub.Machine.HasOtherBuildsAsync())
        {
            throw new CsmrUnavailableException("Other servers have another build.");
        }
    }
}
