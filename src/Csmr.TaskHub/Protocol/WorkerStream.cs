using System.Threading.Channels;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Sends work items to one connected worker.</summary>
internal sealed class WorkerStream(Hub hub, GetWorkItemsRequest request)
{
    // The SDK for JavaScript names no limits.
    private const int LimitDefault = 500;

    // A worker takes 4 MiB in one message.
    private const int MessageBytesMax = 7 << 19;

    // The SDK for .NET connects again after two silent minutes.
    private static readonly TimeSpan PingPause = TimeSpan.FromSeconds(30);

    private readonly Channel<WorkItem> _items = Channel.CreateUnbounded<WorkItem>(new() { SingleReader = true });

    public async Task RunAsync(IServerStreamWriter<WorkItem> stream, CancellationToken gone)
    {
        var limits = new Dictionary<WorkKind, int>
        {
            [WorkKind.Turn] = OrDefault(request.MaxConcurrentOrchestrationWorkItems),
            [WorkKind.Activity] = OrDefault(request.MaxConcurrentActivityWorkItems),
        };
        var worker = new Worker(ReadFilters(request.WorkItemFilters), limits, SendAsync);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(gone, hub.Stopping);
        await using var pings = new Timer(_ => _items.Writer.TryWrite(new WorkItem { HealthPing = new() }), null, TimeSpan.Zero, PingPause);
        hub.Workers.Add(worker);
        try
        {
            await foreach (var item in _items.Reader.ReadAllAsync(over.Token))
            {
                await stream.WriteAsync(item, over.Token);
            }
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            // The worker connects again if it still runs.
        }
        finally
        {
            await LeaveAsync(worker, isWorkerGone: gone.IsCancellationRequested || !hub.Stopping.IsCancellationRequested);
        }
    }

    private static int OrDefault(int limit) => limit > 0 ? limit : LimitDefault;

    // A worker without any filter takes all work. A filter without versions takes all versions.
    private static WorkFilter[] ReadFilters(WorkItemFilters? given)
    {
        if (given is null or { Orchestrations.Count: 0, Activities.Count: 0, Entities.Count: 0 })
        {
            return [new(WorkKind.Turn), new(WorkKind.Activity)];
        }

        return
        [
            .. given.Orchestrations.SelectMany(static one => Expand(WorkKind.Turn, one.Name, one.Versions)),
            .. given.Activities.SelectMany(static one => Expand(WorkKind.Activity, one.Name, one.Versions)),
        ];

        static IEnumerable<WorkFilter> Expand(WorkKind kind, string name, IEnumerable<string?> versions) =>
            versions.DefaultIfEmpty().Select(version => new WorkFilter(kind, name, version));
    }

    private static ActivityRequest DescribeActivity(TakenWork work)
    {
        var task = work.Task;
        return new ActivityRequest
        {
            Name = task.Name,
            Version = task.Version,
            Input = task.Data,
            TaskId = (int)task.Id!.Value,
            OrchestrationInstance = Values.ToInstance(work.Id.Instance, work.Execution),
            ParentTraceContext = Values.ToTrace(task),
            Tags = { Values.ToTags(task.Tags) },
        };
    }

    // If this gateway stops, its worker can finish the work that it has got through another one.
    private Task LeaveAsync(Worker worker, bool isWorkerGone)
    {
        hub.Workers.Remove(worker);
        _items.Writer.Complete();
        var unsent = new HashSet<string>();
        while (_items.Reader.TryRead(out var item))
        {
            unsent.Add(item.CompletionToken);
        }

        return Task.WhenAll(
            hub.Held.ListOf(worker).Where(token => isWorkerGone || unsent.Contains(token.ToString())).Select(hub.Held.GiveBackAsync));
    }

    private async Task SendAsync(TakenWork work)
    {
        var item = work.Type.Kind == WorkKind.Turn ? new WorkItem { OrchestratorRequest = await DescribeTurnAsync(work) }
            : new WorkItem { ActivityRequest = DescribeActivity(work) };
        item.CompletionToken = work.Token.ToString();
        if (!_items.Writer.TryWrite(item))
        {
            throw new OperationCanceledException("The worker has left.");
        }
    }

    // The history changes during a turn only if the turn is void, and the machine then drops its result (WF1).
    private async Task<OrchestratorRequest> DescribeTurnAsync(TakenWork work)
    {
        var instance = Values.ToInstance(work.Id.Instance, work.Execution);
        var turn = new OrchestratorRequest
        {
            InstanceId = instance.InstanceId,
            ExecutionId = instance.ExecutionId,
            NewEvents = { work.NewEvents.Select(one => one.ToProtocol(instance)) },
            PastEvents = { work.PastEvents?.Select(one => one.ToProtocol(instance)) ?? [] },
            OrchestrationTraceContext = work.Span is { } span ? Values.Parse<OrchestrationTraceContext>(span) : null,
        };
        var mayStream = request.Capabilities.Contains(WorkerCapability.HistoryStreaming);
        for (long? next = work.PastEvents is null ? 0 : null; next is not null && !turn.RequiresHistoryStreaming;)
        {
            var page = await hub.Machine.ReadHistoryAsync(instance.InstanceId, next.Value, hub.Stopping);
            turn.PastEvents.AddRange(page.Events.Select(one => one.ToProtocol(instance)));
            next = page.Next;
            turn.RequiresHistoryStreaming = mayStream && (next is not null || turn.CalculateSize() > MessageBytesMax);
        }

        if (turn.RequiresHistoryStreaming)
        {
            turn.PastEvents.Clear();
        }

        return turn;
    }
}
