using Csmr.Grains.Routing;

namespace Csmr.Gateway.Console;

/// <summary>
/// The cluster's status for all open consoles. The replicas are asked once a second at most, and for at most a twentieth of the time, however many people look.
/// </summary>
/// <param name="view">Asks the replicas.</param>
/// <param name="clock">The time.</param>
internal sealed class SharedStatus(IClusterView view, TimeProvider clock)
{
    private const int RestFactor = 20;

    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<(ClusterDiagnosis Diagnosis, string Silo)>? _last;
    private long _askedAt;
    private bool _wasReady;
    private TimeSpan _validFor = AgeMin;

    /// <summary>The time since the replicas were asked.</summary>
    public TimeSpan Age => clock.GetElapsedTime(_askedAt);

    /// <summary>Gets the newest status. If a group has lost or found its leader, the replicas are asked again after a second.</summary>
    /// <returns>The diagnosis, and the silo that made it.</returns>
    public Task<(ClusterDiagnosis Diagnosis, string Silo)> GetAsync()
    {
        lock (_lock)
        {
            if (_last is null || (_last.IsCompleted && Age > (view.IsReady == _wasReady ? _validFor : AgeMin)))
            {
                (_wasReady, _askedAt) = (view.IsReady, clock.GetTimestamp());
                _last = AskAsync();
            }

            return _last;
        }
    }

    private async Task<(ClusterDiagnosis Diagnosis, string Silo)> AskAsync()
    {
        var begun = clock.GetTimestamp();
        var status = await view.GetStatusAsync(CancellationToken.None);
        var diagnosis = ClusterDiagnosis.Of(status);

        // If a node is down, most of the time is spent on waiting for it.
        var isWaiting = diagnosis.Code is "no-leader" or "lost"
            || diagnosis.Groups.Any(static group => group.Replicas.Any(static replica => replica.State == ReplicaState.Down));
        var cost = isWaiting ? TimeSpan.Zero : clock.GetElapsedTime(begun) * RestFactor;
        _validFor = cost > AgeMin ? cost : AgeMin;
        return (diagnosis, status.Silo);
    }
}
