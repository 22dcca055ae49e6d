using Csmr.Storage.Backups;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>A directory that a test can make fail or hang.</summary>
internal sealed class FaultyFolder(string path) : IBackupFolder
{
    private readonly DirectoryFolder _real = new(path);
    private readonly TaskCompletionSource _hung = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsDown { get; set; }

    /// <summary>Lists wait for this task.</summary>
    public Task BeforeList { get; set; } = Task.CompletedTask;

    /// <summary>Reads from this offset on never end.</summary>
    public long HangsFrom { get; set; } = long.MaxValue;

    /// <summary>Completes when a read hangs.</summary>
    public Task Hung => _hung.Task;

    public string Place => path;

    public async Task<IReadOnlyList<FolderEntry>> ListAsync(CancellationToken cancellationToken)
    {
        await BeforeList.WaitAsync(cancellationToken);
        return IsDown ? throw new IOException("the folder is down") : await _real.ListAsync(cancellationToken);
    }

    public Task WriteAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken) =>
        _real.WriteAsync(name, content, cancellationToken);

    public Task ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (offset < HangsFrom)
        {
            return _real.ReadAsync(name, offset, buffer, cancellationToken);
        }

        // It ignores the token, so a killed silo cleans nothing up.
        _hung.TrySetResult();
        return new TaskCompletionSource().Task;
    }

    public Task DeleteAsync(FolderEntry file, CancellationToken cancellationToken) => _real.DeleteAsync(file, cancellationToken);
}
