using System.Text.Json;
using Csmr.Machines;
using Csmr.TaskHub.Work;
using Csmr.Unit.Tests.Entities.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>Stands for all hubs and workers of the walk. It loses work, finishes it late and twice, and gives it back.</summary>
internal sealed class ModelHub(PeerCluster cluster, Random random)
{
    private readonly List<(TakenWork Work, List<WorkflowEvent> Actions)> _held = [];

    public bool HasFaults { get; set; } = true;

    /// <summary>What has happened, so that a test can tell that its walk is not too tame.</summary>
    public HashSet<string> Seen { get; } = [];

    /// <summary>
    /// Executes a call in the next entry. A call on a key that an atomic call holds is executed later, and gets no answer.
    /// </summary>
    public Outcome? Call(string operation, JsonBuilder arguments) =>
        cluster.Execute(operation, JsonElement.Parse(arguments.EndObject().ToUtf8())).Outcome;

    /// <summary>Whether no atomic call holds an instance.</summary>
    public bool IsFree(string instance) => Call(ClientOperations.Get, MachineCalls.Begin(instance)) is not null;

    public void Step()
    {
        if (random.GetItems(cluster.Groups[1..], 1) is [{ IsDown: false } group])
        {
            Array.ForEach(group.Leader.PackDue(cluster.NowMs, 8), due => cluster.Execute(group.Plan.Id, due));
            Find(group.Plan.Id);
        }

        // Activities that are left behind take long, so that they end in a later execution.
        if (_held.Count > 0 && random.Next(_held.Count) is var at && (_held[at].Work.Type.Name != "left-behind" || random.Next(10) == 0))
        {
            Work(at);
        }
    }

    private static JsonElement Parse(List<WorkflowEvent> actions) =>
        JsonElement.Parse(JsonMembers.ToList(actions.Select(one => one.ToJson())));

    private void Find(GroupId group)
    {
        WorkFilter[] all = [new(WorkKind.Turn), new(WorkKind.Activity), new(WorkKind.Operation)];
        var arguments = MachineCalls.Begin().Add("wanted", JsonMembers.ToList(all.Select(static one => one.ToJson()))).Add("limit", 2);
        var hints = Call(WorkflowSteps.NameHint(HubOperations.FindWork, group), arguments)!.Fields[0];
        foreach (var hint in JsonElement.Parse(hints.AsJson()).ListItems())
        {
            Hold(Call(HubOperations.Take, MachineCalls.Begin(WorkId.Read(hint))));
        }
    }

    private void Hold(Outcome? answer)
    {
        Assert.Equal("", answer?.Message ?? "");
        foreach (var work in answer is null ? []
            : JsonElement.Parse(answer.Fields[1].AsJson()).ListItems().Select(static json => new TakenWork(json)))
        {
            var isTurn = work.Type.Kind == WorkKind.Turn;
            _held.Add((work, isTurn ? ModelWorkflow.Run(work.Id.Instance, work.Execution, [.. work.PastEvents!, .. work.NewEvents]) : []));
        }
    }

    private void Work(int at)
    {
        var (work, actions) = _held[at];
        var fate = HasFaults ? random.Next(20) : int.MaxValue;
        if (fate > 5)
        {
            _held.RemoveAt(at);
        }

        switch (fate)
        {
            case 0 or 6:
                Call(HubOperations.Release, MachineCalls.Begin(work.Id).Add("token", work.Token.Take));
                break;
            case 1:
                Call(HubOperations.Renew, MachineCalls.Begin(work.Id).Add("token", work.Token.Take));
                break;
            case 7:
                Seen.Add("lost");
                break;
            default:
                Finish(work, actions);
                break;
        }
    }

    private void Finish(TakenWork work, List<WorkflowEvent> actions)
    {
        var ((key, number), token) = work.Token;
        if (work.Type.Kind == WorkKind.Operation)
        {
            var arguments = JsonSerializer.Deserialize<Dictionary<string, object>>(work.Task.Data!)!;
            (arguments["$key"], arguments["$number"]) = (key, number);
            cluster.Call(work.Type.Name, arguments);
            return;
        }

        var takesTurn = random.Next(2) == 0;
        var result = JsonElement.Parse(new WorkflowEvent(EventTypes.TaskCompleted) { Data = $"{work.Execution}" }.ToJson());
        var takesTasks = Enumerable.Range(0, 5).Where(_ => random.Next(2) == 0).ToArray();
        var answer = work.Type.Kind == WorkKind.Turn
            ? cluster.Execute(HubOperations.FinishTurn, new { key, token, actions = Parse(actions), takesTasks, takesTurn }).Outcome
            : cluster.Execute(HubOperations.FinishTask, new { key, number, @event = result, takesTurn }).Outcome;
        Seen.UnionWith(answer is { IsNegative: true } ? [$"late {work.Type.Kind}"] : []);
        Hold(answer);
    }
}
