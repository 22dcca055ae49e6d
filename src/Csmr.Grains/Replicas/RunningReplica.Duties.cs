using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas;

/// <content>Connects the <see cref="LeaderDuties"/> with the other parts.</content>
internal sealed partial class RunningReplica
{
    // Due updates are sent outside of the grain's turns.
    private volatile bool _dueMustNotGrow;

    private LeaderDuties CreateDuties(ReplicaServices services, IBuilds? builds)
    {
        var runner = new DutyRunner((duty, cause) => _reports.ReportFailedDuty(_group.Id, duty, cause), _clock);
        var groups = services.Groups;
        return new LeaderDuties(Node, _execution, _local.Options, runner)
        {
            Channels = new ChannelSender(_executor, groups, Trust, batch => _ = ProposeNowAsync(batch), runner, _clock),
            Stuck = new StuckWatch(_executor, _execution, _local.Options, notice => _ = ProposeNowAsync(notice)),
            Due = new DueSender(_executor.PackDueAsync, SendAsync, FindTimeIfDue, runner, _clock),
            Sweep = SweepAsync,
            Dropper = new AnswerDropper(HasManyAnswers, upTo => DropAnswersAsync(groups, upTo), _clock),
            Courier = new MessageCourier(_executor, _shared.GetStore(_group).Views, services.Messages, runner, _clock),
            Raiser = new LevelRaiser(Node, _group, services.Levels, _pending, Step, Now, _execution, runner),
            Switcher = builds is null
                ? null
                : new BuildSwitcher(Node, _group, builds, _execution, _local, _reports, groups, services.Grains, runner, _clock)
                {
                    Fit = new BuildFit(_group, services.Scan),
                },
        };

        Task<GroupResult> SendAsync(Command due, TimeSpan kept, TimeSpan limit) =>
            groups.SendOnceAsync(_group.Id, due with { MustNotGrow = _dueMustNotGrow }, kept, limit);
    }

    private Task<GroupReply> SweepAsync()
    {
        var writer = new WireWriter();
        CommandBatch.Write([], writer);
        return ProposeAsync(writer.ToArray());
    }

    private bool HasManyAnswers() => Node.InForce.Level >= Levels.KeepsKeys && Storage.HasManyAnswers;

    private async Task<bool> DropAnswersAsync(GroupClient groups, long upTo)
    {
        var limit = TimeSpan.FromSeconds(5);
        var command = new GatewaySession().Begin(default).ToCommand(0, TransferOperations.Pack(TransferOperations.DropAnswers, Value.Of(upTo)));
        return (await groups.SendOnceAsync(_group.Id, command, CallLimits.Default.GetOwnRetention(limit), limit)).Outcome is { IsDone: true };
    }

    // FS1: a user's code may add data in a later call. The platform's machines only end what has expired, and plan runs.
    private long? FindTimeIfDue()
    {
        if (!_isServing || IsStopped || Node.TimeMs < _execution.DueAtMs)
        {
            return null;
        }

        var lacksRoom = !_group.Definition.IsPartOfPlatform && FindShortage() is { IsSevere: true };
        _dueMustNotGrow = lacksRoom && RoomRules.CanForbidGrowth(_group.Definition);
        return !lacksRoom || _dueMustNotGrow ? Node.TimeMs : null;
    }
}
