using Csmr.Storage.Backups;

namespace Csmr.Storage.Tests.Disks;

/// <summary>
/// One server's view of a folder in memory. Each call waits until the test lets it take effect, so the test decides the order.
/// </summary>
internal sealed class SteppedFolder(SortedDictionary<string, byte[]> files, Random random) : IBackupFolder
{
    private TaskCompletionSource? _next;

    /// <summary>The share of calls that fail, before or after their effect, and of writes that store a wrong byte.</summary>
    public double Faults { get; init; }

    public bool WritesWrongly { get; init; }

    /// <summary>False lets all calls go on at once.</summary>
    public bool Waits { get; init; } = true;

    public long VolumeBytes { get; init; } = long.MaxValue;

    public int LargestRead { get; private set; }

    public string Place => "memory";

    /// <summary>Lets the waiting call go on, up to the next call.</summary>
    public void Step() => Interlocked.Exchange(ref _next, null)!.SetResult();

    public async Task<IReadOnlyList<FolderEntry>> ListAsync(CancellationToken cancellationToken)
    {
        await TurnAsync().ConfigureAwait(false);
        return [.. files.Select(static file => new FolderEntry(file.Key, file.Value.Length, default))];
    }

    public async Task WriteAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        using var written = new MemoryStream();
        await foreach (var piece in content.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await TurnAsync().ConfigureAwait(false);
            await written.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
            written.GetBuffer()[random.Next((int)written.Length)] ^= (byte)(random.NextDouble() < Faults || WritesWrongly ? 1 : 0);
            files[name] = written.ToArray();
        }

        await TurnAsync().ConfigureAwait(false);
    }

    public async Task ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        await TurnAsync().ConfigureAwait(false);
        LargestRead = Math.Max(LargestRead, buffer.Length);
        if (!files.TryGetValue(name, out var bytes) || bytes.Length < offset + buffer.Length)
        {
            throw new FileNotFoundException(name);
        }

        bytes.AsMemory((int)offset, buffer.Length).CopyTo(buffer);
    }

    public async Task DeleteAsync(FolderEntry file, CancellationToken cancellationToken)
    {
        await TurnAsync().ConfigureAwait(false);
        files.Remove(file.Name);
    }

    private async Task TurnAsync()
    {
        if (Waits)
        {
            _next = new TaskCompletionSource();
            await _next.Task.ConfigureAwait(false);
        }

        if (random.NextDouble() < Faults)
        {
            throw new IOException("the folder fails");
        }
    }
}
