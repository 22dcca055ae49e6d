using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Administration.Balancing;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>The metrics of the verifier and the balancer.</summary>
internal static class UpkeepMeter
{
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<string, (BalanceView View, int Obstacles)> Looks = new(StringComparer.Ordinal);

    private static readonly StandingCounter Steps = new(
        Meter, "csmr.balance.steps", "{step}", "Steps of the balancer: add, remove, leader or split; done or failed", "kind", "outcome");

    private static readonly Dictionary<Type, string> Kinds = new()
    {
        [typeof(AddStep)] = "add",
        [typeof(RemoveStep)] = "remove",
        [typeof(LeaderStep)] = "leader",
        [typeof(SplitStep)] = "split",
    };

    static UpkeepMeter()
    {
        Meter.CreateObservableGauge(
            "csmr.balance.obstacles",
            static () => Looks.Select(static look => new Measurement<int>(look.Value.Obstacles, Tag("silo", look.Key))),
            "{obstacle}",
            "Things that the balancer should do and cannot");
        Meter.CreateObservableGauge(
            "csmr.balance.empty_spares",
            static () => Looks.Values.SelectMany(static look => CountEmptySpares(look.View)),
            "{group}",
            "Spare groups of a service that have no keys yet");
    }

    public static StandingCounter Differences { get; } =
        new(Meter, "csmr.verify.differences", "{verification}", "Verifications that have found different states", "group");

    public static void ExpectSteps()
    {
        foreach (var kind in Kinds.Values)
        {
            Steps.Expect(kind, "done");
            Steps.Expect(kind, "failed");
        }
    }

    public static void NoteStep(BalanceStep step, bool isDone) => Steps.Add(Kinds[step.GetType()], isDone ? "done" : "failed");

    public static void Note(string silo, BalanceView view, int obstacles) => Looks[silo] = (view, obstacles);

    /// <summary>The silo does not balance any more.</summary>
    public static void Forget(string silo) => Looks.TryRemove(silo, out _);

    private static IEnumerable<Measurement<int>> CountEmptySpares(BalanceView view) => view.Groups.Where(static group => group.Plan.IsSpare)
        .GroupBy(static spare => spare.Plan.Family)
        .Select(static spares =>
            new Measurement<int>(spares.Count(static one => one.Keys is not { HasReceived: true }), Tag("service", spares.Key)));

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);
}
