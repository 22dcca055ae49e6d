using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>Gives work to takers, and takes it back (WF1, WF3).</summary>
/// <remarks>
/// A lease has two parts. The last one begins when the group has seen the first one end. So if the group has had no leader, the holder
/// still has the last part for its renewal.
/// </remarks>
internal static class Leases
{
    // An answer is kept for retries at each replica. So a taker reads a longer history by itself, from one replica.
    private const int PastBytesMax = 8 << 10;

    private const int DueAtOnceMax = 1000;
    private const long FirstPauseMs = 250;
    private const int PauseDoublingsMax = 5;

    /// <summary>Takes work that is ready.</summary>
    /// <returns>Its description as JSON; null if it is not ready.</returns>
    public static byte[]? Take(this Instance instance, long number)
    {
        if (instance.FindWork(number) is not { IsReady: true } work)
        {
            return null;
        }

        if (instance.HasLevel10)
        {
            work = instance.NoteTake(work);
            if (instance.GiveUp(number, work))
            {
                return null;
            }
        }

        var row = instance.Row;
        work = instance.BeginLease(work) with { Token = instance.NextNumber(), Takes = work.Takes + 1 };
        var json = work.Type.AddTo(new JsonBuilder().BeginObject())
            .Add("instance", instance.Key)
            .Add("number", number)
            .Add("token", work.Token)
            .Add("leaseMs", instance.Settings.LeaseMs)
            .Add("execution", work.Execution)
            .Add("workflow", row.Name)
            .Add("workflowVersion", row.Version);
        if (work.Type.Kind == WorkKind.Turn)
        {
            work = work with { TakenAtMs = instance.NowMs, LastEvent = instance.DescribeTurn(row, json) };
        }
        else
        {
            json.Add("task", work.Event).Add("activityMsMax", instance.Settings.FindActivityMsMax(instance.Level));
        }

        instance.SetWork(number, work);
        return json.EndObject().ToUtf8();
    }

    /// <summary>Extends a lease, also one that has ended, unless the work was taken again.</summary>
    public static bool Renew(this Instance instance, long number, long token)
    {
        var work = instance.FindWork(number);
        var mayRenew = token > 0 && work?.Token == token;
        if (mayRenew)
        {
            instance.SetWork(number, instance.NoteRenewal(instance.BeginLease(work!)));
        }

        return mayRenew;
    }

    /// <summary>Gives work back. If that happens again and again, the work pauses first.</summary>
    /// <param name="reason">Why the take has no result; null if the work has not reached a worker.</param>
    /// <param name="isLost">Whether its worker has gone.</param>
    public static bool Release(this Instance instance, long number, long token, string? reason, bool isLost)
    {
        if (token <= 0 || instance.FindWork(number) is not { } work || work.Token != token)
        {
            return false;
        }

        work = reason is null ? work : FailingWork.Count(work, reason, isLost);
        if (!instance.GiveUp(number, work))
        {
            var isShort = reason is null || work.Type.Kind == WorkKind.Operation;
            var pauseMs = isShort ? GetShortPauseMs(work) : FailingWork.GetPauseMs(work, isLost);
            instance.Return(number, work with { Token = 0 }, instance.NowMs + pauseMs);
        }

        return true;
    }

    /// <summary>Does what is due, in the order of its times.</summary>
    public static bool Wake(this Instance instance)
    {
        var due = instance.ListDue().Take(DueAtOnceMax).ToList();
        foreach (var number in due)
        {
            switch (instance.FindWork(number))
            {
                case { Type.Kind: WorkKind.Expiry } expiry:
                    instance.Expire(number, expiry);
                    break;
                case { Type.Kind: WorkKind.Timer } timer:
                    instance.SetWork(number, null);
                    instance.Receive(instance.Stamp(WorkflowEvent.Read(timer.Event) with { Type = EventTypes.TimerFired }));
                    break;
                case { IsLeaseFresh: true } held:
                    instance.OfferWork(number, held, instance.NowMs + instance.Settings.LastPartOfLeaseMs);
                    break;
                case { } work:
                    instance.Return(number, work, atMs: 0);
                    break;
            }
        }

        return due.Count > 0;
    }

    private static WorkRow BeginLease(this Instance instance, WorkRow work) =>
        work with { DueAtMs = instance.NowMs + instance.Settings.LeaseMs - instance.Settings.LastPartOfLeaseMs, IsLeaseFresh = true };

    private static long GetShortPauseMs(WorkRow work) =>
        work.Takes < 2 ? 0 : FirstPauseMs << (int)Math.Min(work.Takes - 2, PauseDoublingsMax);

    private static void Return(this Instance instance, long number, WorkRow work, long atMs)
    {
        if (work.Type.Kind == WorkKind.Turn && instance.Row.Status == WorkflowStatus.Suspended)
        {
            instance.SetWork(number, null);
        }
        else
        {
            instance.OfferWork(number, work, atMs);
        }
    }

    /// <summary>Adds the events to the description of a turn.</summary>
    /// <returns>The number of the last event of the inbox that the turn gets.</returns>
    private static long DescribeTurn(this Instance instance, InstanceRow row, JsonBuilder json)
    {
        json.Add("atMs", instance.NowMs).Add("span", row.Span).Add("pastCount", row.HistoryCount);
        if (row.Bytes <= PastBytesMax)
        {
            json.Add("past", JsonMembers.ToList(instance.History.Select(static one => one.Row.Json)));
        }

        var (start, last) = (json.Member("events").BeginList().Length, 0L);
        var bytesMax = instance.Settings.GetTurnEventBytes(instance.Level);
        foreach (var (number, waiting) in instance.Inbox.TakeWhile(_ => json.Length - start < bytesMax))
        {
            json.Raw(waiting.Json);
            last = number;
        }

        json.EndList();
        return last;
    }
}
