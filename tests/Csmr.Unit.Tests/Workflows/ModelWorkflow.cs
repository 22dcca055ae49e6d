using System.Globalization;
using Csmr.Workflows.Events;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>
/// A workflow's code for the walk. Each execution runs an activity, adds 1 to its root's sum, waits for a timer and a child, and leaves one
/// activity behind. A root continues as new once, and ends at the event <c>stop</c>. It checks each history that it gets.
/// </summary>
internal static class ModelWorkflow
{
    /// <summary>Each root has two executions, and each of them has a child.</summary>
    public const int OperationsOfRoot = 4;

    public static WorkflowEvent Start { get; } = new(EventTypes.Started) { Name = "root", Data = "0 0" };

    /// <summary>Returns the actions of a turn.</summary>
    /// <param name="instance">The id. That of a child ends with a slash and its root's id.</param>
    /// <param name="execution">The activities of the walk answer it.</param>
    /// <param name="events">The history and the new events.</param>
    public static List<WorkflowEvent> Run(string instance, long execution, List<WorkflowEvent> events)
    {
        var start = Assert.Single(events, static one => one.Type == EventTypes.Started);
        var (generation, counted) = (Read(start.Data!.Split(' ')[0]), Read(start.Data.Split(' ')[1]));
        var wanted = ListActions(instance, start, generation, events[0].AtMs!.Value);
        var asked = ListIds(events, EventTypes.TaskScheduled, EventTypes.TimerCreated, EventTypes.ChildStarted);
        var answered = ListIds(events, EventTypes.TaskCompleted, EventTypes.TimerFired, EventTypes.ChildCompleted);
        Assert.True(
            asked.Count == 0 || asked.SequenceEqual(wanted.Select(static one => one.Id!.Value)), "a turn is stored in part, or twice");
        Assert.True(
            answered.Distinct().Count() == answered.Count && answered.TrueForAll(asked.Contains), "a result came twice, or unasked");
        Assert.All(
            events.Where(static one => one is { Type: EventTypes.TaskCompleted, Id: not 1 }),
            result => Assert.Equal($"{execution}", result.Data));
        Assert.DoesNotContain(events, static one => one.Failure is not null);

        var raised = events.FindAll(static one => one is { Type: EventTypes.Raised, Name: "count" });
        Assert.Equal(Enumerable.Range(counted + 1, raised.Count), raised.Select(static one => Read(one.Data!)));
        var stops = events.FindAll(static one => one is { Type: EventTypes.Raised, Name: "stop" });
        var used = Math.Max(0, raised.Count - 1);
        return asked.Count == 0 ? wanted
            : !wanted.SkipLast(1).All(one => answered.Contains(one.Id!.Value)) ? []
            : start.Instance is null && generation == 0
                ? [new(EventTypes.Continued) { Data = $"1 {counted + used}" }, .. raised.Skip(used), .. stops]
            : start.Instance is null && stops.Count == 0 ? []
            : [new(EventTypes.Ended) { Status = WorkflowStatus.Completed, Data = $"{counted + raised.Count}" }];
    }

    private static int Read(string number) => int.Parse(number, CultureInfo.InvariantCulture);

    private static List<long> ListIds(List<WorkflowEvent> events, params string[] types) =>
        [.. events.Where(one => types.Contains(one.Type)).Select(static one => one.Id!.Value)];

    private static List<WorkflowEvent> ListActions(string instance, WorkflowEvent start, int generation, long nowMs)
    {
        var root = instance.Split('/')[^1];
        WorkflowEvent child =
            new(EventTypes.ChildStarted) { Id = 3, Name = "child", Instance = $"{(generation == 0 ? 'c' : 't')}/{root}", Data = "0 0" };
        return
        [
            new(EventTypes.TaskScheduled) { Id = 0, Name = "work" },
            new(EventTypes.TaskScheduled) { Id = 1, Name = "csmr:sums.add", Data = $$"""{"key":"{{root}}","amount":1}""" },
            new(EventTypes.TimerCreated) { Id = 2, DueMs = nowMs + 300 },
            .. start.Instance is null ? [child] : Array.Empty<WorkflowEvent>(),
            new(EventTypes.TaskScheduled) { Id = 4, Name = "left-behind" },
        ];
    }
}
