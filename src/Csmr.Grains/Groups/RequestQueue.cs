using Csmr.Calls;
using Csmr.Grains.Groups.Lanes;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>
/// The commands, or the reads, of this silo for one group. The queue sends one batch at a time, or a few small or slow ones. Requests that come meanwhile gather for the next
/// batch (<see cref="BatchScheduler"/>). A batch that fails is sent again, until the time of its requests is over. The queue is bounded: it refuses what does not fit.
/// </summary>
internal sealed partial class RequestQueue(
    string group,
    LeaderFinder leaders,
    GroupTime time,
    KnownLocations locations,
    BatchScheduler scheduler,
    GatewayOptions options,
    TimeProvider clock,
    bool isRead)
{
    // Other queues do not wait for a batch that takes longer: its group may have no leader.
    private static readonly TimeSpan AwaitedMax = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan OverloadPause = TimeSpan.FromMilliseconds(50);
    private const int EndedMax = 64;

    /// <summary>Why a silo that stops gives up requests that it has not sent.</summary>
    public const string Stopping = "This server stops: send the call to another one.";

    private readonly Lock _lock = new();
    private readonly Queue<PendingRequest> _waiting = new();
    private readonly TimeSpan _tryTimeout = options.TryTimeout;
    private readonly TimeSpan _patience = options.ProbeTimeout;
    private readonly (int Bytes, int Flights) _max = LaneRoutes.GetBatchLimits(options, isRead ? 1 : leaders.Lanes);

    // All requests that have not ended, and a few that have. More of them would keep answers in memory until the collector takes them for lasting.
    private readonly List<PendingRequest> _open = [];
    private int _openMax = EndedMax;
    private readonly List<SentBatch> _sent = [];

    // Batches that have returned, to be used again.
    private readonly Stack<SentBatch> _free = [];
    private readonly GatherTime _gathering = new(clock, AwaitedMax);
    private long _waitingBytes;
    private bool _isStarting;

    /// <summary>Says whether new calls should enter. The caller asks it, because an atomic call enters all its queues or none.</summary>
    public QueueLimit Limit { get; } = new(clock);

    /// <summary>Takes a request.</summary>
    /// <returns>Completes with the result, at the latest soon after the request's deadline, or after its caller has gone.</returns>
    public Task<GroupResult> AddAsync(PendingRequest request)
    {
        lock (_lock)
        {
            if (_waiting.Count >= options.WaitingMax || _waitingBytes + request.Bytes > options.WaitingBytesMax)
            {
                request.EndOverloaded();
                return request.Task;
            }

            request.Arrival = Limit.Arrive();
            request.KnownLacks = leaders.Shortage.Lacks;
            _waiting.Enqueue(request);
            _open.Add(request);
            _waitingBytes += request.Bytes;
            if (_open.Count > _openMax)
            {
                ForgetEnded();
            }
        }

        StartBatch();
        return request.Task;
    }

    /// <summary>Gives up requests whose time is over or whose callers are gone, and checks a leader that is silent.</summary>
    /// <returns>Whether requests or batches are left.</returns>
    public bool Sweep(long now)
    {
        bool hasOpen;
        var isSilent = false;
        var slowRequests = 0;
        string? trouble = null;
        lock (_lock)
        {
            foreach (var batch in _sent)
            {
                isSilent |= batch.AskedAt < now && clock.GetElapsedTime(batch.AskedAt) > options.SilenceMax;
                if (clock.GetElapsedTime(batch.BegunAt) > AwaitedMax)
                {
                    slowRequests += batch.TakeAwaited();
                }
            }

            foreach (var request in _open)
            {
                if (request.IsOver(now))
                {
                    request.GiveUp(trouble ??= now == long.MaxValue ? Stopping : leaders.Trouble ?? "");
                }
            }

            ForgetEnded();
            hasOpen = _open.Count + _sent.Count + _waiting.Count > 0;
            Limit.NoteOpen(_open.Count);
        }

        scheduler.End(slowRequests, this);
        if (isSilent)
        {
            leaders.CheckSoon();
        }

        // Requests may have gathered behind a slow answer, and no other request comes to start their batch.
        StartBatch();
        return hasOpen;
    }

    // Under the lock. Each request is looked at twice in its life, or less.
    private void ForgetEnded()
    {
        _open.RemoveAll(static request => request.IsEnded);
        _openMax = (2 * _open.Count) + EndedMax;
    }

    /// <summary>Sends a batch, if requests wait and one may be sent.</summary>
    public void StartBatch()
    {
        SentBatch batch;
        lock (_lock)
        {
            if (_isStarting || _waiting.Count == 0 || _sent.Count >= _max.Flights || !MaySend())
            {
                return;
            }

            batch = _free.TryPop(out var returned) ? returned : new SentBatch(this);
            batch.AskedAt = long.MaxValue;
            _sent.Add(batch);
            _isStarting = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static batch => _ = batch.Queue.SendBatchesAsync(batch), batch, preferLocal: false);
    }

    /// <summary>Sends one batch after the other, until no request waits, or those that wait gather for another batch to return.</summary>
    private async Task SendBatchesAsync(SentBatch batch)
    {
        for (var isFirst = true; TryFill(batch, isFirst); isFirst = false)
        {
            while (batch.Requests.Count > 0)
            {
                await TryOnceAsync(batch);
                batch.Requests.RemoveAll(static request => request.IsEnded || request.IsAwaited);
            }
        }
    }

    // Under the lock: whether a batch may be sent beside those under way. A full batch has nothing to wait for.
    private bool MaySend() =>
        _waiting.Count >= options.BatchCommandsMax
        || _waitingBytes >= _max.Bytes
        || _gathering.IsOver
        || scheduler.MayBegin(this, _waiting.Count);

    private bool TryFill(SentBatch batch, bool isFirst)
    {
        var requests = batch.Requests;
        scheduler.End(batch.TakeAwaited(), this);
        lock (_lock)
        {
            _isStarting &= !isFirst;
            if (!isFirst)
            {
                _gathering.NoteReturned(batch.BegunAt);
            }

            var mayTake = isFirst || (!_isStarting && MaySend());
            var bytes = 0;
            while (mayTake && requests.Count < options.BatchCommandsMax && _waiting.TryPeek(out var request))
            {
                if (requests.Count > 0 && bytes + request.Bytes > _max.Bytes)
                {
                    break;
                }

                _waiting.Dequeue();
                _waitingBytes -= request.Bytes;
                if (!request.IsEnded)
                {
                    requests.Add(request);
                    bytes += request.Bytes;
                }
            }

            if (requests.Count == 0)
            {
                _sent.Remove(batch);
                _free.Push(batch);
            }
            else
            {
                batch.BegunAt = _gathering.Begin();
                batch.SetAwaited(requests.Count);
                scheduler.Begin(requests.Count);
            }

            return requests.Count > 0;
        }
    }

    /// <summary>Sends a batch to the leader once. Requests without an answer stay in the batch.</summary>
    private async Task TryOnceAsync(SentBatch batch)
    {
        var requests = batch.Requests;
        var leader = await leaders.FindAsync(_patience);
        if (isRead)
        {
            leaders.Hangs.Refuse(requests);
        }

        if (leader is null)
        {
            return;
        }

        leader = isRead ? leader : leaders.PickForCommands(leader);

        // The sweep may be late, as after a pause of the whole process. By now the group may have forgotten that another gateway had the request executed.
        var now = clock.GetTimestamp();
        foreach (var request in requests)
        {
            if (request.IsOver(now))
            {
                request.GiveUp();
            }
        }

        requests.RemoveAll(static request => !request.TryMarkSent());
        if (requests.Count == 0)
        {
            return;
        }

        time.LearnFirst(leader.TimeMs);
        var sending = default(KnownLeader.Sending);
        try
        {
            var packed = isRead ? batch.PackReads() : batch.PackCommands(time.NowMs);
            using var span = !CallTrace.IsOn ? null : CallTrace.StartTry(group, requests.Select(static request => request.Trace), isRead);
            batch.AskedAt = clock.GetTimestamp();
            sending = leader.Begin(packed.Length);
            var reply = isRead
                ? await leader.ReadAsync(packed, sending.Patience)
                : await leader.Grain.ProposeAsync(packed).WaitAsync(sending.Patience, clock, leader.Lost);
            batch.AskedAt = long.MaxValue;
            leader.End(sending, isLate: false);
            sending = default;
            await TakeAsync(requests, leader, reply);
        }
        catch (Exception cause)
        {
            // After a time-out, a lost leader, a broken connection or a stopped silo, the leader may have the batch.
            // Only the refusal of this silo's own director says for certain that nothing was sent.
            batch.AskedAt = long.MaxValue;
            leader.End(sending, isLate: cause is TimeoutException);
            GrainMeter.TriesFailed.Add();
            MarkReturned(requests, isCertain: cause is ReplicaUnavailableException);
            leaders.OnFailure(leader, cause);
        }
    }

    private async Task TakeAsync(List<PendingRequest> requests, KnownLeader leader, GroupReply reply)
    {
        switch (reply.Kind)
        {
            case GroupReplyKind.Answered:
                if (!isRead)
                {
                    time.Learn(reply.TimeMs);
                    leaders.Shortage.Note(reply);
                }

                var replies = CommandBatch.ReadReplies(reply.Replies, requests.Count);
                Take(requests, leader, replies);
                if (Array.Exists(replies, IsDeferred))
                {
                    Shed(requests);
                }

                break;
            case GroupReplyKind.NotLeader:
                MarkReturned(requests, isCertain: true);
                leaders.Follow(leader, reply.Leader);
                break;
            case GroupReplyKind.Overloaded:
                MarkReturned(requests, isCertain: true);
                requests.ForEach(request => request.RefuseIfCertain(reply.Shortage?.Reason));
                leaders.Shortage.Note(reply);
                Shed(requests);
                await Task.Delay(OverloadPause, clock);
                break;
            default:
                MarkReturned(requests, isCertain: false);
                leaders.Lose(leader);
                break;
        }
    }

    private void Take(List<PendingRequest> requests, KnownLeader leader, CommandReply[] replies)
    {
        List<PendingRequest>? awaited = null;

        // Read without the lock: the answers do not depend on it.
        var completed = _waiting.Count > 0 ? new CompletedBatch(replies.Length) : null;
        for (var i = 0; i < replies.Length; i++)
        {
            var request = requests[i];
            locations.Learn(replies[i]);
            if (replies[i].Kind == CommandReplyKind.Tentative && request.Tentative is { } tentative)
            {
                request.MarkAwaited();
                Hold(tentative, request, replies[i], leader);
            }
            else if (replies[i].Kind is CommandReplyKind.Waiting or CommandReplyKind.Tentative)
            {
                request.MarkAwaited();
                (awaited ??= []).Add(request);
                request.Tentative?.Replies.GiveUp();
            }
            else if (replies[i].Kind is CommandReplyKind.SendAgain or CommandReplyKind.Deferred)
            {
                request.MarkReturned(isCertain: IsDeferred(replies[i]));
            }
            else if (replies[i].Kind != CommandReplyKind.Expired)
            {
                request.End(replies[i], completed: completed);
            }
            else if (!request.TryStampAgain())
            {
                request.End(replies[i], timeMs: time.NowMs);
            }
        }

        completed?.TellSoon();
        if (awaited is not null)
        {
            _ = AwaitAsync(awaited, leader);
        }
    }

    // A method of its own: in the loop, the closure would take memory for every reply.
    private void Hold((TentativeReplies Replies, int Group) tentative, PendingRequest request, in CommandReply reply, KnownLeader leader) =>
        tentative.Replies.Add(tentative.Group, request, reply, () => AwaitSoon(request, leader));

    private bool IsDeferred(CommandReply reply) => reply.Kind == (isRead ? CommandReplyKind.SendAgain : CommandReplyKind.Deferred);

    // FS4: the group has executed only a part of a batch, so its requests cost much more than their size.
    private void Shed(List<PendingRequest> deferred)
    {
        var lacks = isRead ? default : leaders.Shortage.Lacks;
        lock (_lock)
        {
            foreach (var request in deferred.Concat(_waiting).Where(one => one.MustBeShed(lacks, clock)))
            {
                request.RefuseIfCertain();
            }
        }
    }

    private void MarkReturned(List<PendingRequest> requests, bool isCertain) => requests.ForEach(request => request.MarkReturned(isCertain || isRead));
}
