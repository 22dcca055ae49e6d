using System.Text.Json;
using System.Threading.Channels;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.TaskHub.Work;
using Csmr.TestKit.Machines;
using Csmr.Workflows;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Microsoft.Extensions.Logging.Abstractions;
using Worker = Csmr.TaskHub.Work.Worker;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>WF3: an activity stays with its holder through an outage, and runs although its workflow has ended.</summary>
public sealed class WorkflowLeaseTests
{
    private static readonly WorkflowEvent Activity = new(EventTypes.TaskScheduled) { Id = 0, Name = "Slow" };
    private static readonly WorkflowEvent End = new(EventTypes.Ended) { Status = WorkflowStatus.Completed };

    private readonly MachineUnderTest _machine = new(new WorkflowMachineType(), ("keepSeconds", Value.Of(60)));

    [Fact]
    public void Lease_WithoutRenewal_EndsAfterLeaseSeconds()
    {
        var task = StartAndTake(Activity);

        PassSeconds(29);
        Assert.Null(Take(task.Id.Number));
        PassSeconds(1);

        Assert.NotNull(Take(task.Id.Number));
    }

    [Fact]
    public void Lease_AfterAnOutage_LeavesItsHolderAThirdOfItsTime()
    {
        var task = StartAndTake(Activity);

        // The first outage begins at the take, and each later one at a renewal.
        foreach (var outageSeconds in (int[])[3600, 19, 29, 3600])
        {
            _machine.Pass(TimeSpan.FromSeconds(outageSeconds));
            PassSeconds(9);

            Assert.Null(Take(task.Id.Number));
            var renewed = _machine.Call(HubOperations.Renew, ("key", "w"), ("number", task.Id.Number), ("token", task.Token.Take));
            Assert.Equal(Value.Of(true), renewed["changed"]);
        }
    }

    [Fact]
    public void Activity_OfAnEndedInstance_OutlivesANewStartWithItsId()
    {
        var task = StartAndTake(Activity, End);

        Assert.Equal(Value.Of(true), Start()["changed"]);
        PassSeconds(30);

        Assert.Equal(task.Execution, Take(task.Id.Number)?.Execution);
    }

    [Fact]
    public void Activity_OfAnEndedInstance_KeepsThatInstanceUntilItHasRun()
    {
        var task = StartAndTake(Activity, End);

        PassSeconds(200);
        Assert.NotNull(Take(task.Id.Number));
        var result = Value.OfJson(new WorkflowEvent(EventTypes.TaskCompleted).ToJson());
        _machine.Call(HubOperations.FinishTask, ("key", "w"), ("number", task.Id.Number), ("event", result));
        PassSeconds(60);

        Assert.True(_machine.Call(ClientOperations.Get, ("key", "w")).Outcome.Fields[0].IsNull);
    }

    [Fact]
    public async Task Result_ThatCannotBeStored_IsRetriedWhileItsLeaseIsRenewed()
    {
        await using var rig = new WorkflowRig();
        var host = new RefusingHost(rig.Cluster);
        await using var hub = new Hub(host, NullLogger.Instance);
        var given = Channel.CreateUnbounded<TakenWork>();
        var limits = new Dictionary<WorkKind, int> { [WorkKind.Turn] = 4, [WorkKind.Activity] = 4 };
        WorkFilter[] filters = [new(WorkKind.Turn), new(WorkKind.Activity)];
        hub.Workers.Add(new Worker(filters, limits, work => given.Writer.WriteAsync(work).AsTask()));
        await rig.StartAsync("Flow", "w");
        var turn = await given.Reader.ReadAsync(rig.Cancellation);
        await hub.Completions.FinishTurnAsync(turn.Token, new TurnResult([Activity]), rig.Cancellation);
        var task = await given.Reader.ReadAsync(rig.Cancellation);

        var storing = hub.Completions.FinishTaskAsync(task.Token, new WorkflowEvent(EventTypes.TaskCompleted), rig.Cancellation);
        for (var round = 0; round < 3; round++)
        {
            rig.Clock.Advance(TimeSpan.FromSeconds(15));
            await host.Renewals.Reader.ReadAsync(rig.Cancellation);
        }

        await storing;
        Assert.Equal(WorkKind.Turn, (await given.Reader.ReadAsync(rig.Cancellation)).Type.Kind);
    }

    private static TakenWork? ReadWork(Answer answer) =>
        JsonElement.Parse(answer["work"].AsJson()).ListItems().Select(static json => new TakenWork(json)).SingleOrDefault();

    private Answer Start() => _machine.Call("start-workflow", ("key", "w"), ("name", "Flow"));

    private TakenWork? Take(long number) => ReadWork(_machine.Call(HubOperations.Take, ("key", "w"), ("number", number)));

    /// <summary>Starts an instance, stores its first turn, and takes its activity.</summary>
    private TakenWork StartAndTake(params WorkflowEvent[] actions)
    {
        Start();
        var json = Value.OfJson(JsonMembers.ToList(actions.Select(static one => one.ToJson())));
        var token = Take(0)!.Token.Take;
        return ReadWork(_machine.Call(HubOperations.FinishTurn, ("key", "w"), ("token", token), ("actions", json), ("takesTasks", "[0]")))!;
    }

    /// <summary>Lets time pass in a group that has a leader.</summary>
    private void PassSeconds(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _machine.Pass(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Refuses results, until it has refused six and has seen three renewals.</summary>
    private sealed class RefusingHost(IWorkflowHost inner) : IWorkflowHost
    {
        private int _tries;
        private int _renewals;

        public Channel<CallResult> Renewals { get; } = Channel.CreateUnbounded<CallResult>();

        public WorkflowService? Workflows => inner.Workflows;

        public TimeProvider Time => inner.Time;

        public async Task<CallResult> CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken)
        {
            if (operation == HubOperations.FinishTask && (++_tries <= 6 || Volatile.Read(ref _renewals) < 3))
            {
                throw new CsmrUnavailableException("no leader");
            }

            var answer = await inner.CallAsync(operation, arguments, waits, cancellationToken);
            if (operation == HubOperations.Renew)
            {
                Interlocked.Increment(ref _renewals);
                await Renewals.Writer.WriteAsync(answer, cancellationToken);
            }

            return answer;
        }
    }
}
