namespace Csmr.Grains.Groups;

/// <content>The relations between the collections.</content>
internal sealed partial class RequestQueue
{
    /// <summary>
    /// Throws if the collections do not agree. Only tests call it, at any moment. It does not look into a sent batch, because its sender
    /// changes that without the lock.
    /// </summary>
    public void CheckIndexes()
    {
        lock (_lock)
        {
            var open = _open.ToHashSet();
            Invariant.Require(open.Count == _open.Count, "a request is open once");
            Invariant.Require(_open.Count <= _openMax, "ended requests are forgotten in time");
            Invariant.Require(_waiting.All(request => request.IsEnded || open.Contains(request)), "a sweep finds each waiting request");
            Invariant.Require(_waitingBytes == _waiting.Sum(static request => (long)request.Bytes), "the waiting bytes are counted");

            SentBatch[] batches = [.. _sent, .. _free];
            Invariant.Require(batches.Distinct().Count() == batches.Length, "a batch is sent or free, and only once");
            Invariant.Require(batches.Length <= _max.Flights, "there are no more batches than may be sent at once");
            Invariant.Require(_free.All(static batch => batch.Requests.Count == 0), "a free batch is empty");
            Invariant.Require(!_isStarting || _sent.Count > 0, "a batch that starts counts as sent");

            lock (_awaitedNext)
            {
                var awaited = _awaitedNext.Select(static one => one.Request);
                Invariant.Require(awaited.All(request => request.IsEnded || open.Contains(request)), "a sweep finds each awaited request");
            }
        }
    }
}
