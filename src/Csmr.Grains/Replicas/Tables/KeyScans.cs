using System.Collections.Concurrent;
using Csmr.Replication.Keys;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>The balancer's scans of keys at one server. A scan may take minutes, so it outlives the call that began it.</summary>
internal sealed class KeyScans(TimeProvider clock)
{
    public const string Holder = "a scan of the balancer";

    // The balancer's other steps wait meanwhile.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<GroupId, Scan> _scans = new();

    /// <summary>Returns null if the scan goes on, or if keys have moved since it began.</summary>
    public async Task<(long Bytes, KeyShare? Half)?> HalveBytesAsync(GroupId group, KeySurvey survey, ViewLeases views)
    {
        var scan = _scans.GetOrAdd(group, static (_, of) => Begin(of.Survey, of.Views.Lease(Holder)), (Survey: survey, Views: views));
        await ((Task)scan.Result).WaitAsync(Patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!scan.Result.IsCompleted)
        {
            return null;
        }

        _scans.TryRemove(KeyValuePair.Create(group, scan));
        return scan.Ranges == survey.Ranges ? await scan.Result.ConfigureAwait(false) : null;
    }

    private static Scan Begin(KeySurvey survey, ViewLease lease) => new(survey.Ranges, LongWork.RunAsync(() =>
    {
        using var reading = lease;
        return survey.HalveBytes();
    }));

    private sealed record Scan(string Ranges, Task<(long Bytes, KeyShare? Half)> Result);
}
