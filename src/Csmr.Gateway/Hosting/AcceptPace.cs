namespace Csmr.Gateway.Hosting;

/// <summary>
/// Decides whether the web server gets a new connection. Callers open more connections when answers are late. If the server took them
/// all, their requests would fill the thread pool, and calls and the messages of the groups would wait for seconds. Not thread-safe.
/// </summary>
internal sealed class AcceptPace(TimeProvider clock)
{
    // After so many connections, the waiting work of the pool gets a turn.
    private const int AdmittedAtOnce = 16;
    private const int RefusedAtOnce = 256;

    // A burst of connections is no overload. They must keep waiting for this long, and the pool must be slow.
    private static readonly TimeSpan BehindFor = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SlowTurn = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SlowLasts = TimeSpan.FromMilliseconds(500);

    // Refusals empty the queue of connections. For this time after one, a slow pool is reason enough.
    private static readonly TimeSpan OverloadLasts = TimeSpan.FromSeconds(5);

    private int _admitted;
    private int _refused;
    private long? _behindSince;
    private long? _slowAt;
    private long? _refusedAt;

    /// <summary>Whether the next connection may have to be refused.</summary>
    public bool IsStrained => IsOverloaded || (_behindSince is not null && !IsWithin(_behindSince, BehindFor));

    private bool IsOverloaded => IsWithin(_refusedAt, OverloadLasts);

    /// <summary>Admits a connection, or has it refused.</summary>
    /// <param name="hasWaited">Whether it was there before the server asked for one.</param>
    /// <param name="tryRefuse">Refuses its call, and says whether it could.</param>
    public async ValueTask<bool> AdmitAsync(bool hasWaited, Func<bool> tryRefuse)
    {
        _behindSince = hasWaited ? _behindSince ?? clock.GetTimestamp() : null;
        if (_admitted == AdmittedAtOnce || _refused == RefusedAtOnce || (IsOverloaded && !hasWaited))
        {
            await GiveTurnAsync();
        }

        if (IsStrained && IsWithin(_slowAt, SlowLasts) && tryRefuse())
        {
            _refusedAt = clock.GetTimestamp();
            _refused++;
            return false;
        }

        _admitted++;
        return true;
    }

    private async ValueTask GiveTurnAsync()
    {
        (_admitted, _refused) = (0, 0);
        var begunAt = clock.GetTimestamp();
        await Task.Yield();
        if (clock.GetElapsedTime(begunAt) >= SlowTurn)
        {
            _slowAt = clock.GetTimestamp();
        }
    }

    private bool IsWithin(long? timestamp, TimeSpan time) => timestamp is { } at && clock.GetElapsedTime(at) < time;
}
