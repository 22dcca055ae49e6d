using System.Buffers;
using Csmr.Replication.Ports;
using Csmr.Replication.Seeds;
using Csmr.Storage;
using Csmr.Storage.Recovery;
using Csmr.Storage.Snapshots;

namespace Csmr.Hosting.Seeds;

/// <summary>The directory of a seed, with a journal and snapshots of its own. It is locked while it is open.</summary>
internal sealed class SeedDisk : IAsyncDisposable
{
    private const int SegmentBytes = 1 << 20;

    private readonly SeedSettings _settings;
    private readonly SnapshotStore _snapshots;

    private SeedDisk(SeedSettings settings, SegmentedJournal journal)
    {
        (_settings, Journal, Records) = (settings, journal, journal.Recover(SeedOptions.Group));
        var directory = settings.Directory;
        _snapshots = SnapshotStore.Open(
            new SnapshotStoreOptions { Directory = directory, Cluster = settings.Cluster, OnWarning = settings.Warn });
        try
        {
            History = DiskHistory.Open(directory, settings.Warn);
        }
        catch (IOException cause)
        {
            settings.Warn($"{directory}: the state of the disk cannot be saved ({cause.Message})");
        }
    }

    public SegmentedJournal Journal { get; }

    /// <summary>The records that the journal had when it was opened.</summary>
    public IReadOnlyList<JournalRecord> Records { get; }

    /// <summary>The marks of the disk; null if the disk was full.</summary>
    public IDiskHistory? History { get; }

    /// <summary>Opens the directory. A damaged one counts as lost, because the other seeds have the table.</summary>
    /// <exception cref="DataDirectoryException">The directory cannot be used.</exception>
    public static SeedDisk Open(SeedSettings settings)
    {
        try
        {
            return OpenJournal(settings);
        }
        catch (Exception cause) when (cause is JournalCorruptException
            or DataDirectoryException { Problem: DataDirectoryProblem.IdentityDamaged or DataDirectoryProblem.IdentityMissing })
        {
            var file = (cause as JournalCorruptException)?.File ?? Path.Combine(settings.Directory, "identity");
            settings.Warn($"Seed {settings.Name} does not use its data: {file} is damaged. It starts without them.");
            return OpenEmpty(settings);
        }
    }

    /// <summary>Reads the newest whole snapshot; empty if there is none.</summary>
    public ReadOnlyMemory<byte> LoadSnapshot() => _snapshots.Find(SeedOptions.Group) is { } newest ? _snapshots.Load(newest) : default;

    /// <summary>Stores a snapshot. After a failure, which the store logs, the result is false.</summary>
    public async Task<bool> SaveAsync(Slot slot, byte[] snapshot)
    {
        try
        {
            await _snapshots.SaveAsync(SeedOptions.Group, slot, output => output.Write(snapshot));
            return true;
        }
        catch (Exception cause) when (cause is SnapshotException or OperationCanceledException)
        {
            return false;
        }
    }

    public void DeleteSnapshots(Slot below) => _snapshots.Forget(SeedOptions.Group, below);

    /// <summary>Closes this disk, deletes it, and opens an empty one.</summary>
    public async Task<SeedDisk> ClearAsync()
    {
        await DisposeAsync();
        return OpenEmpty(_settings);
    }

    public async ValueTask DisposeAsync()
    {
        await _snapshots.DisposeAsync();
        await Journal.DisposeAsync();
    }

    // The renaming removes all files in one step. The journal flushes the parent when it creates the new directory.
    private static SeedDisk OpenEmpty(SeedSettings settings)
    {
        var old = $"{settings.Directory}.old";
        if (Directory.Exists(old))
        {
            Directory.Delete(old, recursive: true);
        }

        Directory.Move(settings.Directory, old);
        Directory.Delete(old, recursive: true);
        return OpenJournal(settings);
    }

    private static SeedDisk OpenJournal(SeedSettings settings) => new(settings, SegmentedJournal.Open(new JournalOptions
    {
        Directory = settings.Directory,
        Cluster = settings.Cluster,
        Node = settings.Name,
        SegmentBytes = SegmentBytes,
        OnWarning = settings.Warn,
    }));
}
