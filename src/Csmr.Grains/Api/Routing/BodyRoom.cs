namespace Csmr.Grains.Routing;

/// <summary>
/// FS6: bounds the large bodies of all requests that this process is serving. A call holds several copies of its body until it is answered.
/// A REST request waits for its room before it is read, so the network holds it meanwhile. Other calls have arrived whole, and are refused
/// at once. Thread-safe.
/// </summary>
/// <remarks>
/// One route gets four times what it leaves free, so calls to a group that is down cannot take all room. A body that arrives slowly keeps
/// only the room for the part that has come, if another one needs the rest.
/// </remarks>
/// <param name="bytesMax">The size of all bodies.</param>
/// <param name="clock">The time.</param>
public sealed class BodyRoom(long bytesMax, TimeProvider clock)
{
    /// <summary>A smaller body does not count. The limit of requests at once bounds those.</summary>
    public const int SmallBytes = 4 << 10;

    /// <summary>Why a call is refused.</summary>
    public const string Refusal = "The bodies of running calls fill their share of the memory. This try was not executed. "
        + "Send fewer large calls at once, or give the server more memory.";

    private const int TimesFree = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly HashSet<Claim> _arriving = [];
    private readonly Dictionary<string, long> _byRoute = new(StringComparer.Ordinal);
    private long _bytes;

    /// <summary>The room of REST requests.</summary>
    public static BodyRoom OfRequests { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32, TimeProvider.System);

    /// <summary>The room of the arguments of calls from all interfaces. It is larger, so a request that has waited for its room fits.</summary>
    internal static BodyRoom OfCalls { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16, TimeProvider.System);

    /// <summary>Begins to count a body.</summary>
    /// <param name="route">The route or operation.</param>
    /// <returns>Its claim, which has no room yet.</returns>
    public Claim Begin(string route) => new(this, route, clock);

    private bool TryResize(Claim claim, long bytes)
    {
        lock (_lock)
        {
            if (bytes > claim.Bytes && !Fits(claim, bytes))
            {
                foreach (var slow in _arriving.Where(one => one != claim && one.IsSlow).ToList())
                {
                    Resize(slow, slow.ReceivedBytes);
                }

                if (!Fits(claim, bytes))
                {
                    return false;
                }
            }

            Resize(claim, bytes);
            return true;
        }
    }

    // One body fits in any case.
    private bool Fits(Claim claim, long bytes)
    {
        var free = bytesMax - (_bytes - claim.Bytes) - bytes;
        var others = _byRoute.GetValueOrDefault(claim.Route) - claim.Bytes;
        return _bytes == claim.Bytes || (free >= 0 && others <= TimesFree * free);
    }

    private void Resize(Claim claim, long bytes)
    {
        var ofRoute = _byRoute.GetValueOrDefault(claim.Route) + bytes - claim.Bytes;
        _byRoute[claim.Route] = ofRoute;
        if (ofRoute == 0)
        {
            _byRoute.Remove(claim.Route);
        }

        _bytes += bytes - claim.Bytes;
        claim.Bytes = bytes;
        _ = bytes > claim.ReceivedBytes ? _arriving.Add(claim) : _arriving.Remove(claim);
    }

    /// <summary>The room of one body, until it is disposed.</summary>
    public sealed class Claim : IDisposable
    {
        private readonly BodyRoom _room;
        private readonly TimeProvider _clock;
        private long _grantedAt;

        internal Claim(BodyRoom room, string route, TimeProvider clock)
        {
            _room = room;
            _clock = clock;
            Route = route;
        }

        internal string Route { get; }

        /// <summary>The room that it has. Only its <see cref="BodyRoom"/> sets it.</summary>
        internal long Bytes { get; set; }

        internal long ReceivedBytes { get; private set; }

        internal bool IsSlow => _clock.GetElapsedTime(_grantedAt) >= SlowAfter;

        /// <summary>Waits until the body has room for what has come.</summary>
        /// <param name="receivedBytes">What has come.</param>
        /// <param name="expectedBytes">The size of the whole body, or the most that it may have.</param>
        /// <param name="aborted">Ends the wait.</param>
        /// <returns>Whether it has got the room in time.</returns>
        public async ValueTask<bool> TakeAsync(long receivedBytes, long expectedBytes, CancellationToken aborted)
        {
            var begunAt = _clock.GetTimestamp();
            while (receivedBytes > Bytes || expectedBytes < Bytes)
            {
                _grantedAt = ReceivedBytes == 0 ? _clock.GetTimestamp() : _grantedAt;
                if (_room.TryResize(this, expectedBytes))
                {
                    break;
                }

                if (_clock.GetElapsedTime(begunAt) >= Patience)
                {
                    return false;
                }

                await Task.Delay(Pause, _clock, aborted);
            }

            ReceivedBytes = receivedBytes;
            return true;
        }

        /// <inheritdoc/>
        public void Dispose() => _room.TryResize(this, 0);

        /// <summary>Takes the room for a body that has arrived, if there is some now.</summary>
        internal bool TryTake(long bytes)
        {
            ReceivedBytes = bytes;
            return _room.TryResize(this, bytes);
        }
    }
}
