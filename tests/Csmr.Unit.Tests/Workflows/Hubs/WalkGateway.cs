using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Microsoft.Extensions.Logging.Abstractions;
using Worker = Csmr.TaskHub.Work.Worker;

namespace Csmr.Unit.Tests.Workflows.Hubs;

/// <summary>How a worker of a walk treats some work.</summary>
internal enum Conduct
{
    Finish,
    Reject,
    Crash,
}

/// <summary>A real hub with its workers. Its calls are late or lost, and so are their answers.</summary>
internal sealed class WalkGateway : IWorkflowHost, IAsyncDisposable
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    private readonly HubWorld _world;

    public WalkGateway(HubWorld world)
    {
        _world = world;
        Hub = new Hub(this, NullLogger.Instance, world.HubClock);
    }

    public Hub Hub { get; }

    public List<Worker> Workers { get; } = [];

    /// <summary>The calls of a dead gateway never end.</summary>
    public bool IsDead { get; set; }

    public WorkflowService? Workflows => _world.Cluster.Workflows;

    public TimeProvider Time => _world.HubClock.Time;

    public void CountDefect() => _world.Seen.Add("defect");

    public async Task<CallResult> CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken)
    {
        for (var begunAt = Time.GetTimestamp(); ;)
        {
            await TravelAsync(() => new CsmrUnavailableException("no leader"), cancellationToken);
            _world.Note(operation, arguments);
            var answer = await _world.Cluster.CallAsync(operation, arguments, waits: false, CancellationToken.None);
            var isEmpty = answer.Result.ValueKind == JsonValueKind.Null
                || (answer.Result.ValueKind == JsonValueKind.Array && answer.Result.GetArrayLength() == 0);
            if (!waits || !isEmpty || Time.GetElapsedTime(begunAt) > WaitMax)
            {
                await TravelAsync(() => new CsmrOutcomeUnknownException("no answer"), cancellationToken);
                return answer;
            }

            await PassAsync(LookAgain, cancellationToken);
        }
    }

    /// <summary>Connects a worker.</summary>
    /// <param name="conduct">Null for a worker that finishes all work.</param>
    public Worker AddWorker(Func<TakenWork, Conduct>? conduct = null)
    {
        var limits = new Dictionary<WorkKind, int> { [WorkKind.Turn] = 4, [WorkKind.Activity] = 4 };
        Worker? worker = null;
        worker = new Worker([new(WorkKind.Turn), new(WorkKind.Activity)], limits, work =>
        {
            _world.Run(() => WorkAsync(worker!, work, conduct?.Invoke(work) ?? Conduct.Finish));
            return Workers.Contains(worker!) ? Task.CompletedTask : throw new OperationCanceledException();
        });
        Workers.Add(worker);
        Hub.Workers.Add(worker);
        return worker;
    }

    public Task RemoveWorkerAsync(Worker worker)
    {
        Workers.Remove(worker);
        Hub.Workers.Remove(worker);
        return Task.WhenAll(Hub.Held.ListOf(worker).Select(work => Hub.Held.GiveBackAsync(work.Token, new("It has left.", IsLost: true))));
    }

    public ValueTask DisposeAsync() => Hub.DisposeAsync();

    private Task PassAsync(TimeSpan time, CancellationToken over) => Task.Delay(time, Time, over); // pause: on the simulated clock

    private async Task TravelAsync(Func<Exception> loss, CancellationToken over)
    {
        await PassAsync(TimeSpan.FromMilliseconds(_world.Random.Next(1, 30)), over);
        await PassAsync(IsDead ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, over);
        if (_world.HasFaults && _world.Random.Next(25) == 0)
        {
            throw loss();
        }
    }

    private async Task WorkAsync(Worker worker, TakenWork work, Conduct conduct)
    {
        if (!Workers.Contains(worker))
        {
            return;
        }

        await PassAsync(_world.FindDuration(work), CancellationToken.None);
        if (!Workers.Contains(worker) || IsDead)
        {
            return;
        }

        // The answer of a worker may reach any gateway.
        var hub = _world.HasFaults ? _world.DrawGateway().Hub : Hub;
        await (conduct switch
        {
            Conduct.Crash => RemoveWorkerAsync(worker),
            Conduct.Reject => hub.Held.GiveBackAsync(work.Token, FailedTake.Abandoned),
            _ when work.Type.Kind == WorkKind.Turn =>
                hub.Completions.FinishTurnAsync(work.Token, new TurnResult(_world.RunCode(work)), CancellationToken.None),
            _ => hub.Completions.FinishTaskAsync(work.Token, new(EventTypes.TaskCompleted) { Data = $"{work.Execution}" }, CancellationToken.None),
        });
    }
}
