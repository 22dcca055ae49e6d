using Csmr.Grains.Groups;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Sends the updates that are due without a call to the own group, while this replica leads (<see cref="ITimedStateMachine"/>). One batch is in flight at a time. An update stays due until
/// it is executed, so the next leader finds it too. Used within the log grain's turns only.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="executor">The replica grain, which has the state.</param>
/// <param name="groups">The way to the group.</param>
/// <param name="findTimeIfDue">Returns the group's time if this replica leads and work is due; else null.</param>
/// <param name="clock">The time.</param>
internal sealed class DueSender(GroupId group, IReplicaGrain executor, GroupClient groups, Func<long?> findTimeIfDue, TimeProvider clock)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private static readonly ResultRetention Retention = new(30_000, 30_000);

    // A machine whose updates stay due must not fill the log.
    private static readonly TimeSpan PauseWithoutEffect = TimeSpan.FromMilliseconds(250);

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
                var due = await executor.PackDueAsync(nowMs);

                // Outside of the grain's turns, which are for Paxos.
                var effects = await Task.Run(() => Task.WhenAll(due.Select(SendAsync)));
                if (!effects.Contains(true))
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
        var sequence = _session.Begin(out var acknowledgedBelow);
        try
        {
            var identity = new RequestIdentity(_session.Id, sequence, acknowledgedBelow, ExpiresAtMs: 0, Retention, IsCallerSession: false, IsRepeatable: false);
            return (await groups.SendOnceAsync(group, identity.ToCommand(0, invocation), Retention, Limit)).Outcome is { IsDone: true, IsNegative: false };
        }
        finally
        {
            _session.End(sequence);
        }
    }
}
