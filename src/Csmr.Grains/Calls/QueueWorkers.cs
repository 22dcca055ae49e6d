using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>
/// The workers that have asked this gateway for jobs in the last hour. A call that waits asks every few seconds. Safe for concurrent use.
/// A call of a known worker takes no lock.
/// </summary>
internal sealed class QueueWorkers(Plan plan, TimeProvider clock)
{
    /// <summary>The most pairs of a queue and a worker. One more drops the half that was silent for longest.</summary>
    public const int CountMax = 10_000;

    public const int NameCharsMax = 200;

    private const long Never = long.MinValue;

    private static readonly TimeSpan AgeMax = TimeSpan.FromHours(1);

    private readonly Func<StepPlan, bool> _isWork = CallingWorker.CreateStepTest(plan);
    private readonly ConcurrentDictionary<Pair, Times> _seen = new();
    private readonly Lock _adding = new();
    private int _count;

    /// <summary>Notes the executed steps of a call that take or renew jobs.</summary>
    public void Note(Call call, string? worker)
    {
        for (var i = 0; i < call.Plan.Steps.Count; i++)
        {
            if (_isWork(call.Plan.Steps[i]) && call.GetSlot(i) > 0)
            {
                Note(call.Plan.Steps[i], call.Run, worker ?? CallingWorker.Name ?? "");
            }
        }
    }

    /// <summary>Lists the workers of a queue. They have ages instead of times, because the clocks of gateways differ.</summary>
    public SeenWorker[] List(GroupId group, string queue, string gateway) =>
    [
        .. _seen.Where(one => one.Key.Group == group && one.Key.Queue == queue && clock.GetElapsedTime(one.Value.Last) < AgeMax)
            .Select(one => new SeenWorker(one.Key.Worker, gateway, GetAgeMs(one.Value.AskedAt), GetAgeMs(one.Value.Last)!.Value)),
    ];

    private void Note(StepPlan step, PlanRun run, string worker)
    {
        var arguments = new Value[step.Arguments.Count];
        for (var i = 0; i < arguments.Length; i++)
        {
            arguments[i] = step.Arguments[i].Evaluate(run);
        }

        if (arguments[0].Kind != ValueKind.String)
        {
            return;
        }

        var now = clock.GetTimestamp();
        var pair = new Pair(step.Router.Route(arguments), arguments[0].AsString(), worker[..Math.Min(worker.Length, NameCharsMax)]);
        var times = _seen.TryGetValue(pair, out var known) ? known : Add(pair, now);
        times.Last = now;
        if (step.Operation.Takes != TakenPart.None)
        {
            times.AskedAt = now;
        }
    }

    private Times Add(Pair pair, long now)
    {
        lock (_adding)
        {
            if (_count >= CountMax)
            {
                foreach (var (silent, _) in _seen.OrderBy(static one => one.Value.Last).Take(CountMax / 2))
                {
                    _seen.TryRemove(silent, out _);
                    _count--;
                }
            }

            _count += _seen.TryAdd(pair, new Times { Last = now }) ? 1 : 0;
            return _seen[pair];
        }
    }

    private long? GetAgeMs(long timestamp) => timestamp == Never ? null : (long)clock.GetElapsedTime(timestamp).TotalMilliseconds;

    private readonly record struct Pair(GroupId Group, string Queue, string Worker);

    private sealed class Times
    {
        public long AskedAt { get; set; } = Never;

        public long Last { get; set; }
    }
}
