using System.Runtime.InteropServices;

namespace Csmr.Storage.Tables;

/// <summary>An open database with its snapshots. It is closed when it is disposed and no thread uses it any more.</summary>
internal sealed class RocksDatabase : SafeHandle
{
    private readonly Lock _lock = new();
    private readonly HashSet<(nint Snapshot, nint Options)> _views = [];
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isClosing;

    public RocksDatabase(nint database)
        : base(invalidHandleValue: 0, ownsHandle: true) => SetHandle(database);

    public override bool IsInvalid => handle == 0;

    /// <summary>Keeps the database open until the result is disposed.</summary>
    /// <exception cref="ObjectDisposedException">It is closed.</exception>
    public Use Enter()
    {
        ObjectDisposedException.ThrowIf(_isClosing, this);
        var isAdded = false;
        DangerousAddRef(ref isAdded);
        return new Use(this, handle);
    }

    /// <summary>Takes a snapshot, and makes the options that read it. The caller has entered.</summary>
    public (nint Snapshot, nint Options) AddView()
    {
        lock (_lock)
        {
            var snapshot = Rocks.CreateSnapshot(handle);
            var options = Rocks.CreateReadOptions();
            Rocks.SetSnapshot(options, snapshot);
            _views.Add((snapshot, options));
            return (snapshot, options);
        }
    }

    public void ReleaseView((nint Snapshot, nint Options) view)
    {
        lock (_lock)
        {
            if (_views.Remove(view))
            {
                Rocks.DestroyReadOptions(view.Options);
                Rocks.ReleaseSnapshot(handle, view.Snapshot);
            }
        }
    }

    /// <summary>Returns when the files are closed.</summary>
    public void CloseAndWait()
    {
        if (!_isClosing)
        {
            _isClosing = true;
            Rocks.EndManualCompactions(handle);
            Dispose();
        }

#pragma warning disable VSTHRD002 // The last user closes it, and needs no other thread for that.
        _closed.Task.Wait();
#pragma warning restore VSTHRD002
    }

    protected override bool ReleaseHandle()
    {
        lock (_lock)
        {
            Array.ForEach([.. _views], ReleaseView);
        }

        Rocks.Close(handle);
        _closed.SetResult();
        return true;
    }

    /// <summary>One thread's use of the database.</summary>
    public readonly struct Use(RocksDatabase database, nint handle) : IDisposable
    {
        public nint Handle => handle;

        public void Dispose() => database.DangerousRelease();
    }
}
