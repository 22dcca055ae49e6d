using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas.Room;
using Csmr.Machines.Maps;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>Tells the maps and the index builders of one replica's machine when they must use the disk. Thread-safe.</summary>
internal sealed class MachineRoom(GroupPlan group, LocalStorage storage, ReplicaReports reports, TimeProvider clock) : IMapRoom
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);

    private readonly ReplicaMemory _memory = storage.GetMemory(group);
    private readonly ReplicaStore _store = storage.GetStore(group);
    private volatile bool _isEnded;

    public int StepBytes => 32 << 10;

    /// <summary>Another machine replaces this one, so its builders must stop.</summary>
    public void End() => _isEnded = true;

    public IMapTables? Grow(long addedBytes, long changedBytes)
    {
        _memory.AddRows(addedBytes);
        if (!storage.Tables.MustSpill(_memory.RowUse, changedBytes) || OpenTables() is not { } tables)
        {
            return null;
        }

        _memory.AddRows(-changedBytes);
        return tables;
    }

    public IIndexRoom BeginIndex(string name)
    {
        storage.Tables.CountBuilders(1);
        return new IndexRoom(this, group.Id, name, storage, reports, clock);
    }

    // From now on the replica is on disk. Its next snapshot moves the rest of its state.
    private IMapTables? OpenTables()
    {
        if (_isEnded || _store.Tables is not null)
        {
            return _isEnded ? null : _store.Tables;
        }

        var tables = storage.TryMove(group);
        _memory.RowUse = tables is null ? MemoryUse.Data : MemoryUse.Changes;
        return tables;
    }

    private string? FindLack() => _isEnded ? "its replica has got another state"
        : _store.Tables is not null && storage.Disk.Shortage is not null
            ? $"the disk of {storage.Silo} is full. Give the server a larger disk"
        : _memory.RowUse == MemoryUse.Data && storage.Memory is { HasBudget: true, FreeBytes: <= 0 }
            ? $"the memory of {storage.Silo} is full, and the group cannot move to disk. Give the server more memory"
        : null;

    private sealed class IndexRoom(
        MachineRoom machine, GroupId group, string name, LocalStorage storage, ReplicaReports reports, TimeProvider clock) : IIndexRoom
    {
        private long _bytes;
        private Deadline? _nextTry;

        public long RunBytes => storage.Tables.RunBytes;

        public bool MayRetry => _nextTry?.IsOver != false && machine.FindLack() is null;

        public IMapTables? Hold(long bytes)
        {
            machine._memory.AddIndex(bytes - _bytes);
            _bytes = bytes;
            return storage.Tables.MustBuildOnDisk(machine._memory.RowUse, bytes) ? machine.OpenTables() : null;
        }

        public string? FindLack() => machine.FindLack();

        public void GiveUp(string reason)
        {
            _nextTry = Deadline.After(RetryPause, clock);
            reports.ReportBuild(group, LogLevel.Warning, $"has given up the index {name}, because {reason}. A query begins it again");
        }

        // A built index counts as rows, also before the replica measures itself again.
        public void Dispose()
        {
            machine._memory.AddIndex(-_bytes);
            machine._memory.AddRows(_nextTry is null ? _bytes : 0);
            storage.Tables.CountBuilders(-1);
        }
    }
}
