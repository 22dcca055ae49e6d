using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Troubles;

/// <summary>Checks that trouble stays with the groups that have it (M8, M10, M13).</summary>
internal sealed class ProgressJudge(TroubledGroups groups, IReadOnlyList<TroubledCall> calls, Probes probes)
{
    /// <summary>A try may wait behind a call that becomes overdue, which itself waits for another one.</summary>
    public const int TryTicksMax = 3 * TroubledGroups.LimitTicks;

    /// <summary>A call is executed within this time, with its retries.</summary>
    public const int CallTicksMax = 6 * TroubledGroups.LimitTicks;

    private readonly long _troubleAtMs = groups.TimeMs;

    /// <summary>Checks a call that is not over.</summary>
    public void Check(TroubledCall call)
    {
        if (!groups.AreWell(call.Request.Groups))
        {
            return;
        }

        if (!call.IsRefused && groups.Now - call.TriedAt > TryTicksMax)
        {
            throw new ViolationException("M10", $"{call.Request.History.Name} has no answer, although its groups are well");
        }

        if (groups.Now - call.BegunAt <= CallTicksMax)
        {
            return;
        }

        if (!call.Request.Groups.Any(group => ListHolders(group).Any(holder => IsInDoubt(holder) && Conflicts(call, Find(holder), group))))
        {
            throw new ViolationException("M10", $"{call.Request.History.Name} is not done, although its groups and keys are well");
        }

        probes.Hit(Probe.MetStuckKey);
        call.Abandon();
    }

    /// <summary>Checks the calls that have held keys of a running group for a long time.</summary>
    public void CheckHolders(int group)
    {
        var self = groups.All[group].Id;
        var old = ListHolders(group).Where(holder => groups.TimeMs - holder.SinceMs > TryTicksMax * TroubledGroups.TickMs).ToArray();
        foreach (var holder in old)
        {
            if (!IsInDoubt(holder))
            {
                throw new ViolationException("M10", $"{Find(holder).Request.History.Name} holds keys of {self}, and is no write in doubt");
            }

            // With a third group, that one may owe a message because it waits too.
            if (holder.WaitsFor is not { Group: var named } || named == self || !holder.Destinations.Contains(named))
            {
                throw new ViolationException("M13", $"{Find(holder).Request.History.Name} waits at {self} for {holder.WaitsFor}");
            }
        }

        var unheard = groups.All[group].Machine.Pending.Where(static one => one is { IsFinal: false, Destinations.Count: 2 });
        foreach (var alike in unheard.GroupBy(static one => one.WaitsFor?.Group, static one => one.SinceMs))
        {
            // The first of them may have reached the other group before the trouble.
            var late = alike.Where(sinceMs => sinceMs > _troubleAtMs).ToArray();
            if (late.Length > 0 && late.Max() - late.Min() > 2 * TroubledGroups.LimitTicks * TroubledGroups.TickMs)
            {
                throw new ViolationException("M8", $"{self} goes on proposing calls that need {alike.Key}");
            }
        }
    }

    private IEnumerable<PendingComposite> ListHolders(int group) => groups.All[group].Machine.Pending.Where(static one => !one.IsGivenUp);

    private TroubledCall Find(PendingComposite pending) => calls.First(call => call.Request.Id.Session == pending.Id.Session);

    private bool IsInDoubt(PendingComposite pending) => Find(pending) is { Writes: true } call && !groups.AreWell(call.Request.Groups);

    private bool Conflicts(TroubledCall one, TroubledCall other, int group) =>
        GetFootprint(one.Request, group).ConflictsWith(GetFootprint(other.Request, group));

    private Footprint GetFootprint(ListRequest request, int group)
    {
        var machine = groups.All[group].Machine;
        if (!request.IsComposite)
        {
            return machine.GetFootprint(request.Body);
        }

        var call = MulticastCall.Read(request.Body);
        return machine.Executor.GetFootprint(ListLanguage.Instance.Start(call.Program), call.IndexOf(groups.All[group].Id));
    }
}
