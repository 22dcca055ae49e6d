using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Replicas.Room;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>The parts of a replica that work only while it leads. Used within the log grain's turns only.</summary>
/// <param name="runner">Runs the background work of all of them.</param>
internal sealed class LeaderDuties(ILogNode node, ExecutionQueue execution, ReplicaOptions options, DutyRunner runner)
{
    private Task _sweeping = Task.CompletedTask;

    public required ChannelSender Channels { get; init; }

    public required StuckWatch Stuck { get; init; }

    public required DueSender Due { get; init; }

    /// <summary>FS1: proposes an empty batch, whose entry drops the answers that have expired.</summary>
    public required Func<Task> Sweep { get; init; }

    public required AnswerDropper Dropper { get; init; }

    public required MessageCourier Courier { get; init; }

    public required LevelRaiser Raiser { get; init; }

    /// <summary>Null if the replica executes no code of a user.</summary>
    public required BuildSwitcher? Switcher { get; init; }

    /// <summary>Whether a leader has work that must not wait for the beat of an idle replica.</summary>
    public bool HasWork => Channels.HasWork || Stuck.HasWork || Raiser.IsBehind || Switcher is { HasWork: true }
        || node.TimeMs + (2_000L * options.BeatSeconds) >= Math.Min(execution.DueAtMs, execution.MessagesAtMs);

    public void Tick(bool isLeading)
    {
        Channels.Tick(isLeading);
        Stuck.Tick(isLeading, node.TimeMs);
        Due.Tick();
        Courier.Tick(isLeading, node.TimeMs, execution.MessagesAtMs);
        Dropper.Tick(isLeading, execution.AppliedUpTo);
        Raiser.Tick();
        Switcher?.Tick();
        if (isLeading && node.TimeMs >= execution.SweepAtMs && _sweeping.IsCompleted)
        {
            _sweeping = Sweep();
        }
    }

    public void Stop()
    {
        runner.Stop();
        Channels.Stop();
        Courier.Stop();
    }
}
