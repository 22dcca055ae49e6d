using System.Collections.Frozen;
using Csmr.Composition.Plans;

namespace Csmr.Grains.Routing;

/// <summary>Lets a web server say which worker makes the calls of the current request.</summary>
public static class CallingWorker
{
    private static readonly AsyncLocal<string?> Current = new();

    /// <summary>The name for calls that have none. It holds until the asynchronous method that sets it ends.</summary>
    public static string? Name
    {
        get => Current.Value;
        set => Current.Value = value;
    }

    /// <summary>Makes a quick test whether a step takes jobs of a queue, or renews the lease of one.</summary>
    /// <param name="plan">The plan.</param>
    /// <returns>The test.</returns>
    public static Func<StepPlan, bool> CreateStepTest(Plan plan)
    {
        var queues = plan.Groups.Where(static group => group.Definition.Name == "queue").Select(static group => group.Id).ToFrozenSet();
        return step => step is { Operation.HoldsUntil: not null, Router.Groups: [var group, ..] } && queues.Contains(group);
    }
}
