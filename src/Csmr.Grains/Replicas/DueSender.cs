using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Sends the updates that are due without a call to the own group, while this replica leads (<see cref="ITimedStateMachine"/>). One batch is sent at a time. An update stays due until
/// it is executed, so the next leader finds it too. Used within the log grain's turns only.
/// </summary>
/// <param name="packDue">Packs the updates that are due at a time of the group.</param>
/// <param name="send">Sends a command to the group once, and waits at most for a time.</param>
/// <param name="findTimeIfDue">Returns the group's time if this replica leads and work is due; else null.</param>
/// <param name="clock">The time.</param>
internal sealed class DueSender(
    Func<long, Task<byte[][]>> packDue, Func<Command, ResultRetention, TimeSpan, Task<GroupResult>> send, Func<long?> findTimeIfDue, TimeProvider clock)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private static readonly ResultRetention Retention = new(30_000, 30_000);

    // A machine whose updates stay due must not fill the log.
    private static readonly TimeSpan PauseWithoutEffect = TimeSpan.FromMilliseconds(250);

    // An update may wait behind an atomic call on its key. The updates of other keys go on without it.
    private static readonly TimeSpan BatchWait = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, bool> _inFlight = new(StringComparer.Ordinal);
    private readonly GatewaySession _session = new();
    private bool _isSending;

    /// <summary>Begins to send, if work is due.</summary>
    public void Tick()
    {
        if (!_isSending && findTimeIfDue() is not null)
        {
            _isSending = true;
            _ = SendAllAsync();
        }
    }

    private async Task SendAllAsync()
    {
        try
        {
            while (findTimeIfDue() is { } nowMs)
            {
                var due = await packDue(nowMs);

                // Outside of the grain's turns, which are for Paxos.
                var sending = Task.Run(() => Task.WhenAll(due.Select(SendAsync)));
                sending.Ignore();
                await ((Task)sending).WaitAsync(BatchWait, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (sending.IsCompleted && !(await sending).Contains(true))
                {
                    await Task.Delay(PauseWithoutEffect, clock);
                }
            }
        }
        catch (Exception)
        {
            // The silo is stopping, or the replica has stopped.
            await Task.Delay(PauseWithoutEffect, clock);
        }
        finally
        {
            _isSending = false;
        }
    }

    private async Task<bool> SendAsync(byte[] invocation)
    {
        var name = Convert.ToBase64String(invocation);
        if (!_inFlight.TryAdd(name, true))
        {
            return false;
        }

        var identity = _session.Begin(default);
        try
        {
            return (await send(identity.ToCommand(0, invocation), Retention, Limit)).Outcome is { IsDone: true, IsNegative: false };
        }
        finally
        {
            _session.End(identity.Sequence);
            _inFlight.TryRemove(name, out _);
        }
    }
}
