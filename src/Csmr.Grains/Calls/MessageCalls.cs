using Csmr.Calls;
using Csmr.Calls.Messages;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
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
        var reply = await _levels.RefuseAsync(call) ?? await _steps.RunAsync(call);
        return (reply, reply.Status == CallStatus.Done ? call.Run.Result().Fields[0] : Value.Null);
    }
}
