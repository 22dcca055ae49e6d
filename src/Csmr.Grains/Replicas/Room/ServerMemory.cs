using System.Collections.Concurrent;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS1: the budget of this server's memory (docs/inside/memory.md). A snapshot under writes may need a second copy of the state, so the
/// budget is much smaller than the limit. Each replica counts what it holds, and <see cref="ServiceMemory"/> refuses calls. Thread-safe.
/// </summary>
/// <param name="fullPercent">The budget as a share of the limit; 0 for none.</param>
internal sealed class ServerMemory(string silo, long limitBytes, int fullPercent)
{
    // A start holds the whole log too.
    private const int LogsInLimit = 8;

    // No deletion frees the entries that are kept for followers. So they must never fill a server.
    private const int RetainedLogsInLimit = 32;

    private const int ChangesInLimit = 16;

    private readonly ConcurrentDictionary<string, ServiceMemory> _services = new(StringComparer.Ordinal);
    private volatile ServiceMemory[] _listed = [];

    public string Silo => silo;

    /// <summary>The most that .NET gives to the objects of this server.</summary>
    public long LimitBytes => limitBytes;

    public bool HasBudget => fullPercent > 0;

    public long BudgetBytes => HasBudget ? limitBytes / 100 * fullPercent : limitBytes;

    /// <summary>The size of a replica's log at which it takes a snapshot at the latest.</summary>
    public long LogBytesMax => HasBudget ? limitBytes / LogsInLimit : long.MaxValue;

    /// <summary>The most bytes of executed entries that all replicas of this server keep in memory.</summary>
    public long RetainedBytesMax => limitBytes / RetainedLogsInLimit;

    /// <summary>The part of the budget that rows never give up. At this size, the changes of replicas on disk are written.</summary>
    public long ChangedBytesMax => limitBytes / ChangesInLimit;

    /// <summary>What all services hold.</summary>
    public MemoryAccount Used { get; } = new(sum: null);

    public UncountedMemory Uncounted { get; } = new();

    public IReadOnlyList<ServiceMemory> Services => _listed;

    /// <summary>What the other uses leave of the budget for rows that can move to disk.</summary>
    public long RoomForRows => BudgetBytes - (Used.AllBytes - RowBytes) - Uncounted.Bytes;

    /// <summary>What is left of the budget, if the rows make way. It may be negative.</summary>
    public long FreeBytes => RoomForRows - Math.Min(RowBytes, ChangedBytesMax);

    /// <summary>The largest <see cref="ServiceMemory.Fill"/>.</summary>
    public double Fill => _listed.Select(static service => service.Fill).DefaultIfEmpty().Max();

    private long RowBytes => Used[MemoryUse.Rows] + Used[MemoryUse.Changes];

    /// <summary>Returns the memory of a service, which all its groups share.</summary>
    public ServiceMemory Open(string service, MachineDefinition machine)
    {
        lock (_services)
        {
            var opened = _services.GetOrAdd(service, name => new ServiceMemory(this, name, machine));
            _listed = [.. _services.Values];
            return opened;
        }
    }
}
