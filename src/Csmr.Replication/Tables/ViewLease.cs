namespace Csmr.Replication.Tables;

/// <summary>Keeps a copy of a replica's state readable until it is disposed (<see cref="ViewLeases"/>).</summary>
public sealed class ViewLease : IDisposable
{
    private readonly ViewLeases _owner;
    private readonly ViewClaim _claim;

    internal ViewLease(ViewLeases owner, ViewClaim claim)
    {
        _owner = owner;
        _claim = claim;
    }

#pragma warning disable MA0055 // It releases nothing: the copy may still have a reader.
    ~ViewLease() => _owner.ReportLeak(_claim);
#pragma warning restore MA0055

    /// <summary>Makes a second lease of the same views, for a reader that may outlive this one.</summary>
    public ViewLease Share() => _owner.Share(_claim);

    public void Dispose()
    {
        _owner.End(_claim);
        GC.SuppressFinalize(this);
    }
}

/// <summary>A short use of a replica's live state. No view of that state is released before it is disposed.</summary>
public readonly struct ViewScope : IDisposable
{
    private readonly ViewLeases _owner;
    private readonly ViewClaim _claim;

    internal ViewScope(ViewLeases owner, ViewClaim claim)
    {
        _owner = owner;
        _claim = claim;
    }

    public void Dispose() => _owner.End(_claim);
}

/// <summary>The generations whose views a scope or a lease holds. Two equal claims are two holders.</summary>
/// <param name="holder">Its name in messages, such as "a verification".</param>
internal sealed class ViewClaim(string holder, long first, long last)
{
    public string Holder => holder;

    public long First => first;

    public long Last => last;
}
