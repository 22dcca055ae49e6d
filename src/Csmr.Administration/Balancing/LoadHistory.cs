namespace Csmr.Administration.Balancing;

/// <summary>Computes the loads of the groups from the counters of their leaders, and for how long a group has been hot.</summary>
public sealed class LoadHistory
{
    private const int BytesPerCall = 1024;

    // A group is hot if it alone has so many times the load that a node should have.
    private const double HotFactor = 1.3;

    private static readonly TimeSpan Smoothing = TimeSpan.FromMinutes(2);

    // Two counts that are closer give a noisy load.
    private static readonly TimeSpan SpanMin = TimeSpan.FromSeconds(1);

    private readonly Dictionary<GroupId, Entry> _groups = [];

    /// <summary>Notes the totals of a group's leader. Each KiB of arguments counts as one more call.</summary>
    public void Note(GroupId group, string leader, long calls, long bytes, TimeSpan now)
    {
        var total = calls + ((double)bytes / BytesPerCall);
        if (!_groups.TryGetValue(group, out var entry))
        {
            _groups[group] = new Entry { Last = (leader, total, now) };
        }
        else if (entry.Last.Leader != leader || total < entry.Last.Total)
        {
            entry.Last = (leader, total, now);
        }
        else if (now - entry.Last.At is var span && span >= SpanMin)
        {
            entry.Measured = entry.Measured + span < Smoothing ? entry.Measured + span : Smoothing;
            var load = (total - entry.Last.Total) / span.TotalSeconds;
            entry.Load = (entry.Load ?? 0) + (Math.Min(1, span / entry.Measured) * (load - (entry.Load ?? 0)));
            entry.Last = (leader, total, now);
        }
    }

    /// <summary>Measures a group anew, because keys have come or gone.</summary>
    public void Forget(GroupId group) => _groups.Remove(group);

    /// <summary>Returns the view with the loads and the hot times.</summary>
    public BalanceView AddTo(BalanceView view, TimeSpan now)
    {
        view = view with { Groups = [.. view.Groups.Select(group => group with { Load = _groups.GetValueOrDefault(group.Id)?.Load })] };
        var hotLoad = view.Settings.HotCalls > 0 ? Math.Max(view.Settings.HotCalls, HotFactor * view.MeanLoad) : double.PositiveInfinity;
        foreach (var entry in _groups.Values)
        {
            entry.HotSince = entry.Load >= hotLoad ? entry.HotSince ?? now : null;
        }

        var groups = view.Groups.Select(group => group with { HotFor = now - _groups.GetValueOrDefault(group.Id)?.HotSince });
        return view with { Groups = [.. groups] };
    }

    private sealed class Entry
    {
        public (string Leader, double Total, TimeSpan At) Last { get; set; }

        public TimeSpan Measured { get; set; }

        public double? Load { get; set; }

        public TimeSpan? HotSince { get; set; }
    }
}
