using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Machines.Messages;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Sends the updates that are due without a call to the own group, while this replica leads (<see cref="ITimedStateMachine"/>). One batch is sent at a time. An update stays due until
/// it is executed, so the next leader finds it too. Used within the log grain's turns only.
/// </summary>
/// <param name="packDue">Packs the updates that are due at a time of the group.</param>
/// <param name="send">Sends a command to the group once, and waits at most for a time.</param>
/// <param name="findTimeIfDue">Returns the group's time if this replica leads and work is due; else null.</param>
/// <param name="runner">Reports exceptions.</param>
/// <param name="clock">The time.</param>
internal sealed class DueSender(
    Func<long, Task<byte[][]>> packDue, Func<Command, TimeSpan, TimeSpan, Task<GroupResult>> send, Func<long?> findTimeIfDue,
    DutyRunner runner, TimeProvider clock)
{
    /// <summary>The most updates of one machine in a batch.</summary>
    public const int AtOnceMax = 512;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    // A machine whose updates stay due must not fill the log.
    private static readonly TimeSpan PauseWithoutEffect = TimeSpan.FromMilliseconds(250);

    // An update may wait behind an atomic call on its key. The updates of other keys go on without it.
    private static readonly TimeSpan BatchWait = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, bool> _inFlight = new(StringComparer.Ordinal);
    private readonly GatewaySession _session = new();
    private readonly WorkWindow _window = new(AtOnceMax);
    private Task _sending = Task.CompletedTask;

    /// <summary>Begins to send, if work is due.</summary>
    public void Tick()
    {
        if (_sending.IsCompleted && findTimeIfDue() is not null)
        {
            _sending = runner.RunAsync(DutyRunner.Due, SendAllAsync);
        }
    }

    private async Task SendAllAsync()
    {
        while (findTimeIfDue() is { } nowMs)
        {
            var all = await packDue(nowMs);
            byte[][] due = [.. all.Where(one => !_inFlight.ContainsKey(Convert.ToBase64String(one))).Take(_window.Size)];
            var sending = SendBatchAsync(due, nowMs);
            try
            {
                if (!await sending.WaitAsync(BatchWait, clock))
                {
                    await Task.Delay(PauseWithoutEffect, clock);
                }
            }
            catch (TimeoutException) when (!sending.IsFaulted)
            {
                _ = runner.RunAsync(DutyRunner.Due, () => sending);
            }
        }
    }

    /// <summary>Returns whether an update has had an effect.</summary>
    private async Task<bool> SendBatchAsync(byte[][] due, long nowMs)
    {
        var begun = clock.GetTimestamp();

        // Outside of the grain's turns, which are for Paxos.
        var outcomes = await Task.Run(() => Task.WhenAll(due.Select(SendAsync)));
        if (Array.Exists(outcomes, DueWork.IsDeferred))
        {
            _window.Shrink(due.Length, nowMs);
        }
        else if (due.Length > 0)
        {
            _window.Grow((long)clock.GetElapsedTime(begun).TotalMilliseconds, nowMs);
        }

        return Array.Exists(outcomes, static outcome => outcome is { IsDone: true, IsNegative: false });
    }

    private async Task<Outcome?> SendAsync(byte[] invocation)
    {
        var name = Convert.ToBase64String(invocation);
        if (!_inFlight.TryAdd(name, true))
        {
            return null;
        }

        var identity = _session.Begin(default);
        try
        {
            return (await send(identity.ToCommand(0, invocation), Retention, Limit)).Outcome;
        }
        finally
        {
            _session.End(identity.Sequence);
            _inFlight.TryRemove(name, out _);
        }
    }
}
