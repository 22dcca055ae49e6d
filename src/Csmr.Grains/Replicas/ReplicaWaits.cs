using Csmr.Grains.Groups;

namespace Csmr.Grains.Replicas;

/// <summary>Takes the questions that a replica answers when its state changes. Used within the log grain's turns only.</summary>
/// <param name="answersFromState">Tells whether the replica has a state that it may answer from.</param>
internal sealed class ReplicaWaits(ExecutionQueue execution, PendingReplies pending, Func<bool> answersFromState, TimeProvider clock)
{
    // Each replica that has executed a request knows its reply.
    public Task<GroupReply> AwaitAsync(byte[] ids) => AskAsync(token => execution.AddAwait(new PendingRead(token, ids)), out _);

    public async Task<GroupReply> WatchAsync(byte[] watch, long? waitedMs, CancellationToken gone)
    {
        var notice = AskAsync(token => execution.AddWatch(new PendingWatch(token, watch, waitedMs)), out var token);
        try
        {
            return await notice.WaitAsync(FootprintWatches.Lifetime, clock, gone);
        }
        catch (Exception exception) when (exception is TimeoutException or OperationCanceledException)
        {
            pending.Complete(token, GroupReply.Answered([], 0));
            execution.CancelWatch(token);
            return await notice;
        }
    }

    private Task<GroupReply> AskAsync(Action<long> add, out long token)
    {
        token = 0;
        if (!answersFromState())
        {
            return Task.FromResult(GroupReply.NotLeader(null));
        }

        // The request's bytes are released before its reply, so they do not count.
        var answer = pending.AddAsync([], out token, isMeasured: false);
        add(token);
        execution.SendNext();
        return answer;
    }
}
