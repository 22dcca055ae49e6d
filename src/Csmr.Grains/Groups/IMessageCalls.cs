using Csmr.Calls;
using Csmr.Calls.Messages;
using Csmr.Composition.Plans;

namespace Csmr.Grains.Groups;

/// <summary>Runs the calls of <see cref="MessagePlans"/>. They do not count as calls of clients. Thread-safe.</summary>
internal interface IMessageCalls
{
    DeliveryPlanner CreatePlanner();

    /// <summary>Returns the reply, and the result of the last step if the call is done.</summary>
    Task<(CallReply Reply, Value Result)> RunAsync(OperationPlan operation);
}
