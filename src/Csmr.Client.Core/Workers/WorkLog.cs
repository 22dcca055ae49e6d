using Microsoft.Extensions.Logging;

namespace Csmr.Client;

/// <summary>The messages of workers and leaders. <c>Work</c> is the number of a job, or the time of a run.</summary>
internal static partial class WorkLog
{
    [LoggerMessage(1, LogLevel.Debug, "{Name}: {Work} is done.")]
    public static partial void Done(this ILogger log, string name, string work);

    [LoggerMessage(
        2, LogLevel.Warning, "{Name}: {Kind} {Work}, attempt {Attempt} failed. If there is a next one, it comes in {Seconds} s.")]
    public static partial void AttemptFailed(
        this ILogger log, Exception cause, string name, string kind, string work, long attempt, long seconds);

    [LoggerMessage(3, LogLevel.Error, "{Name}: {Kind} {Work} is given up after attempt {Attempt}. {Reason}")]
    public static partial void GivenUp(this ILogger log, string name, string kind, string work, long attempt, string reason);

    [LoggerMessage(4, LogLevel.Warning, "{Name}: the lease of {Work} is lost. Another worker may do it again.")]
    public static partial void LeaseLost(this ILogger log, Exception? cause, string name, string work);

    [LoggerMessage(5, LogLevel.Warning, "{Name}: the lease of {Work} was not renewed. The worker tries again. {Reason}")]
    public static partial void NotRenewed(this ILogger log, string name, string work, string reason);

    [LoggerMessage(6, LogLevel.Information, "{Name}: {Work} is given back.")]
    public static partial void GivenBack(this ILogger log, string name, string work);

    [LoggerMessage(7, LogLevel.Error, "{Name}: the call that ends {Work} failed. The work may come again after its lease. {Reason}")]
    public static partial void NotSettled(this ILogger log, Exception? cause, string name, string work, string reason);

    [LoggerMessage(8, LogLevel.Error, "{Name}: the handler failed after it had completed {Work}. There is no further attempt.")]
    public static partial void FailedAfterCompletion(this ILogger log, Exception cause, string name, string work);

    [LoggerMessage(EventId = 9, Message = "{Name}: a call failed, and is retried in {Seconds} s. {Reason}")]
    public static partial void CallFailed(this ILogger log, LogLevel level, Exception? cause, string name, double seconds, string reason);

    [LoggerMessage(10, LogLevel.Information, "{Name}: calls succeed again.")]
    public static partial void Recovered(this ILogger log, string name);

    [LoggerMessage(11, LogLevel.Information, "{Name}: this process leads, with the token {Token}.")]
    public static partial void Leads(this ILogger log, string name, long token);

    [LoggerMessage(12, LogLevel.Warning, "{Name}: the lock with the token {Token} is lost. Another process may lead.")]
    public static partial void LockLost(this ILogger log, string name, long token);

    [LoggerMessage(13, LogLevel.Error, "{Name}: the leader failed and has released its lock. It asks for the lock again in {Seconds} s.")]
    public static partial void LeaderFailed(this ILogger log, Exception cause, string name, double seconds);
}
