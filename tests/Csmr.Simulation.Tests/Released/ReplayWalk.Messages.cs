using Csmr.Calls.Messages;
using Csmr.Composition.Programs;
using Csmr.Replication.Messages;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <content>The messages of entities. A run whose entities send none draws nothing here.</content>
internal sealed partial class ReplayWalk
{
    private readonly bool _hasMessages = plan.Operations.Any(static operation => operation.Name == "give");

    /// <summary>Today's leaders deliver what is due, and an operator sends dead messages again or drops them.</summary>
    private void DeliverMessages()
    {
        if (!_hasMessages || !_random.Chance(40))
        {
            return;
        }

        // Retries become due, and messages get old enough to die.
        var passedMs = _random.Chance(300) ? 16_000 : 0;
        foreach (var group in _groups.Values)
        {
            group.TimeMs += passedMs;
        }

        foreach (var group in _groups.Values.Where(static group => group.Plan.Definition.IsEntity))
        {
            var outboxes = group.CaptureOutboxes();
            foreach (var round in new DeliveryPlanner(plan, locations: null).Begin(outboxes, group.TimeMs))
            {
                var call = CompositeCall.Of(EarlierCalls.OfDelivery(round.ToPlan(round.Batches[0]), group.Configuration.Level), [], null);
                SendProgram([.. call.Destinations.Select(id => _groups[id.Name])], call.Program, "delivered");
            }

            if (outboxes.Measure(group.TimeMs).Failed > 0)
            {
                reached.Add("dead message");
                EndDeadMessages(group);
            }
        }
    }

    private void EndDeadMessages(TwinGroup group)
    {
        var operation = _random.Chance(500) ? MessageOperations.Resend : MessageOperations.Drop;
        var key = InvocationGenerator.Keys[_random.Below(InvocationGenerator.Keys.Count)];
        var writer = new WireWriter();
        new Invocation(operation, [Value.Of(key), Value.Null]).Write(writer);
        Send(group.Name, Command(writer.ToArray(), isComposite: false), isLost: false);
    }
}
