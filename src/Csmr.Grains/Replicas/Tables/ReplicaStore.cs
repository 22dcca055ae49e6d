using Csmr.Composition.Plans;
using Csmr.Calls;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>
/// The stored state of one replica: snapshot files, or tables. A replica on disk has a file only while it sends or receives one (TB7).
/// Thread-safe. After the first call, only <see cref="FindNewest"/> and the properties may be used in a turn of a grain.
/// </summary>
/// <param name="folder">Null if the state must stay in memory.</param>
internal sealed class ReplicaStore(
    GroupPlan plan, ISnapshotStore files, ITableFolder? folder, TablePlacement placement, ViewLeases views, TableCleaner cleaner)
{
    private readonly Lock _lock = new();
    private volatile ReplicaTables? _tables;
    private volatile bool _hasLooked;

    public ISnapshotStore Files => files;

    public ViewLeases Views => views;

    /// <summary>No move to disk is tried before this time, because the last one has failed.</summary>
    public Deadline NextMove { get; set; }

    public bool MayMove => folder is not null && NextMove.IsOver;

    /// <summary>Null while the replica is in memory.</summary>
    public ReplicaTables? Tables => _tables;

    /// <summary>The size of the tables' files, measured a short time ago.</summary>
    public long TableBytes { get; private set; }

    /// <summary>Completes when no file is being written for a peer.</summary>
    public Task Copying { get; set; } = Task.CompletedTask;

    /// <summary>FS3: the part of the room for a second copy of the state that a file from or for a peer takes.</summary>
    public long CopyBytes => _tables is null ? 0
        : Copying.IsCompleted ? files.Find(plan.Id)?.FileBytes ?? 0
        : _tables?.Catalog?.StateBytes ?? 0;

    /// <inheritdoc cref="TableCleaner.ListHolders"/>
    public string[] ListHolders() => cleaner.ListHolders();

    /// <summary>Whether work that an erasure must wait for has gone on since the last call.</summary>
    public bool HasProgressed() => cleaner.HasProgressed() || !Copying.IsCompleted || _tables is { IsFillingDraft: true };

    /// <summary>Finds the snapshot that a start would load. For the tables, its size is that of the file that they would make.</summary>
    public StoredSnapshot? FindNewest()
    {
        OpenExisting();
        var file = files.Find(plan.Id);
        return _tables?.Catalog is { } catalog && !(file?.Slot > catalog.Slot)
            ? new StoredSnapshot(plan.Id, catalog.Slot, catalog.StateBytes)
            : file;
    }

    public SnapshotStart ReadStart(StoredSnapshot snapshot)
    {
        var head = FindTables(snapshot.Slot)?.ReadStart() ?? ViewHead.Read(files.Load(snapshot, ViewHead.BytesMax));
        return new SnapshotStart(snapshot.Slot, head.Configuration, head.TimeMs);
    }

    /// <summary>Loads a snapshot into a machine in its first state.</summary>
    public void Load(Slot slot, ReplicatedMachine machine)
    {
        if (FindTables(slot) is { } own)
        {
            own.Load(machine);
            return;
        }

        var snapshot = files.Find(plan.Id, slot)
            ?? throw new SnapshotException($"the snapshot of group {plan.Id} at slot {slot} is missing: restart the process");
        var tables = machine.HasMaps() ? PrepareTables(snapshot) : null;
        using var content = files.OpenContent(snapshot);
        if (tables is null)
        {
            machine.Restore(content);
        }
        else
        {
            tables.Load(machine, content);
        }
    }

    /// <summary>Returns the tables. If there are none, it creates them, and the replica is on disk from now on.</summary>
    public ReplicaTables OpenTables()
    {
        lock (_lock)
        {
            return _tables ??= new ReplicaTables(folder!.Open(), placement.Cache, views);
        }
    }

    /// <inheritdoc cref="ReplicaTables.Save"/>
    public StoredSnapshot Save(ReplicaTables tables, MachineView head, long mark)
    {
        var catalog = tables.Save(head, mark);
        Tidy();
        return new StoredSnapshot(plan.Id, catalog.Slot, catalog.StateBytes);
    }

    /// <summary>Measures the tables, and begins a compaction if they are mostly waste.</summary>
    public void Tidy()
    {
        if (_tables is { Catalog: not null } tables)
        {
            TableBytes = tables.Files.FileBytes;
            cleaner.CompactIfWasteful(tables, TableBytes);
        }
    }

    /// <inheritdoc cref="TableCleaner.CompactSlowRange"/>
    public void CompactSlowRange(ReplicaTables tables) => cleaner.CompactSlowRange(tables);

    /// <summary>Deletes the files that the tables cover, unless a peer reads them.</summary>
    public void ReleaseFiles()
    {
        if (_tables?.Catalog is { } catalog && Copying.IsCompleted)
        {
            files.Release(plan.Id, catalog.Slot);
        }
    }

    /// <summary>ER2: deletes what it can. Returns whether a file with a state from before the slot is left.</summary>
    public bool EraseBefore(Slot slot)
    {
        folder?.DeleteDamaged();
        ReleaseFiles();
        var hasRows = _tables is { } tables && cleaner.EraseBefore(tables, slot);
        return files.EraseBefore(plan.Id, slot) || hasRows || !Copying.IsCompleted;
    }

    /// <summary>Deletes all, durably. No snapshot may be taken or received meanwhile.</summary>
    public async Task ClearAsync()
    {
        placement.Forget(plan.Id);

        // Without its tables, a copy ends at once.
        await LongWork.RunAsync(DeleteTables);
        await LongWork.RunAsync(() => folder?.DeleteDamaged());
        await Copying;
        await LongWork.RunAsync(() => files.Clear(plan.Id));
    }

    private ReplicaTables? FindTables(Slot slot) => _tables is { } tables && tables.Catalog?.Slot == slot ? tables : null;

    // The file replaces all rows. New tables need no compaction to free the room of the old ones.
    private ReplicaTables? PrepareTables(StoredSnapshot snapshot)
    {
        var wasOnDisk = _tables?.Catalog is not null;
        var configuration = ReadStart(snapshot).Configuration;
        var mayMove = MayMove && !configuration.IsEmpty && placement.Allows(GroupConfiguration.Read(configuration), plan.Definition);
        var goesToDisk = wasOnDisk || (mayMove && placement.MustLoadToDisk(plan.Id, snapshot.FileBytes));
        lock (_lock)
        {
            if (_tables is not null)
            {
                DeleteTables();
            }

            try
            {
                return goesToDisk ? OpenTables() : null;
            }
            catch (TablesException) when (!wasOnDisk)
            {
                // The library may be missing. The replica goes on in memory as before its start, and its next move reports the cause.
                return null;
            }
        }
    }

    private void DeleteTables()
    {
        lock (_lock)
        {
            _tables = null;
            TableBytes = 0;
            folder?.Delete();
            views.ReleaseAll();
        }
    }

    private void OpenExisting()
    {
        if (_hasLooked)
        {
            return;
        }

        lock (_lock)
        {
            if (!_hasLooked && folder is not null && folder.HasTables() && TryOpenTables() is { } tables)
            {
                TableBytes = tables.Files.FileBytes;

                // Otherwise the first search would verify a file that no peer needs any more.
                ReleaseFiles();
            }

            _hasLooked = true;
        }
    }

    private ReplicaTables? TryOpenTables()
    {
        try
        {
            return OpenTables();
        }
        catch (TablesException)
        {
            // Damaged ones are set aside now.
            if (folder!.HasTables())
            {
                throw;
            }

            return null;
        }
    }
}
