using System.Text.Json;
using Csmr.Machines.Messages;
using Csmr.TaskHub.Work;
using Csmr.TestKit.Machines;
using Csmr.Workflows;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>The machine alone. The test plays the workers. After each call, the machine gets its messages and starts from its snapshot.</summary>
internal sealed class MachineRig(int level = Levels.Newest)
{
    public const int KeepSeconds = 1000;

    public MachineUnderTest Machine { get; private set; } =
        new(new WorkflowMachineType(), ("keepSeconds", Value.Of(KeepSeconds)), ("historyBytesMax", Value.Of(1 << 20))) { Version = level };

    /// <summary>Tells which messages are lost, as if an operator had dropped them.</summary>
    public Func<Message, bool> IsLost { get; set; } = static _ => false;

    public static WorkflowEvent Task(int id, string name = "Mail") => new(EventTypes.TaskScheduled) { Id = id, Name = name };

    public static WorkflowEvent Child(int id, string key) => new(EventTypes.ChildStarted) { Id = id, Name = "Flow", Instance = key };

    public static WorkflowEvent End(WorkflowStatus status) => new(EventTypes.Ended) { Status = status };

    public Answer Call(string operation, string key, params (string, object?)[] arguments)
    {
        var answer = Machine.Call(operation, [("key", key), .. arguments]);
        Settle();
        return answer;
    }

    public void Start(string key) => Call("start-workflow", key, ("name", "Flow"));

    public TakenWork? Take(string key, long number = 0) => ReadWork(Call(HubOperations.Take, key, ("number", number))).SingleOrDefault();

    /// <summary>Runs a turn, and takes all its tasks. An instance without a turn gets an event first.</summary>
    public Answer Turn(string key, params WorkflowEvent[] actions)
    {
        var turn = Take(key);
        if (turn is null)
        {
            Call("raise-event", key, ("name", "go"));
            turn = Take(key)!;
        }

        var json = Value.OfJson(JsonMembers.ToList(actions.Select(static one => one.ToJson())));
        var ids = JsonSerializer.Serialize(actions.Select(static one => one.Id).OfType<long>());
        return Call(HubOperations.FinishTurn, key, ("token", turn.Token.Take), ("actions", json), ("takesTasks", ids));
    }

    public static TakenWork[] ReadWork(Answer answer) =>
        [.. JsonElement.Parse(answer["work"].AsJson()).ListItems().Select(static json => new TakenWork(json))];

    public void Finish(TakenWork task, string type = EventTypes.TaskCompleted, byte[]? failure = null)
    {
        var result = new WorkflowEvent(type) { Failure = failure };
        Call(HubOperations.FinishTask, task.Id.Instance, ("number", task.Id.Number), ("event", Value.OfJson(result.ToJson())));
    }

    public void Release(TakenWork work, bool isLost) => Call(
        HubOperations.Release, work.Id.Instance, ("number", work.Id.Number), ("token", work.Token.Take), ("reason", "No."), ("isLost", isLost));

    public JsonElement Read(string operation, string key) =>
        Call(operation, key).Outcome.Fields[0] is { IsNull: false } found ? JsonElement.Parse(found.AsJson()) : default;

    /// <summary>Returns null if the instance is gone.</summary>
    public string? StatusOf(string key) => Read(ClientOperations.Get, key).FindText("status");

    public void PassSeconds(long seconds)
    {
        Machine.Pass(TimeSpan.FromSeconds(seconds));
        Settle();
        Machine.Pass(TimeSpan.Zero);
        Settle();
    }

    private void Settle()
    {
        var machine = (WorkflowMachine)Machine.Machine;
        while (machine.Outbox.Firsts.FirstOrDefault() is { } next)
        {
            machine.Outbox.Remove(next);
            Assert.Null(IsLost(next.Message) ? null : machine.Receive(next.Message, new ApplyContext(default, Machine.TimeMs, SessionId.None)));
        }

        machine.State.CheckIndexes();
        Machine = Machine.Copy();
    }
}
