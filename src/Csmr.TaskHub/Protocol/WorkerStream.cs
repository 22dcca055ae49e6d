using System.Threading.Channels;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Sends work items to one connected worker.</summary>
/// <param name="connection">Ends with the connection of the stream; null for a worker in this process.</param>
internal sealed class WorkerStream(Hub hub, HistoryCache histories, GetWorkItemsRequest request, CancellationToken? connection)
{
    // The SDK for JavaScript names no limits.
    private const int LimitDefault = 500;

    // Most SDKs take 4 MiB in one message.
    private const int MessageBytesMax = 7 << 19;

    // The SDK for .NET connects again after two silent minutes.
    private static readonly TimeSpan PingPause = TimeSpan.FromSeconds(30);

    // A worker in JavaScript that stops closes its stream, and then gives its activities this time.
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(30);

    private static readonly FailedTake Left = new("Its worker has stopped, crashed or lost its connection.", IsLost: true);

    private readonly Channel<WorkItem> _items = Channel.CreateUnbounded<WorkItem>(new() { SingleReader = true });

    // The last turn that was larger than most SDKs take.
    private volatile LargeTurn? _large;

    public async Task RunAsync(IServerStreamWriter<WorkItem> stream, CancellationToken gone)
    {
        var limits = new Dictionary<WorkKind, int>
        {
            [WorkKind.Turn] = OrDefault(request.MaxConcurrentOrchestrationWorkItems),
            [WorkKind.Activity] = OrDefault(request.MaxConcurrentActivityWorkItems),
        };
        var worker = new Worker(ReadFilters(request.WorkItemFilters), limits, SendAsync);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(gone, hub.Stopping);
        await using var pings =
            hub.Clock.Time.CreateTimer(_ => _items.Writer.TryWrite(new WorkItem { HealthPing = new() }), null, TimeSpan.Zero, PingPause);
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

        var held = hub.Held.ListOf(worker).ToLookup(work => unsent.Contains(work.Token.ToString()));
        var sent = isWorkerGone ? held[false] : [];
        var waits = connection is { IsCancellationRequested: false };
        if (waits)
        {
            _ = GiveBackLaterAsync(worker, connection!.Value);
        }

        var lost = sent.Where(work => !waits || work.Type.Kind == WorkKind.Turn);
        return Task.WhenAll([.. held[true].Select(work => hub.Held.GiveBackAsync(work.Token)), .. lost.Select(LoseAsync)]);
    }

    // WF3: the activities of a worker that stops in order still run. Another worker must not run them at the same time.
    private async Task GiveBackLaterAsync(Worker worker, CancellationToken disconnected)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(disconnected, hub.Stopping);
        await hub.Clock.PauseAsync(Farewell, over.Token);
        if (!hub.Stopping.IsCancellationRequested)
        {
            await Task.WhenAll(hub.Held.ListOf(worker).Select(LoseAsync));
        }
    }

    private Task LoseAsync(TakenWork work)
    {
        var failed = _large is { } large && large.Token == work.Token
            ? new FailedTake(
                $"Its worker has left at a history of {large.Bytes} bytes. Most SDKs take only 4 MiB, and this one cannot stream a history. "
                + "Raise its limit for received messages, or let the workflow continue as new.",
                IsLost: true)
            : Left;
        return hub.Held.GiveBackAsync(work.Token, failed);
    }

    private async Task SendAsync(TakenWork work)
    {
        var item = work.Type.Kind == WorkKind.Turn
            ? await DescribeTurnAsync(work)
            : new WorkItem { ActivityRequest = DescribeActivity(work) };
        item.CompletionToken = work.Token.ToString();
        if (!_items.Writer.TryWrite(item))
        {
            throw new OperationCanceledException("The worker has left.");
        }
    }

    // The history changes during a turn only if the turn is void, and the machine then drops its result (WF1).
    private async Task<WorkItem> DescribeTurnAsync(TakenWork work)
    {
        var instance = Values.ToInstance(work.Id.Instance, work.Execution);
        var turn = new OrchestratorRequest
        {
            InstanceId = instance.InstanceId,
            ExecutionId = instance.ExecutionId,
            NewEvents = { Convert(work.NewEvents) },
            OrchestrationTraceContext = work.Span is { } span ? Values.Parse<OrchestrationTraceContext>(span) : null,
        };
        var item = new WorkItem { OrchestratorRequest = turn };
        if (work.PastEvents is { } past)
        {
            turn.PastEvents.AddRange(Convert(past));
        }
        else
        {
            AddHistory(item, work.Token, await histories.ReadAsync(work, hub.Stopping));
        }

        return item;

        IEnumerable<HistoryEvent> Convert(IEnumerable<WorkflowEvent> events) =>
            events.Where(HistoryEvents.IsForWorkers).Select(one => one.ToProtocol(instance));
    }

    private void AddHistory(WorkItem item, WorkToken token, PastEvents past)
    {
        var turn = item.OrchestratorRequest;
        var bytes = turn.CalculateSize() + past.Encoded.Length;
        if (connection is null)
        {
            turn.PastEvents.AddRange(past.Events.ToArray());
        }
        else if (bytes > MessageBytesMax && request.Capabilities.Contains(WorkerCapability.HistoryStreaming))
        {
            turn.RequiresHistoryStreaming = true;
        }
        else
        {
            EncodedTurns.Attach(item, past.Encoded);
            _large = bytes > MessageBytesMax ? new LargeTurn(token, bytes) : _large;
        }
    }

    private sealed record LargeTurn(WorkToken Token, long Bytes);
}
