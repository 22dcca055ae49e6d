using Csmr.Calls;
using Csmr.Calls.Messages;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Messages;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Calls;

/// <inheritdoc cref="IMessageCalls"/>
internal sealed class MessageCalls(
    Plan plan, GroupClient groups, KnownLocations locations, ISiloLevel level, GatewayStart start, TimeProvider clock) : IMessageCalls
{
    private readonly StepRunner _steps = new(groups);
    private readonly LevelCheck _levels = new(groups, level, start, clock);

    public DeliveryPlanner CreatePlanner() => new(plan, locations);

    public async Task<(CallReply Reply, Value Result)> RunAsync(OperationPlan operation)
    {
        var call = MessagePlans.Bind(operation, locations, clock);
        var reply = await _levels.RefuseAsync(call, "csmr messages") ?? await RefuseFullAsync(call) ?? await _steps.RunAsync(call);
        return (reply, reply.Status == CallStatus.Done ? call.Run.Result().Fields[0] : Value.Null);
    }

    // FS1: the messages stay with their senders, whose outboxes then refuse further calls.
    private async ValueTask<CallReply?> RefuseFullAsync(Call call)
    {
        if (!KnownShortage.MayExist)
        {
            return null;
        }

        var delivery = call.Run.Call;
        var receivers = delivery.Program.Steps.Where(static step => MessageOperations.Receives(step.Operation))
            .Select(step => groups.Find(delivery.Destinations[step.Group]));
        foreach (var receiver in receivers.OfType<GroupConnection>().Distinct())
        {
            if (await RoomCheck.FindAsync(receiver) is { IsSevere: true } shortage)
            {
                return CallReplies.StorageFull(shortage.Reason);
            }
        }

        return null;
    }
}
