using System.Diagnostics;
using Csmr.Calls;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>
/// One command or read on its way to a group. It waits, is sent in a batch, waits again if the batch fails, and ends once. It is marked as sent before the sending, so its end
/// says for certain whether the group may have executed it.
/// </summary>
/// <param name="command">The command; of a read only the invocation counts.</param>
/// <param name="retention">For how long after it is first sent it may be executed.</param>
/// <param name="deadline">When its caller wants an answer.</param>
/// <param name="abandoned">Cancelled when the caller does not wait any more.</param>
internal sealed class PendingRequest(in Command command, TimeSpan retention, Deadline deadline, CancellationToken abandoned)
    : TaskCompletionSource<GroupResult>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    // A command's other fields take at most this much in a batch.
    private const int HeaderBytes = 64;

    private const int Waiting = 0;
    private const int Sent = 1;
    private const int WaitingAgain = 2;
    private const int Ended = 3;

    private Command _command = command;
    private bool _isStamped = retention == TimeSpan.Zero;
    private bool _isStampedAgain;
    private int _phase;
    private bool _mayHaveRun;
    private bool _hasLostTry;

    /// <summary>The command.</summary>
    public ref readonly Command Command => ref _command;

    /// <summary>For a request of an atomic call: takes tentative answers, with the position of this request's group.</summary>
    public (TentativeReplies Replies, int Group)? Tentative { get; init; }

    /// <summary>How it found its queue.</summary>
    public QueueLimit.Arrival Arrival { get; set; }

    /// <summary>What its group was known to lack when it was admitted.</summary>
    public Lacks KnownLacks { get; set; }

    /// <summary>Where it is in its trace.</summary>
    public ActivityContext Trace { get; } = CallTrace.Here;

    /// <summary>The most that it takes in a batch.</summary>
    public int Bytes => _command.Invocation.Length + HeaderBytes;

    /// <summary>Whether it has ended.</summary>
    public bool IsEnded => Volatile.Read(ref _phase) == Ended;

    /// <summary>Whether a try without an answer may have been executed.</summary>
    public bool MayHaveRun => _mayHaveRun;

    /// <summary>Whether the group has it in its order and will answer later.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Whether its time is over, or its caller gone.</summary>
    public bool IsOver(long now) => deadline.IsOverAt(now) || abandoned.IsCancellationRequested;

    /// <summary>Gives the command its expiry when it is first sent. Each later try has the same.</summary>
    /// <param name="nowMs">The group's time.</param>
    public Command Stamp(long nowMs)
    {
        if (!_isStamped)
        {
            _isStamped = true;
            _command = _command with { ExpiresAtMs = nowMs + (long)retention.TotalMilliseconds };
        }

        return _command;
    }

    /// <summary>
    /// The group refused it as expired. If its expiry was computed here, and no try may have been executed, this silo had the wrong time: the request is sent once more, after
    /// the group has told its time.
    /// </summary>
    /// <returns>Whether it is sent once more.</returns>
    public bool TryStampAgain()
    {
        if (retention == TimeSpan.Zero || _mayHaveRun || _isStampedAgain)
        {
            return false;
        }

        _isStampedAgain = true;
        _isStamped = false;
        MarkReturned(isCertain: true);
        return true;
    }

    /// <summary>A batch with it is about to be sent.</summary>
    /// <returns>False if it has ended.</returns>
    public bool TryMarkSent() =>
        Interlocked.CompareExchange(ref _phase, Sent, _mayHaveRun ? WaitingAgain : Waiting) != Ended;

    /// <summary>The batch has returned without an answer for it.</summary>
    /// <param name="isCertain">Whether this try was certainly not executed.</param>
    public void MarkReturned(bool isCertain)
    {
        _hasLostTry |= !isCertain;
        _mayHaveRun |= !isCertain;
        Interlocked.CompareExchange(ref _phase, _mayHaveRun ? WaitingAgain : Waiting, Sent);
    }

    /// <summary>The group has it in its order, and will answer later.</summary>
    public void MarkAwaited()
    {
        _mayHaveRun = IsAwaited = true;
        Interlocked.CompareExchange(ref _phase, WaitingAgain, Sent);
    }

    /// <summary>The group has it in its order no more.</summary>
    /// <param name="isCertain">Whether it was certainly not executed there. Then only a try without any reply may still be on its way.</param>
    public void MarkDropped(bool isCertain)
    {
        _hasLostTry |= !isCertain;
        _mayHaveRun = _hasLostTry;
        Interlocked.CompareExchange(ref _phase, _mayHaveRun ? WaitingAgain : Waiting, WaitingAgain);
    }

    /// <summary>The group replied.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="timeMs">The group's time, if it refused the command as expired.</param>
    /// <param name="completed">The batch whose callers are told later; null to tell the caller at once.</param>
    public void End(in CommandReply reply, long timeMs = 0, CompletedBatch? completed = null)
    {
        Arrival.NoteAnswer();
        if (Interlocked.Exchange(ref _phase, Ended) == Ended)
        {
            return;
        }

        if (reply.Kind is CommandReplyKind.Blocked or CommandReplyKind.OutboxFull)
        {
            // The group has given up the tries that it had in its order. Only a try without any reply may still be on its way.
            _mayHaveRun = _hasLostTry;
        }

        if (completed is null)
        {
            Tell(reply, timeMs);
        }
        else
        {
            completed.Add(this, reply);
        }
    }

    /// <summary>Tells the caller what the group replied. Only <see cref="End"/> and the batch that it was given to call this.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="timeMs">The group's time, if it refused the command as expired.</param>
    public void Tell(in CommandReply reply, long timeMs = 0) => SetResult(GroupResult.Of(reply, timeMs));

    /// <summary>Whether it was admitted before its group lacked room, or would time out if it waited as long again.</summary>
    public bool MustBeShed(Lacks lacks, TimeProvider clock) => !KnownLacks.HasFlag(lacks) || clock.GetElapsedTime(Arrival.At) > deadline.Left;

    /// <summary>Ends it as overloaded, unless a try may have been executed.</summary>
    public void RefuseIfCertain(string? reason = null)
    {
        if (!MayHaveRun)
        {
            EndOverloaded(reason);
        }
    }

    /// <summary>The group has no room. To be called only while it is not sent, and if no try may have been executed.</summary>
    public void EndOverloaded(string? reason = null)
    {
        if (Interlocked.Exchange(ref _phase, Ended) != Ended)
        {
            TrySetResult(GroupResult.NotExecuted(NotExecutedReason.Overloaded) with { Trouble = reason });
        }
    }

    /// <summary>Its time is over, or its caller gone.</summary>
    /// <param name="trouble">Why it was not sent; null or empty if there was no time.</param>
    public void GiveUp(string? trouble = null)
    {
        var phase = Interlocked.Exchange(ref _phase, Ended);
        if (phase != Ended)
        {
            _mayHaveRun = phase != Waiting;
            var result = _mayHaveRun ? new GroupResult(GroupResultKind.Unknown) : GroupResult.NotExecuted(NotExecutedReason.Unavailable);
            TrySetResult(result with { Trouble = trouble, HasArrived = IsAwaited });
        }
    }
}
