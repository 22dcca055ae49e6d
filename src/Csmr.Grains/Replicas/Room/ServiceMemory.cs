using Csmr.Grains.Routing;

namespace Csmr.Grains.Replicas.Room;

/// <summary>FS1: what the replicas of one service hold at a server, and which of its calls are refused for that. Thread-safe.</summary>
/// <remarks>
/// A service has four pools: its data, its kept answers, its open answers and its pending calls. A pool is full when it has four times
/// what is still free in the server's budget. So the first large pool stops at four fifths of the budget, and the next one at four fifths
/// of the rest. Small pools are never full. No share must be configured, and a server with one service can use nearly all its memory.
/// The rule is the dynamic threshold of network switches (Choudhury and Hahne, 1998).
/// </remarks>
internal sealed class ServiceMemory(ServerMemory server, string name, MachineDefinition machine)
{
    private const int TimesFree = 4;

    // Open answers and pending calls come and go within milliseconds, so rows cannot make way for them in time. They have copies too.
    private const int BriefPoolsInBudget = 4;

    // Each later mark pretends that the budget is larger by this part.
    private const int MarksInBudget = 8;

    // So the pools that are too small to be full take less than a quarter of the budget together, at their last marks.
    private const int SmallPoolsInBudget = 32;

    private static readonly Pool[] Pools =
    [
        new(MemoryUse.Data, [Lacks.Data, Lacks.Data, Lacks.Results], "Delete data, or give the server more memory."),
        new(
            MemoryUse.KeptAnswers,
            [Lacks.Keys, Lacks.Sessions],
            "Old ones are dropped. Return less from updates, or give the server more memory."),
        new(
            MemoryUse.OpenAnswers,
            [Lacks.OpenAnswers, Lacks.AcceptedCalls],
            "Send fewer calls at once, or give the server more memory."),
        new(MemoryUse.PendingCalls, [Lacks.PendingCalls], "Send fewer calls at once, and see whether a group is down."),
    ];

    private volatile Described? _described;

    public string Name => name;

    public MemoryAccount Used { get; } = new(server.Used);

    /// <summary>Whether the service runs a user's own state machine, which does not count its memory.</summary>
    public bool IsEstimated => !machine.IsPartOfPlatform && !machine.IsEntity;

    /// <summary>The size of its fullest pool, as a share of what that may hold. From 1 on, the service refuses calls.</summary>
    public double Fill => server.HasBudget ? Pools.Max(pool => (double)Measure(pool) / ComputeShare(pool, mark: 0)) : 0;

    /// <summary>Whether its kept answers take so much that its groups should drop the old ones.</summary>
    public bool HasManyAnswers => Used[MemoryUse.KeptAnswers] >= server.BudgetBytes / BriefPoolsInBudget;

    /// <summary>Why the service refuses some calls; null if it takes all.</summary>
    public Shortage? Shortage
    {
        get
        {
            var (lacks, isSevere) = FindLacks();
            if (lacks == Lacks.None)
            {
                return null;
            }

            // Each answer of a full group carries the text.
            var key = (lacks, isSevere, server.Used.AllBytes >> 20);
            if (_described is not { } known || known.Key != key)
            {
                _described = known = new Described(key, new Shortage(Describe(lacks), isSevere) { Lacks = lacks });
            }

            return known.Shortage;
        }
    }

    /// <summary>The bytes of one use. The data of a user's machine include the objects that nobody has counted.</summary>
    public long Measure(MemoryUse use) => Used[use] + (use == MemoryUse.Data && IsEstimated ? server.Uncounted.Blame(Used[use]) : 0);

    private (Lacks Lacks, bool IsSevere) FindLacks()
    {
        // Most servers are far from full: even all their bytes in one pool would not fill it.
        if (!server.HasBudget || (server.Uncounted.IsNone && server.Used.AllBytes < server.BudgetBytes / BriefPoolsInBudget))
        {
            return default;
        }

        var lacks = Lacks.None;
        var isSevere = false;
        foreach (var pool in Pools)
        {
            for (var mark = 0; mark < pool.Marks.Length && Measure(pool) >= ComputeShare(pool, mark); mark++)
            {
                lacks |= pool.Marks[mark];
                isSevere |= mark > 0 && pool.Marks[mark] == Lacks.Data;
            }
        }

        return (lacks, isSevere);
    }

    private long Measure(Pool pool) => Measure(pool.Use);

    // The size at which the pool has TimesFree times what is free, if only this pool changes.
    private long ComputeShare(Pool pool, int mark)
    {
        var budget = server.BudgetBytes;
        var counted = Used[pool.Use] + Math.Min(Measure(pool) - Used[pool.Use], server.Uncounted.Bytes);
        var room = counted + server.FreeBytes + (mark * budget / MarksInBudget);
        var small = budget / SmallPoolsInBudget / server.Services.Count;
        var isBrief = pool.Use is MemoryUse.OpenAnswers or MemoryUse.PendingCalls;
        var share = Math.Min(room / (TimesFree + 1) * TimesFree, isBrief ? (mark + 1) * budget / BriefPoolsInBudget : room);
        return Math.Max(share, Math.Max(1, small * (mark + 1)));
    }

    private string Describe(Lacks lacks)
    {
        var full = Pools.Where(pool => lacks.HasFlag(pool.Marks[0])).ToList();
        var parts = full.Select(pool =>
            $"The {NameOf(pool.Use)} of this service "
            + $"take {ToMib(Measure(pool))}, and {ToMib(ComputeShare(pool, mark: 0))} are allowed. {pool.Advice}");
        return $"The memory of {server.Silo} is full for service '{name}'. {DescribeLargest(full)}{string.Join(' ', parts)}";
    }

    // A small pool is full only because another one has taken the room.
    private string DescribeLargest(List<Pool> full)
    {
        var ownBytes = full.Max(Measure);
        var (service, use) = server.Services
            .SelectMany(static one => Pools.Select(pool => (Service: one, pool.Use)))
            .MaxBy(static one => one.Service.Measure(one.Use));
        var bytes = service.Measure(use);
        return server.Uncounted.Bytes > Math.Max(bytes, ownBytes) ? $"Other objects of the process take {ToMib(server.Uncounted.Bytes)}. "
            : bytes > ownBytes && (service != this || !full.Exists(pool => pool.Use == use))
                ? $"The {service.NameOf(use)} of service '{service.Name}' take {ToMib(bytes)}. "
            : "";
    }

    private string NameOf(MemoryUse use) => use switch
    {
        MemoryUse.Data => machine.IsEntity ? "entities, later calls and messages" : (machine.IsPartOfPlatform ? machine.Name : "") switch
        {
            "kv" => "keys in memory and expiry times",
            "queue" => "jobs",
            "schedule" => "schedules",
            "workflow" => "workflows",
            "lock" or "registry" => "leases",
            _ => "data",
        },
        MemoryUse.KeptAnswers => "kept answers for idempotency keys",
        MemoryUse.OpenAnswers => "answers to running calls",
        _ => "pending atomic calls",
    };

    private static string ToMib(long bytes) => $"{Math.Max(1, bytes >> 20)} MiB";

    /// <summary>A use of memory, with its marks and the advice for when it is full.</summary>
    /// <param name="Marks">What the service lacks from each mark on.</param>
    private sealed record Pool(MemoryUse Use, Lacks[] Marks, string Advice);

    private sealed record Described((Lacks, bool, long) Key, Shortage Shortage);
}
