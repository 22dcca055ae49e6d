using Csmr.Storage.Files;
using Csmr.Storage.Format;
using Csmr.Storage.Recovery;

namespace Csmr.Storage.Writing;

/// <summary>
/// Prepares the next segment before the current one is full. Used by the writer's thread only. The work is done on a
/// separate thread.
/// </summary>
internal sealed class SegmentAllocator
{
    // The zeros reserve the space, so only a slow disk does without them.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly DataDirectory _directory;
    private readonly JournalIdentity _identity;
    private readonly JournalOptions _options;
    private readonly bool _isThreaded;
    private Thread? _worker;
    private long _requested;
    private IJournalFile? _ready;
    private long _awaited;

    /// <summary>Makes one.</summary>
    /// <param name="directory">The directory of the segments.</param>
    /// <param name="identity">The journal.</param>
    /// <param name="options">The options of the journal.</param>
    /// <param name="isThreaded">Whether to prepare on another thread; otherwise at once.</param>
    public SegmentAllocator(DataDirectory directory, JournalIdentity identity, JournalOptions options, bool isThreaded) =>
        (_directory, _identity, _options, _isThreaded) = (directory, identity, options, isThreaded);

    /// <summary>
    /// Starts to create a segment. If this fails, for example because the disk is full, it is only a warning: <see cref="Take"/> tries once more.
    /// </summary>
    /// <param name="number">The segment's number.</param>
    public void Prepare(long number)
    {
        if (_requested >= number)
        {
            return;
        }

        Join();
        _requested = number;
        if (!_isThreaded)
        {
            TryCreate(number);
            return;
        }

        _worker = new Thread(() => TryCreate(number)) { IsBackground = true, Name = "csmr-journal-segment" };
        _worker.Start();
    }

    /// <summary>Returns the prepared segment, or creates it now.</summary>
    /// <param name="number">The segment's number.</param>
    /// <param name="bytesMin">The size that its first batch needs. A smaller segment is replaced with one of the full size.</param>
    /// <returns>The open file.</returns>
    /// <exception cref="IOException">It cannot be made.</exception>
    public IJournalFile Take(long number, int bytesMin)
    {
        if (_worker?.Join(Patience) == false)
        {
            Volatile.Write(ref _awaited, number);
        }

        Join();
        var ready = _requested == number ? Interlocked.Exchange(ref _ready, null) : null;
        _requested = Math.Max(_requested, number);
        if (ready?.LengthBytes >= bytesMin)
        {
            return ready;
        }

        ready?.Dispose();
        var bytes = _options.GetSegmentBytes(number);
        return SegmentFile.Create(_directory, _identity, number, bytes >= bytesMin ? bytes : _options.SegmentBytes);
    }

    /// <summary>Whether the writer has waited too long for a segment. Any thread may ask.</summary>
    /// <param name="number">The segment's number.</param>
    /// <returns>Whether it has.</returns>
    public bool IsAwaited(long number) => Volatile.Read(ref _awaited) == number;

    /// <summary>Uses a segment that already exists.</summary>
    /// <param name="number">The segment's number.</param>
    public void Adopt(long number)
    {
        _ready = _directory.Files.Open(_directory.GetPath(SegmentFile.GetName(number)));
        _requested = number;
    }

    /// <summary>Waits for the work in progress.</summary>
    public void Close()
    {
        Join();
        Interlocked.Exchange(ref _ready, null)?.Dispose();
    }

    private void Join()
    {
        _worker?.Join();
        _worker = null;
    }

    private void TryCreate(long number)
    {
        try
        {
            var bytes = _options.GetSegmentBytes(number);
            Volatile.Write(ref _ready, SegmentFile.Create(_directory, _identity, number, bytes, () => IsAwaited(number)));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _options.OnWarning?.Invoke($"segment {number} of the journal in {_directory.DirectoryPath} could not be prepared: {exception.Message}. The journal tries again when it needs the segment, and stops if that fails: free {Math.Max(1, _options.SegmentBytes >> 20)} MiB for each server with data on this disk.");
        }
    }
}
