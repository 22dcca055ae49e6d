using Csmr.Storage.Recovery;

namespace Csmr.Storage.Writing;

/// <summary>
/// Deletes the segments that are no longer needed, the oldest first, on a separate thread. The directory is flushed after each one, so that a
/// crash leaves no gap between the remaining segments.
/// </summary>
internal sealed class SegmentRemover
{
    private readonly DataDirectory _directory;
    private readonly JournalOptions _options;
    private readonly bool _isThreaded;

    // Guards all fields below.
    private readonly Lock _gate = new();
    private long _first;
    private long _below;
    private long _goneBelow;
    private Thread? _worker;

    /// <summary>Makes one.</summary>
    /// <param name="directory">The directory of the segments.</param>
    /// <param name="options">The options of the journal.</param>
    /// <param name="first">The oldest existing segment.</param>
    /// <param name="isThreaded">Whether to delete on another thread; otherwise at once.</param>
    public SegmentRemover(DataDirectory directory, JournalOptions options, long first, bool isThreaded)
    {
        _directory = directory;
        _options = options;
        _first = first;
        _goneBelow = first;
        _isThreaded = isThreaded;
    }

    /// <summary>The segments below this one are deleted, durably.</summary>
    public long GoneBelow => Volatile.Read(ref _goneBelow);

    /// <summary>
    /// Deletes segments. If a file cannot be deleted, it is only a warning: the next call and the next start try again.
    /// </summary>
    /// <param name="below">The first segment to keep. A durable record says that the journal starts there, or later.</param>
    public void RemoveBelow(long below)
    {
        lock (_gate)
        {
            _below = Math.Max(_below, below);
            if (_worker is not null)
            {
                return;
            }

            if (_isThreaded)
            {
                _worker = new Thread(Run) { IsBackground = true, Name = "csmr-journal-remove" };
                _worker.Start();
                return;
            }
        }

        Run();
    }

    /// <summary>Waits for the work in progress.</summary>
    public void Close()
    {
        Thread? worker;
        lock (_gate)
        {
            worker = _worker;
        }

        worker?.Join();
    }

    private void Run()
    {
        while (Next() is { } number)
        {
            try
            {
                _directory.Files.Delete(_directory.GetPath(SegmentFile.GetName(number)));
                _directory.Files.SyncDirectory(_directory.DirectoryPath);
                Volatile.Write(ref _goneBelow, number + 1);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                Stop();
                _options.OnWarning?.Invoke($"segment {number} of the journal in {_directory.DirectoryPath} is no longer needed and could not be deleted: {exception.Message}. The next deletion tries again.");
                return;
            }
        }
    }

    private long? Next()
    {
        lock (_gate)
        {
            if (_first < _below)
            {
                return _first++;
            }

            _worker = null;
            return null;
        }
    }

    // The segment that could not be deleted is the first one again.
    private void Stop()
    {
        lock (_gate)
        {
            _first--;
            _worker = null;
        }
    }
}
