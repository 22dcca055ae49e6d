using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Backups;

/// <summary>The backups of a folder, and the time at which the server began to list them.</summary>
internal sealed record ListedBackups(IReadOnlyList<StoredBackup> Backups, DateTimeOffset At);

/// <summary>Lists the backups, and remembers the last list for callers that cannot wait for a slow folder. Thread-safe.</summary>
internal sealed class BackupListing(TimeProvider clock)
{
    // Another silo waits five seconds for the answer.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private readonly Lock _lock = new();
    private Task _reading = Task.CompletedTask;
    private volatile ListedBackups? _known;
    private long _knownSince = long.MinValue;

    public async Task<IReadOnlyList<StoredBackup>> ReadAsync(IBackupStore store, CancellationToken cancellationToken)
    {
        var since = clock.GetTimestamp();
        var at = clock.GetUtcNow();
        var backups = await store.ListAsync(cancellationToken);
        lock (_lock)
        {
            if (since >= _knownSince)
            {
                _known = new ListedBackups(backups, at);
                _knownSince = since;
            }
        }

        return backups;
    }

    /// <summary>Returns a new list, or else the last one; null if there is none. The reading goes on for the next caller.</summary>
    /// <exception cref="IOException">The folder cannot be listed.</exception>
    public async Task<ListedBackups?> ReadSoonAsync(IBackupStore store, CancellationToken stopping)
    {
        Task reading;
        lock (_lock)
        {
            reading = _reading = _reading.IsCompleted ? Task.Run(() => ReadAsync(store, stopping), stopping) : _reading;
        }

        try
        {
            await reading.WaitAsync(Patience, clock, stopping);
        }
        catch (Exception cause) when (cause is TimeoutException or OperationCanceledException)
        {
            // The last list has its time, so the caller sees its age.
        }

        return _known;
    }
}
