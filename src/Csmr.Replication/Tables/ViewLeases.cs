using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>
/// TB9: owns the views of one replica's tables, and releases each one when its last holder is done. Thread-safe.
/// </summary>
/// <remarks>
/// A copy of a map costs almost nothing, and shares the view of its original. So copies are not counted. Holders claim
/// <i>generations</i> instead. Each snapshot of the tables begins a generation, and a view lives as follows.
/// <list type="number">
/// <item>A snapshot, a load or a draft hands it to the live state.</item>
/// <item>A snapshot of a later capture moves all maps of the live state to its own view. The older view is retired.</item>
/// <item>The view is released when no claim covers one of its generations.</item>
/// </list>
/// Each use of the live state is in a <see cref="ViewScope"/>, which covers all generations until it ends. A copy that outlives its scope
/// needs a <see cref="ViewLease"/>. That ends with the next generation, because a snapshot that is being written moves the copy too. So a
/// long backup holds two views, however many snapshots are taken meanwhile.
/// </remarks>
/// <param name="reportLeak">Gets the holder of a lease that was never disposed.</param>
public sealed class ViewLeases(Action<string> reportLeak)
{
    private const long Unlimited = long.MaxValue;
    private const string LiveState = "the live state";

    private readonly Lock _lock = new();
    private readonly List<OwnedView> _views = [];
    private readonly List<ViewClaim> _claims = [];
    private (long Generation, Action Notify)? _waiter;
    private long _generation;
    private long _mark;

    /// <summary>Counts the views that loads and drafts have handed over.</summary>
    internal long Mark => Interlocked.Read(ref _mark);

    internal long Generation => Interlocked.Read(ref _generation);

    /// <summary>Begins a short use of the live state.</summary>
    public ViewScope Enter(string holder)
    {
        lock (_lock)
        {
            return new ViewScope(this, Add(new ViewClaim(holder, _generation, Unlimited)));
        }
    }

    /// <summary>Keeps a copy of the live state readable. Call it in the scope that has made the copy.</summary>
    public ViewLease Lease(string holder)
    {
        lock (_lock)
        {
            var first = _claims.Where(static claim => claim.Last == Unlimited).Min(static claim => (long?)claim.First);
            return new ViewLease(this, Add(new ViewClaim(holder, first ?? _generation, _generation + 1)));
        }
    }

    /// <summary>Names all that hold a view from before a generation.</summary>
    public string[] ListHoldersBefore(long generation)
    {
        lock (_lock)
        {
            return [.. ListBefore(generation).SelectMany(ListHolders).Distinct().Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Counts the reads of those views. The number changes while their holders make progress.</summary>
    public long CountReadsBefore(long generation)
    {
        lock (_lock)
        {
            return ListBefore(generation).Sum(static view => view.Reads);
        }
    }

    /// <summary>Calls an action once, when all those views are released. It must not block. One caller waits at a time.</summary>
    public void NotifyWhenReleased(long generation, Action notify)
    {
        lock (_lock)
        {
            _waiter = (generation, notify);
            NotifyWaiter();
        }
    }

    /// <summary>The tables are closed, so no holder can read their views any more.</summary>
    public void ReleaseAll()
    {
        lock (_lock)
        {
            _views.ForEach(static view => view.Dispose());
            _views.Clear();
            NotifyWaiter();
        }
    }

    /// <summary>Gives the view of a load or a draft to the live state. Returns the new <see cref="Mark"/>.</summary>
    /// <param name="view">Null for a draft that has stored nothing.</param>
    internal long HandOver(OwnedView? view)
    {
        lock (_lock)
        {
            var mark = Interlocked.Increment(ref _mark);
            if (view is not null)
            {
                view.First = _generation;
                view.Mark = mark;
                _views.Add(view);
            }

            return mark;
        }
    }

    /// <summary>Begins the generation of a snapshot. Returns whether the live state has no other view now.</summary>
    /// <param name="view">All maps of the snapshot read it already.</param>
    /// <param name="mark">The mark before its capture. The snapshot may lack the maps of later views.</param>
    internal bool Advance(OwnedView view, long mark)
    {
        lock (_lock)
        {
            foreach (var replaced in _views.Where(one => one.Last is null && one.Mark <= mark))
            {
                replaced.Last = _generation;
            }

            var isAlone = _views.TrueForAll(static one => one.Last is not null);
            view.First = Interlocked.Increment(ref _generation);
            _views.Add(view);
            ReleaseUnclaimed();
            return isAlone;
        }
    }

    internal ViewLease Share(ViewClaim claim)
    {
        lock (_lock)
        {
            Invariant.Require(_claims.Contains(claim), "TB9");
            return new ViewLease(this, Add(new ViewClaim(claim.Holder, claim.First, claim.Last)));
        }
    }

    internal void End(ViewClaim claim)
    {
        lock (_lock)
        {
            _claims.Remove(claim);
            ReleaseUnclaimed();
        }
    }

    internal void ReportLeak(ViewClaim claim) => reportLeak(claim.Holder);

    private ViewClaim Add(ViewClaim claim)
    {
        _claims.Add(claim);
        return claim;
    }

    private IEnumerable<OwnedView> ListBefore(long generation) => _views.Where(view => view.First < generation);

    private IEnumerable<string> ListHolders(OwnedView view) => view.Last is { } last
        ? _claims.Where(claim => claim.First <= last && view.First <= claim.Last).Select(static claim => claim.Holder)
        : [LiveState];

    private void ReleaseUnclaimed()
    {
        for (var at = _views.Count - 1; at >= 0; at--)
        {
            if (_views[at].Last is not null && !ListHolders(_views[at]).Any())
            {
                _views[at].Dispose();
                _views.RemoveAt(at);
            }
        }

        NotifyWaiter();
    }

    private void NotifyWaiter()
    {
        if (_waiter is { } waiter && !ListBefore(waiter.Generation).Any())
        {
            _waiter = null;
            waiter.Notify();
        }
    }
}

/// <summary>A view, with what <see cref="ViewLeases"/> knows of it.</summary>
internal sealed class OwnedView(ITableView view) : ITableView
{
    private long _reads;

    /// <summary>The generation in which the live state got it.</summary>
    public long First { get; set; }

    /// <summary>The last generation in which the live state used it; null until it is retired.</summary>
    public long? Last { get; set; }

    /// <summary>The <see cref="ViewLeases.Mark"/> of its load or draft; 0 for the view of a snapshot.</summary>
    public long Mark { get; set; }

    /// <summary>The pieces that scans have read.</summary>
    public long Reads => Interlocked.Read(ref _reads);

    public byte[]? Find(ReadOnlySpan<byte> key) => view.Find(key);

    public bool Read(byte[] from, byte[] to, bool isDescending, int bytes, List<TableRow> into)
    {
        Interlocked.Increment(ref _reads);
        return view.Read(from, to, isDescending, bytes, into);
    }

    public void Dispose() => view.Dispose();
}
