using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas.Room;

/// <summary>Keeps the account of one replica. Its two grains and the builders of its indexes each know a part of it. Thread-safe.</summary>
internal sealed class ReplicaMemory(ServiceMemory service)
{
    private readonly Lock _lock = new();
    private readonly MemoryAccount _used = new(service.Used);
    private MemoryUsage _usage;
    private MemoryUse _rowUse = MemoryUse.Data;

    // The rows of heads that no snapshot has written yet.
    private long _frozenBytes;
    private long _estimate;

    public ServiceMemory Service => service;

    /// <summary>The account of its rows. Those that cannot move to disk are data like any other.</summary>
    public MemoryUse RowUse
    {
        get => _rowUse;
        set => Change(() => _rowUse = value);
    }

    /// <summary>All objects that the replica's calls have made, with their garbage. Only the replica grain adds to it.</summary>
    public long AllocatedBytes { get; set; }

    /// <summary>The replica has executed something.</summary>
    public void Note(in MemoryUsage usage)
    {
        lock (_lock)
        {
            _usage = usage;
            Publish();
        }
    }

    /// <summary>Its rows have grown or shrunk since then.</summary>
    public void AddRows(long bytes) => Change(() => _usage = _usage with { Rows = Math.Max(0, _usage.Rows + bytes) });

    /// <summary>A head has taken its rows. They stay in memory until <see cref="DropFrozen"/>.</summary>
    public void Freeze() => Change(() =>
    {
        _frozenBytes += _usage.Rows;
        _usage = _usage with { Rows = 0 };
    });

    public void DropFrozen() => Change(() => _frozenBytes = 0);

    /// <summary>See <see cref="MachineEstimate"/>.</summary>
    public void Estimate(long bytes) => Change(() => _estimate = bytes);

    public void AddIndex(long bytes) => _used.Add(MemoryUse.NewIndexes, bytes);

    /// <summary>The replica has no state any more.</summary>
    public void Clear() => Change(() =>
    {
        _usage = default;
        _frozenBytes = 0;
        _estimate = 0;
    });

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
            Publish();
        }
    }

    private void Publish()
    {
        var rows = _usage.Rows + _frozenBytes;
        var keys = _rowUse == MemoryUse.Data ? Math.Min(_usage.RowsOfKeys, rows) : 0;
        _used[MemoryUse.Rows] = _rowUse == MemoryUse.Rows ? rows : 0;
        _used[MemoryUse.Changes] = _rowUse == MemoryUse.Changes ? rows : 0;
        _used[MemoryUse.Data] = _usage.Data + _estimate + (_rowUse == MemoryUse.Data ? rows - keys : 0);
        _used[MemoryUse.KeptAnswers] = _usage.KeptAnswers + keys;
        _used[MemoryUse.OpenAnswers] = _usage.OpenAnswers;
        _used[MemoryUse.PendingCalls] = _usage.PendingCalls;
    }
}
