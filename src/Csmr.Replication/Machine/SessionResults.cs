namespace Csmr.Replication.Machine;

/// <summary>
/// The kept results of a session, by sequence and step. An idempotency key is a session with one request. If its answer is too long for a
/// <see cref="SingleResult"/> it is stored here without a map, because a map would double the cost of such a key.
/// </summary>
internal sealed class SessionResults
{
    private OrderedMap<(long Sequence, int Step), KeptResult>? _many;
    private (long Sequence, int Step) _id;
    private KeptResult? _one;

    /// <summary>The number of results.</summary>
    public int Count => _many?.Count ?? (_one is null ? 0 : 1);

    /// <summary>The memory of long results, in bytes. The number of results limits the others.</summary>
    public long LongBytes { get; private set; }

    /// <summary>About the memory of all results, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>A copy that may be changed, at once.</summary>
    public SessionResults Copy() => new() { _many = _many?.Copy(), _id = _id, _one = _one, LongBytes = LongBytes, Bytes = Bytes };

    /// <summary>Finds the result of a request.</summary>
    public bool TryGet((long Sequence, int Step) id, out KeptResult kept)
    {
        if (_many is not null)
        {
            return _many.TryGet(id, out kept);
        }

        var isHere = _one is not null && _id == id;
        kept = isHere ? _one.GetValueOrDefault() : default;
        return isHere;
    }

    /// <summary>Keeps the result of a request.</summary>
    public void Set((long Sequence, int Step) id, KeptResult kept)
    {
        CountBytes(kept, sign: 1);
        if (_many is null && (_one is null || _id == id))
        {
            if (_one is { } replaced)
            {
                CountBytes(replaced, sign: -1);
            }

            (_id, _one) = (id, kept);
            return;
        }

        if (_many is null)
        {
            _many = new OrderedMap<(long Sequence, int Step), KeptResult>();
            _many.Set(_id, _one.GetValueOrDefault());
            _one = null;
        }

        if (_many.Set(id, kept, out var before))
        {
            CountBytes(before, sign: -1);
        }
    }

    /// <summary>Drops all results below a sequence.</summary>
    public void RemoveBelow(long sequence)
    {
        if (_many is null)
        {
            (_one, LongBytes, Bytes) = _id.Sequence < sequence ? (null, 0, 0) : (_one, LongBytes, Bytes);
            return;
        }

        while (_many.TryFirst(out var first, out var kept) && first.Sequence < sequence)
        {
            CountBytes(kept, sign: -1);
            _many.Remove(first);
        }
    }

    /// <summary>All results, in order.</summary>
    public IEnumerable<KeyValuePair<(long Sequence, int Step), KeptResult>> All() => _many?.All() ?? (_one is null ? [] : [KeyValuePair.Create(_id, _one.Value)]);

    private void CountBytes(in KeptResult kept, int sign)
    {
        var bytes = kept.Bytes;
        Bytes += sign * bytes.All;
        LongBytes += sign * bytes.Long;
    }
}
