using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>
/// TB6: a group executes one call after the other, but a disk serves many reads at once. So other threads read the rows of the next calls.
/// This only fills caches. Thread-safe.
/// </summary>
public sealed class ColdRows : IDisposable
{
    private readonly ViewLeases _views;
    private volatile List<(IRowsOnDisk Rows, byte[] Key)> _rows;

    // The replica reads the first row itself, at once.
    private int _taken;

    internal ColdRows(List<(IRowsOnDisk Rows, byte[] Key)> rows, ViewLeases views)
    {
        _rows = rows;
        _views = views;
    }

    public int Count => _rows.Count;

    /// <summary>Reads rows that no other thread has taken, until none is left.</summary>
    public void Read()
    {
        // If rows are left after this line, the scope of their calls was still open.
        using var lease = _views.Lease("a read ahead");
        try
        {
            while (_rows is var rows && Interlocked.Increment(ref _taken) is var at && at < rows.Count)
            {
                rows[at].Rows.TryGet(rows[at].Key, out _);
            }
        }
        catch (TablesException)
        {
            // The tables have noted it (TB5).
        }
    }

    /// <summary>The calls are executed. Their scope must end after this.</summary>
    public void Dispose() => _rows = [];
}
