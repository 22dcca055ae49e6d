using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>
/// Deletes an instance some time after its end, unless it has failed. It stays until its last task has run (WF3), and its descendants have
/// ended (WF10).
/// </summary>
internal static class Expiries
{
    // The number of the expiry of an instance that has waited for something. All drawn numbers are higher.
    private const long LateNumber = 1;

    private static readonly WorkType Expiry = new(WorkKind.Expiry, "", "");

    public static void BeginExpiry(this Instance instance)
    {
        if (!instance.AwaitsRepair)
        {
            var expiry = new WorkRow(Expiry, instance.Row.Execution, []);
            instance.OfferWork(instance.NextNumber(), expiry, instance.NowMs + instance.Settings.KeepMs);
        }
    }

    /// <summary>Lets an instance that has ended expire, if its last task or descendant has just ended.</summary>
    public static void ResumeExpiry(this Instance instance)
    {
        if (instance.HasLevel10 && !instance.IsAlive && !instance.AwaitsRepair && !instance.IsNeeded() && !instance.Work.Any())
        {
            var dueAtMs = instance.EndEvent.AtMs!.Value + instance.Settings.KeepMs;
            instance.SetWork(LateNumber, new WorkRow(Expiry, instance.Row.Execution, []) { DueAtMs = dueAtMs });
        }
    }

    /// <summary>Lists the numbers of the work that is due, the earliest first.</summary>
    public static IEnumerable<long> ListDue(this Instance instance)
    {
        var delayMs = instance.IsAlive ? 0 : instance.Settings.GetExpiryDelayMs(instance.State.Chosen);
        return instance.State.Indexes.ListDue(instance.Key, instance.NowMs - Math.Min(delayMs, 0)).Where(IsDue);

        bool IsDue(long number) => instance.FindWork(number) is { } work
            && work.DueAtMs + (work.Type.Kind == WorkKind.Expiry ? delayMs : 0) <= instance.NowMs;
    }

    public static void Expire(this Instance instance, long number, WorkRow expiry)
    {
        instance.Upgrade();
        if (instance.AwaitsRepair)
        {
            // It has failed at a lower level.
            instance.SetWork(number, null);
        }
        else if (!instance.IsNeeded())
        {
            instance.State.Remove(instance.Key);
        }
        else if (instance.HasLevel10)
        {
            instance.SetWork(number, null);
            instance.AskChildren();
        }
        else
        {
            instance.OfferWork(number, expiry, instance.NowMs + Math.Max(instance.Settings.KeepMs, instance.Settings.LeaseMs));
        }
    }

    private static bool IsNeeded(this Instance instance) => instance.HasOpenChildren() || instance.Work.Any(static one => one.Row.IsTask);
}
