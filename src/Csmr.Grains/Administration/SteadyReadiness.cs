namespace Csmr.Grains.Administration;

/// <summary>
/// Keeps a server ready through a short lapse, such as one slow check or a change of leader. Otherwise a load balancer would take a healthy server out, and
/// <c>helm --wait</c> would give up on it.
/// </summary>
internal sealed class SteadyReadiness(TimeProvider clock)
{
    /// <summary>If all checks fail for so long, it is no lapse.</summary>
    public static readonly TimeSpan LapseMax = TimeSpan.FromSeconds(2);

    private bool _isReady;
    private long? _failingSince;

    /// <summary>Notes a check.</summary>
    /// <param name="hasPassed">Its result.</param>
    /// <param name="mayBeLapse">Whether a failure is of a kind that ends by itself.</param>
    /// <returns>Whether the server counts as ready.</returns>
    public bool Note(bool hasPassed, bool mayBeLapse)
    {
        _failingSince = hasPassed ? null : _failingSince ?? clock.GetTimestamp();
        return _isReady = _failingSince is not { } since || (_isReady && mayBeLapse && clock.GetElapsedTime(since) < LapseMax);
    }
}
