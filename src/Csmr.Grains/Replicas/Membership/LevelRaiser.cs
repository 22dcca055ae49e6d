using System.Security.Cryptography;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>
/// Raises the level of a group, as soon as the silos of all its members have agreed to the new one (V9). The group's leader does it. Each leader begins anew, so a
/// fail-over loses nothing. Used within the log grain's turns only.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="group">Its group.</param>
/// <param name="levels">The levels that the silos have agreed to.</param>
/// <param name="pending">The replies that are still to be sent.</param>
/// <param name="step">Runs a step of the node and performs its effects.</param>
/// <param name="now">Reads the clocks.</param>
internal sealed class LevelRaiser(
    ILogNode node, GroupPlan group, AgreedLevels levels, PendingReplies pending, Action<Action<ILogNode>> step, Func<HostTime> now,
    ExecutionQueue execution, DutyRunner runner)
{
    /// <summary>Ticks between two checks.</summary>
    private const int CheckTicks = 8;

    private const int SecretDigits = 32;

    private int _ticks;
    private Task _checking = Task.CompletedTask;

    /// <summary>Whether this silo has agreed to more than the group has reached.</summary>
    public bool IsBehind => levels.IsBehind(node.Configuration, group.Definition);

    /// <summary>Checks from time to time whether the group can be raised.</summary>
    public void Tick()
    {
        if (++_ticks % CheckTicks == 0 && _checking.IsCompleted && node.Status.IsServing && IsBehind)
        {
            _checking = runner.RunAsync(DutyRunner.Level, RaiseAsync);
        }
    }

    private async Task RaiseAsync()
    {
        var next = await levels.ComputeNextAsync(node.Configuration, group);
        if (next is not null && next.MachineVersion > execution.Build.Code?.Type.Definition.Version)
        {
            // The version rises after the group has gone over to the build that has it.
            var current = node.Configuration;
            next = next.Level > current.Level ? current.Raised(next.Level, current.MachineVersion) : null;
        }

        if (next is not null)
        {
            next = group.Definition.IsEntity ? next.WithSecret(RandomNumberGenerator.GetHexString(SecretDigits)) : next;

            // If the node refuses the proposal now, the next check repeats it.
            _ = pending.AddAsync([], out var token);
            string? reason = null;
            step(node => reason = node.Change(token, next, now()));
            if (reason is not null)
            {
                pending.Complete(token, GroupReply.NotLeader(null));
            }
        }
    }
}
