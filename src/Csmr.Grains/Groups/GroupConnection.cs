using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Groups;

/// <summary>The way from this silo to one group: a queue of its commands and one of its reads. A request gets one result here; <see cref="GroupClient"/> decides whether it is sent again.</summary>
internal sealed class GroupConnection : IChannelReceiver
{
    // A command may be much larger than the client's arguments, because it may use one of them in many locations. It must fit into one record of a journal.
    private const int InvocationBytesMax = 32 << 20;

    private readonly RequestQueue _commands;
    private readonly RequestQueue _reads;
    private readonly GroupTime _time;
    private readonly GatewayOptions _options;
    private readonly TimeProvider _clock;
    private readonly Action _wakeSweep;
    private volatile bool _isClosed;

    public GroupConnection(
        GroupPlan group, LeaderFinder leaders, StaleReads staleReads, KnownLocations locations, BatchScheduler scheduler,
        GatewayOptions options, TimeProvider clock, Action wakeSweep)
    {
        (Group, Leaders, StaleReads, _options, _clock, _wakeSweep) = (group, leaders, staleReads, options, clock, wakeSweep);
        _time = new GroupTime(clock);
        _commands = new RequestQueue(group.Id.Name, leaders, _time, locations, scheduler, options, clock, isRead: false);
        _reads = new RequestQueue(group.Id.Name, leaders, _time, locations, scheduler, options, clock, isRead: true);
    }

    public GroupPlan Group { get; }

    public LeaderFinder Leaders { get; }

    public StaleReads StaleReads { get; }

    /// <summary>Whether the silo has stopped sending requests.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>The group's time, as this silo computes it, in milliseconds.</summary>
    public long TimeMs => _time.NowMs;

    /// <summary>Returns the limit of its commands, or that of its reads.</summary>
    public QueueLimit GetLimit(bool isOrdered) => (isOrdered ? _commands : _reads).Limit;

    public PendingRequest Send(
        in Command command,
        TimeSpan retention,
        Deadline deadline,
        CancellationToken cancellationToken,
        (TentativeReplies Replies, int Group)? tentative = null)
    {
        var request = new PendingRequest(command, retention, deadline, cancellationToken) { Tentative = tentative };
        if (command.Invocation.Length > InvocationBytesMax)
        {
            var fault = Outcome.Fault("too-large", $"What group '{Group.Id}' would have to keep of the call has {command.Invocation.Length} bytes; it takes {InvocationBytesMax} at most. Use long arguments in fewer steps.");
            request.End(new CommandReply(CommandReplyKind.Executed, Slot.None, fault));
            return request;
        }

        return Add(_commands, request);
    }

    public PendingRequest Read(byte[] invocation, Deadline deadline, CancellationToken cancellationToken) =>
        Add(_reads, new PendingRequest(new Command { Invocation = invocation }, default, deadline, cancellationToken));

    /// <summary>Brings a notice into this group's log. It tries once.</summary>
    /// <returns>The number that the group has answered; null if no leader said so.</returns>
    public async Task<long?> DeliverAsync(byte[] notice) => (await DeliverAsync([notice]))?[0];

    public async Task<long[]?> DeliverAsync(IReadOnlyList<byte[]> batches)
    {
        if (await Leaders.FindAsync(_options.ProbeTimeout) is not { } leader)
        {
            return null;
        }

        var bundle = ChannelBundle.Pack(batches);
        var sending = leader.Begin(bundle.Length);
        var isLate = false;
        try
        {
            var reply = await leader.Grain.ProposeAsync(bundle).WaitAsync(sending.Patience, _clock, leader.Lost);
            switch (reply.Kind)
            {
                case GroupReplyKind.Answered:
                    return ChannelBundle.ReadReceived(reply.Replies, batches.Count);
                case GroupReplyKind.NotLeader:
                    Leaders.Follow(leader, reply.Leader);
                    return null;
                case GroupReplyKind.Overloaded:
                    return null;
                default:
                    Leaders.Lose(leader);
                    return null;
            }
        }
        catch (Exception cause)
        {
            isLate = cause is TimeoutException;
            GrainMeter.TriesFailed.Add();
            Leaders.OnFailure(leader, cause);
            return null;
        }
        finally
        {
            leader.End(sending, isLate);
        }
    }

    /// <summary>Waits until a client writes state that a call has touched, as far as a replica says so.</summary>
    /// <param name="slot">The slot at which the group answered the call. Only writes in later slots count.</param>
    /// <param name="invocation">The packed invocation.</param>
    /// <param name="waitedMs">How long the caller has waited, if it wants to change that state, as others may; null if it only wants to know.</param>
    /// <param name="enough">Cancelled when the caller does not wait any more.</param>
    /// <returns>Whether a replica said so, or has nothing to say for a while; false if no replica can say.</returns>
    public async Task<bool> WatchAsync(long slot, byte[] invocation, long? waitedMs, CancellationToken enough)
    {
        try
        {
            if (await Leaders.FindAsync(_options.ProbeTimeout) is not { } leader || enough.IsCancellationRequested)
            {
                return false;
            }

            var watch = WatchRequest.Pack(slot, invocation);
            var notice = waitedMs is { } ms ? leader.Grain.AwaitTurnAsync(watch, ms, enough) : leader.Grain.WatchAsync(watch);
            notice.Ignore();
            using var over = CancellationTokenSource.CreateLinkedTokenSource(leader.Lost, enough);
            return (await notice.WaitAsync(over.Token)).Kind == GroupReplyKind.Answered;
        }
        catch (Exception)
        {
            // The leader may have stopped, or its connection may be gone.
            return false;
        }
    }

    /// <summary>Ends the requests whose time is over or whose callers are gone.</summary>
    /// <returns>Whether requests are left.</returns>
    public bool Sweep(long now)
    {
        var (hasCommands, hasReads) = (_commands.Sweep(now), _reads.Sweep(now));
        return hasCommands || hasReads;
    }

    /// <summary>The silo stops: ends all requests, and each that still comes.</summary>
    public void Close()
    {
        _isClosed = true;
        Sweep(long.MaxValue);
    }

    private PendingRequest Add(RequestQueue queue, PendingRequest request)
    {
        _ = queue.AddAsync(request);
        _wakeSweep();
        if (_isClosed)
        {
            // The last sweep may have been before this request came.
            request.GiveUp(RequestQueue.Stopping);
        }

        return request;
    }
}
