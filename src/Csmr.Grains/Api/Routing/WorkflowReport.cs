using Csmr.Administration.Status;

namespace Csmr.Grains.Routing;

/// <summary>The workflows of a group that need a person, at a time of the group. It is sent between silos as JSON.</summary>
public sealed record WorkflowReport(string Group, long AtMs, WorkflowTrouble Trouble)
{
    private const int NamedMax = 5;
    private const long PatienceMs = 30_000;

    /// <summary>Makes a report. All ready work of a type counts as untaken if the oldest has waited too long.</summary>
    public static WorkflowReport Of(string group, WorkflowCounts counts, long nowMs)
    {
        var untaken = WorkflowCounts.Join(counts.Ready.Where(one => nowMs - one.SinceMs >= PatienceMs)).ToArray();
        var failed = counts.Statuses.GetValueOrDefault("failed");
        var stuck = WorkflowCounts.Join([counts.Stuck], NamedMax);
        return new(group, nowMs, new WorkflowTrouble(failed, untaken.Sum(static one => one.Count), [.. untaken.Take(NamedMax)])
        {
            Stuck = stuck is null ? null : stuck with { Oldest = [.. stuck.Oldest.Select(Anonymize)] },
        });

        static OpenWork Anonymize(OpenWork work) => work with { Instance = "", Reason = null };
    }

    /// <summary>Adds up the newest report on each group. Returns null if all workflows are well.</summary>
    public static WorkflowTrouble? Join(IEnumerable<WorkflowReport> reports)
    {
        var groups = reports.GroupBy(static one => one.Group).Select(static same => same.MaxBy(static one => one.AtMs)!.Trouble).ToArray();
        var all = new WorkflowTrouble(
            groups.Sum(static one => one.Failed),
            groups.Sum(static one => one.Untaken),
            [.. WorkflowCounts.Join(groups.SelectMany(static one => one.Work)).Take(NamedMax)])
        {
            Stuck = WorkflowCounts.Join(groups.Select(static one => one.Stuck), NamedMax),
        };
        return all is { Failed: 0, Untaken: 0, Stuck: null } ? null : all;
    }
}
