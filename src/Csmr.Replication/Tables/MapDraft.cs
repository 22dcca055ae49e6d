using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <inheritdoc cref="IMapDraft"/>
internal sealed class MapDraft(ReplicaTables owner, ITables tables, MapNumbers numbers, ViewLeases views) : IMapDraft
{
    private readonly uint _map = numbers.Add(isDraft: true);
    private RowWriter? _writer;
    private OwnedView? _view;

    public void Put(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        try
        {
            _writer ??= new RowWriter(tables.BeginBatch());
            _writer.Write(_map, key, version, value);
        }
        catch (TablesException)
        {
            EndBatch();
            throw;
        }
    }

    public ISortedRows Store()
    {
        try
        {
            _writer?.Batch.Commit();
        }
        finally
        {
            EndBatch();
        }

        var view = new OwnedView(tables.View());
        _view?.Dispose();
        _view = view;
        return numbers.SetNewest(new TableRows(owner, view, _map));
    }

    /// <summary>Gives the last result of <see cref="Store"/> to the live state. It stays readable while the draft gets more rows.</summary>
    public void HandOver()
    {
        views.HandOver(_view);
        _view = null;
    }

    /// <summary>Ends a draft that no head will name, after <see cref="HandOver"/>.</summary>
    public void Abandon() => numbers.CloseDraft(_map, mark: 0);

    public void Dispose()
    {
        EndBatch();
        numbers.CloseDraft(_map, views.HandOver(_view));
    }

    private void EndBatch()
    {
        _writer?.Batch.Dispose();
        _writer = null;
    }
}
