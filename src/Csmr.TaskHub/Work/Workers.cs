using Csmr.Workflows.Events;

namespace Csmr.TaskHub.Work;

/// <summary>Something that runs work: a connected worker, or the hub's caller of operations.</summary>
/// <param name="filters">The work that it takes.</param>
/// <param name="limits">How much it runs at once: of turns, of activities, and of each operation.</param>
/// <param name="start">Hands it some work. If that throws, the work is given back.</param>
internal sealed class Worker(IReadOnlyList<WorkFilter> filters, IReadOnlyDictionary<WorkKind, int> limits, Func<TakenWork, Task> start)
{
    // Operations count apart, so those of a group that is down leave room for the others.
    private readonly Dictionary<(WorkKind Kind, string Name), int> _running = [];

    public IReadOnlyDictionary<WorkKind, int> Limits => limits;

    public Task StartAsync(TakenWork work) => start(work);

    public int CountRunning(WorkType type) => _running.GetValueOrDefault(ToLane(type));

    public bool Accepts(WorkType type) => filters.Any(filter => filter.Accepts(type));

    /// <summary>Lists the filters for which it has room.</summary>
    public IEnumerable<WorkFilter> ListWanted()
    {
        var full = _running.Where(lane => lane.Value >= Limits[lane.Key.Kind])
            .ToLookup(static lane => lane.Key.Kind, static lane => lane.Key.Name);
        return filters.Where(filter => filter.Kind == WorkKind.Operation || !full.Contains(filter.Kind))
            .Select(filter => filter with { Except = [.. full[filter.Kind]] });
    }

    public void AddRunning(WorkType type, int change)
    {
        if ((_running[ToLane(type)] = CountRunning(type) + change) == 0)
        {
            _running.Remove(ToLane(type));
        }
    }

    private static (WorkKind, string) ToLane(WorkType type) => (type.Kind, type.Kind == WorkKind.Operation ? type.Name : "");
}

/// <summary>Room for one turn or task at a worker.</summary>
internal sealed record WorkerPlace(Worker Worker, WorkType Type);

/// <summary>The workers of a hub, and how busy each one is. Thread-safe.</summary>
internal sealed class Workers
{
    private readonly Lock _lock = new();
    private readonly List<Worker> _all = [];
    private TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns the work for which there is room, and a task that ends when there may be room for more.</summary>
    public (WorkFilter[] Wanted, Task Grown) Describe()
    {
        lock (_lock)
        {
            return ([.. _all.SelectMany(static worker => worker.ListWanted())], _grown.Task);
        }
    }

    public void Add(Worker worker)
    {
        lock (_lock)
        {
            _all.Add(worker);
            NoteRoom();
        }
    }

    public void Remove(Worker worker)
    {
        lock (_lock)
        {
            _all.Remove(worker);
        }
    }

    /// <summary>Takes a place at the least busy worker; null if none has room.</summary>
    /// <param name="isAhead">
    /// Whether the work is new, and would pass work that waits. Such work gets only half of a worker's places, so the rest cannot starve.
    /// </param>
    public WorkerPlace? Reserve(WorkType type, bool isAhead)
    {
        lock (_lock)
        {
            var worker = _all.Where(one => one.Accepts(type) && one.CountRunning(type) < one.Limits[type.Kind] / (isAhead ? 2 : 1))
                .MinBy(one => one.CountRunning(type));
            if (worker is null)
            {
                return null;
            }

            // Workers that are equally busy take turns.
            _all.Remove(worker);
            _all.Add(worker);
            worker.AddRunning(type, 1);
            return new WorkerPlace(worker, type);
        }
    }

    public void Free(WorkerPlace place)
    {
        var (worker, type) = place;
        lock (_lock)
        {
            if (worker.CountRunning(type) == worker.Limits[type.Kind])
            {
                NoteRoom();
            }

            worker.AddRunning(type, -1);
        }
    }

    private void NoteRoom()
    {
        _grown.SetResult();
        _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
