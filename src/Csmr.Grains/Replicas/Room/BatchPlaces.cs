using Csmr.Grains.Groups;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS4: limits the batches of commands that the leaders of this server have proposed, and not executed yet. Nothing can refuse those any
/// more, and each may add a mebibyte and one call. A service leaves the others at least as many places as it has. Thread-safe.
/// </summary>
internal sealed class BatchPlaces(ServerMemory memory, TimeProvider clock)
{
    private const long LimitBytesPerPlace = 16L << 20;
    private const int PlacesMin = 8;

    // It is shorter than a gateway's patience, so the gateway learns for certain that the batch was not proposed.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _taken = new(StringComparer.Ordinal);
    private long _free = Math.Max(PlacesMin, memory.LimitBytes / LimitBytesPerPlace);

    /// <summary>Proposes a batch when it has a place; <see cref="GroupReply.Overloaded"/> if it gets none in time.</summary>
    /// <param name="mustWait">Tells whether the replica can take no entries at the moment.</param>
    public async Task<GroupReply> ProposeAsync(string service, byte[] batch, Func<bool> mustWait, Func<byte[], Task<GroupReply>> propose)
    {
        var hasPlace = !mustWait() && TryTake(service);
        if (!hasPlace && !await WaitAsync(service, mustWait))
        {
            return GroupReply.Overloaded;
        }

        try
        {
            return await propose(batch);
        }
        finally
        {
            lock (_lock)
            {
                _taken[service]--;
                _free++;
            }
        }
    }

    private async Task<bool> WaitAsync(string service, Func<bool> mustWait)
    {
        var hasPlace = false;
        await clock.PollWhileAsync(() => !(hasPlace = !mustWait() && TryTake(service)), WaitMax);
        return hasPlace;
    }

    private bool TryTake(string service)
    {
        lock (_lock)
        {
            var taken = _taken.GetValueOrDefault(service);
            if (taken >= _free)
            {
                return false;
            }

            _taken[service] = taken + 1;
            _free--;
            return true;
        }
    }
}
