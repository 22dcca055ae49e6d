namespace Csmr.Gateway.Invocations;

/// <summary>
/// FS6: bounds the large bodies of all requests that this process is serving. A call holds several copies of its body until it is answered.
/// A request waits for its room before it is read, so the network holds it meanwhile. Thread-safe.
/// </summary>
/// <remarks>
/// One route gets four times what it leaves free, so calls to a group that is down cannot take all room. A body that arrives slowly keeps
/// only the room for the part that has come, if another one needs the rest.
/// </remarks>
internal sealed class BodyRoom(long bytesMax, TimeProvider clock)
{
    /// <summary>A smaller body does not count. The limit of requests at once bounds those.</summary>
    public const int SmallBytes = 4 << 10;

    private const int BodiesInLimit = 32;
    private const int TimesFree = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly HashSet<Claim> _arriving = [];
    private readonly Dictionary<string, long> _byRoute = new(StringComparer.Ordinal);
    private long _bytes;

    public static BodyRoom OfProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / BodiesInLimit, TimeProvider.System);

    /// <summary>Begins to count a body.</summary>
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
    internal sealed class Claim(BodyRoom room, string route, TimeProvider clock) : IDisposable
    {
        private long _grantedAt;

        public string Route => route;

        /// <summary>The room that it has. Only its <see cref="BodyRoom"/> sets it.</summary>
        public long Bytes { get; set; }

        public long ReceivedBytes { get; private set; }

        public bool IsSlow => clock.GetElapsedTime(_grantedAt) >= SlowAfter;

        /// <summary>Waits until the body has room for what has come.</summary>
        /// <param name="expectedBytes">The size of the whole body, or the most that it may have.</param>
        /// <returns>Whether it has got the room in time.</returns>
        public async ValueTask<bool> TakeAsync(long receivedBytes, long expectedBytes, CancellationToken aborted)
        {
            var begunAt = clock.GetTimestamp();
            while (receivedBytes > Bytes || expectedBytes < Bytes)
            {
                _grantedAt = ReceivedBytes == 0 ? clock.GetTimestamp() : _grantedAt;
                if (room.TryResize(this, expectedBytes))
                {
                    break;
                }

                if (clock.GetElapsedTime(begunAt) >= Patience)
                {
                    return false;
                }

                await Task.Delay(Pause, clock, aborted);
            }

            ReceivedBytes = receivedBytes;
            return true;
        }

        public void Dispose() => room.TryResize(this, 0);
    }
}
