namespace Csmr.Machines.Maps;

/// <summary>Makes a map from the sorted rows of a whole snapshot.</summary>
/// <param name="tables">They get the rows; null for a replica in memory.</param>
public sealed class MapLoader(SnapshotTables? tables) : IDisposable
{
    private readonly RowPages.Loader _pages = new();
    private IMapDraft? _draft;
    private long _count;
    private long _bytes;

    public void Append(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        _count++;
        if (tables is null)
        {
            _pages.Append(key, version, value);
            return;
        }

        _draft ??= tables.Tables.Draft();
        _draft.Put(key, version, value);
        _bytes += MapRow.Measure(key.Length, value.Length);
    }

    public StoredMap Finish() => _draft is null ? new StoredMap(_pages.Finish(), _count) : new StoredMap(_draft.Store(), _count, _bytes);

    public void Dispose() => _draft?.Dispose();
}
