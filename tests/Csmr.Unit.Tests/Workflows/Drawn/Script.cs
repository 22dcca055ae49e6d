namespace Csmr.Unit.Tests.Workflows.Drawn;

public enum StepKind
{
    /// <summary>Adds a cent to a kiosk of its own.</summary>
    Operation,

    Activity,

    /// <summary>An activity that the code does not await.</summary>
    OpenActivity,

    /// <summary>An activity that fails at its first run.</summary>
    FailingActivity,

    Timer,

    /// <summary>Takes the next event of a name.</summary>
    Event,

    Child,

    /// <summary>A child that the code does not await, and that never ends by itself.</summary>
    Orphan,

    ContinueAsNew,
}

/// <summary>One step of a drawn workflow.</summary>
/// <param name="Name">Of an event; else a name that no other step has.</param>
public sealed record Step(StepKind Kind, string Name, Step[] Steps);

/// <summary>The input of a drawn workflow: the steps that are left, and the events that it has taken.</summary>
public sealed record Script(Step[] Steps, string[] Taken)
{
    private const int DepthMax = 2;

    public static Script Draw(Random random, string id) => new(DrawSteps(random, id, depth: 0), []);

    public IEnumerable<Step> List(StepKind kind) => ListAll(Steps).Where(step => step.Kind == kind);

    private static IEnumerable<Step> ListAll(Step[] steps) => steps.SelectMany(static step => ListAll(step.Steps).Prepend(step));

    private static Step[] DrawSteps(Random random, string id, int depth) =>
        [.. Enumerable.Range(0, depth == 0 ? 30 : random.Next(1, 5)).Select(at => DrawStep(random, $"{id}.{at}", depth))];

    // Only a root gets events.
    private static Step DrawStep(Random random, string name, int depth) => random.Next(depth == 0 ? 100 : 60) switch
    {
        < 10 => new(StepKind.Operation, name, []),
        < 16 => new(StepKind.Activity, name, []),
        < 20 => new(StepKind.OpenActivity, name, []),
        < 23 => new(StepKind.FailingActivity, name, []),
        < 27 => new(StepKind.Timer, name, []),
        < 35 when depth < DepthMax => new(StepKind.Child, name, DrawSteps(random, name, depth + 1)),
        < 42 => new(StepKind.Orphan, name, []),
        < 60 => new(StepKind.ContinueAsNew, name, []),
        _ => new(StepKind.Event, random.Next(3) == 0 ? "b" : "a", []),
    };
}
