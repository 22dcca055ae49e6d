using System.Collections.Concurrent;

namespace Csmr.Client;

/// <summary>
/// The idempotency keys that a client gives to calls without an identity. One call at a time has a key. The next call uses the key with the next number, so a
/// group keeps one answer for each key, however many calls there are. Thread-safe.
/// </summary>
/// <param name="cluster">Until it has the description, each call gets a new key.</param>
internal sealed class OwnKeys(KnownCluster cluster)
{
    private readonly ConcurrentStack<(string Key, long Sequence)> _free = new();
    private volatile bool _isStamping = true;

    /// <summary>Gives a call an identity that no other call has.</summary>
    public ClientCall Name(ClientCall call)
    {
        if (!cluster.IsDescribed)
        {
            return call with { Key = NewKey(), Sequence = 0 };
        }

        var (key, last) = _free.TryPop(out var free) ? free : (NewKey(), 0);
        return call with { Key = key, Sequence = last + 1 };
    }

    /// <summary>
    /// Gives a call its expiry. Without one, a frozen gateway could wake up and execute an attempt after the group has dropped the answer.
    /// Many calls with keys of their own get none, because a group has no room to keep all their answers for an hour.
    /// </summary>
    public ClientCall Stamp(ClientCall call, long groupTimeMs)
    {
        var isStamped = _isStamping && call.Key is not null && (call.Sequence > 0 || !cluster.IsDescribed);
        var expiresAtMs = isStamped ? groupTimeMs + NumberedKeys.LifeMs : 0;
        return expiresAtMs == call.ExpiresAtMs ? call : call with { ExpiresAtMs = expiresAtMs };
    }

    /// <summary>The clocks of the cluster and of this machine differ so much that no expiry fits all of them.</summary>
    public void StopStamping() => _isStamping = false;

    /// <summary>The outcome of a call is known, so its answer need not be kept.</summary>
    public void Free(ClientCall call)
    {
        if (call is { Key: { } key, Sequence: > 0 })
        {
            _free.Push((key, call.Sequence));
        }
    }

    private static string NewKey() => Guid.NewGuid().ToString("N");
}
