using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <content>Requests that a group has in its order, and answers when other groups have voted.</content>
internal sealed partial class RequestQueue
{
    private readonly List<(PendingRequest Request, KnownLeader Leader)> _awaitedNext = [];

    /// <summary>Waits for the answer of a request that the group has in its order. Several of them are put into one question.</summary>
    private void AwaitSoon(PendingRequest request, KnownLeader leader)
    {
        lock (_awaitedNext)
        {
            _awaitedNext.Add((request, leader));
            if (_awaitedNext.Count > 1)
            {
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(static queue => queue.AwaitGathered(), this, preferLocal: false);
    }

    private void AwaitGathered()
    {
        (PendingRequest Request, KnownLeader Leader)[] gathered;
        lock (_awaitedNext)
        {
            gathered = [.. _awaitedNext];
            _awaitedNext.Clear();
        }

        foreach (var requests in gathered.GroupBy(static one => one.Leader, static one => one.Request))
        {
            _ = AwaitAsync([.. requests], requests.Key);
        }
    }

    /// <summary>Waits for the answers of requests that the group has in its order. A request that the leader does not know is sent again.</summary>
    private async Task AwaitAsync(List<PendingRequest> requests, KnownLeader leader)
    {
        while (requests.Count > 0)
        {
            try
            {
                var ids = CommandBatch.PackIds(requests.Select(static request => request.Command.Id));
                var reply = await leader.Grain.AwaitAsync(ids).WaitAsync(_tryTimeout, clock, leader.Lost);
                if (reply.Kind != GroupReplyKind.Answered)
                {
                    break;
                }

                leaders.Shortage.NoteReplies(reply);
                var replies = CommandBatch.ReadReplies(reply.Replies, requests.Count);
                for (var i = 0; i < replies.Length; i++)
                {
                    locations.Learn(replies[i]);
                    if (replies[i].Kind is CommandReplyKind.SendAgain or CommandReplyKind.Deferred)
                    {
                        requests[i].MarkDropped(isCertain: IsDeferred(replies[i]));
                        AddAgain(requests[i]);
                    }
                    else if (replies[i].Kind != CommandReplyKind.Waiting)
                    {
                        requests[i].End(replies[i]);
                    }
                }

                requests.RemoveAll(static request => request.IsEnded || !request.IsAwaited);
            }
            catch (TimeoutException)
            {
                // The request still waits for another group, or the answer is lost. The leader is asked again while a caller waits.
                requests.RemoveAll(static request => request.IsEnded);
            }
            catch (Exception)
            {
                break;
            }
        }

        requests.ForEach(AddAgain);
    }

    private void AddAgain(PendingRequest request)
    {
        request.IsAwaited = false;
        if (request.IsEnded)
        {
            return;
        }

        lock (_lock)
        {
            _waiting.Enqueue(request);
            _waitingBytes += request.Bytes;
        }

        StartBatch();
    }
}
