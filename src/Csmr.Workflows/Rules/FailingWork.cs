using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>WF8: counts the takes that end without a result. Past a count, the activity or the instance fails with the last reason.</summary>
internal static class FailingWork
{
    /// <summary>The error type of that failure.</summary>
    public const string Code = "workflow.no-result";

    /// <summary>Each lost take may have killed a worker.</summary>
    public const int LostMax = 10;

    /// <summary>A rejected take does no harm, and a better build needs time. With the pauses, this is about 15 hours.</summary>
    public const int RejectedMax = 1200;

    public const int ReasonBytesMax = 2400;

    // Each rollout of workers loses one take.
    private const int StuckFrom = 2;

    // Work that has stayed with one worker for this long is slow, but not stuck.
    private const long RecoveredAfterMs = 600_000;

    private const long FirstPauseOfLostMs = 1000;
    private const long FirstPauseOfRejectedMs = 250;
    private const long PauseMsMax = 60_000;
    private const int PauseDoublingsMax = 8;
    private const ulong Mixer = 0x9E3779B97F4A7C15;

    public static WorkRow Count(WorkRow work, string reason, bool isLost)
    {
        var failed = work.Failed ?? new FailedTakes(work.OfferedAtMs);
        failed = isLost ? failed with { Lost = failed.Lost + 1 } : failed with { Rejected = failed.Rejected + 1 };
        return work with { Failed = failed with { Reason = reason, IsStuck = failed.Count >= StuckFrom } };
    }

    /// <summary>Prepares a take. The holder of an earlier one may renew it until then, so only this counts it as lost.</summary>
    public static WorkRow NoteTake(this Instance instance, WorkRow work)
    {
        if (work.Token > 0)
        {
            work = Count(work, "Its lease has ended. The gateway or the program that had it has stopped, or was cut off.", isLost: true);
        }

        return work with { TakenAtMs = instance.NowMs, Failed = work.Failed ?? new FailedTakes(work.OfferedAtMs) };
    }

    public static WorkRow NoteRenewal(this Instance instance, WorkRow work) =>
        work.Failed is { IsStuck: true } failed && instance.NowMs - work.TakenAtMs >= RecoveredAfterMs
            ? work with { Failed = failed with { IsStuck = false } }
            : work;

    /// <summary>
    /// The pause doubles, and a random part of up to a half is left out. So work that has died beside a deadly activity does not return
    /// together with it.
    /// </summary>
    public static long GetPauseMs(WorkRow work, bool isLost)
    {
        var count = isLost ? work.Failed!.Lost : work.Failed!.Rejected;
        if (count < 2)
        {
            return 0;
        }

        var firstMs = isLost ? FirstPauseOfLostMs : FirstPauseOfRejectedMs;
        var pauseMs = Math.Min(firstMs << (int)Math.Min(count - 2, PauseDoublingsMax), PauseMsMax);
        var drawn = (long)(unchecked((ulong)work.Token * Mixer) >> 40);
        return pauseMs - (drawn % (pauseMs / 2));
    }

    /// <summary>Lets work fail if it is past a count. An operation waits for its groups however long that takes.</summary>
    /// <returns>Whether the work has ended.</returns>
    public static bool GiveUp(this Instance instance, long number, WorkRow work)
    {
        if (work.Type.Kind == WorkKind.Operation || work.Failed is not ({ Lost: >= LostMax } or { Rejected: >= RejectedMax }))
        {
            return false;
        }

        var message = $"Workers have taken it {work.Failed.Count} times without a result. The last reason: {work.Failed.Reason}";
        var failure = WorkflowEvent.Fail(Code, message, isFinal: false);
        if (work.Type.Kind == WorkKind.Activity)
        {
            instance.FailTask(number, work, failure);
            return true;
        }

        if (instance.IsOnTrial())
        {
            instance.EndTrial(asked: []);
        }

        // Each history begins with its start. The other events wait for a rewind.
        instance.Upgrade();
        instance.AppendTurn(instance.NowMs, lastEvent: instance.Row.HistoryCount == 0 ? instance.Inbox.First().Number : 0);
        instance.End(new WorkflowEvent(EventTypes.Ended) { Status = WorkflowStatus.Failed, Failure = failure });
        return true;
    }
}
