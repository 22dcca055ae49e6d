using Csmr.Calls;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Calls;

/// <inheritdoc cref="IWorkflowHost"/>
internal sealed class WorkflowHost(
    Plan plan, CallRunner calls, KnownLocations locations, IOptions<GatewayOptions> options, IClusterView view, TimeProvider clock,
    ISiloLevel level) : IWorkflowHost
{
    private const string LoopName = "task-hub";

    private readonly WorkflowBinding? _binding = Expect(WorkflowBinding.Of(plan, locations, options.Value.Limits, clock, level));
    private readonly RolloutCheck _rollout = new(plan, view);

    public WorkflowService? Workflows => _binding?.Service;

    public TimeProvider Time => clock;

    public void CountDefect() => GrainMeter.LoopFailures.Add(LoopName);

    public Task<bool> HasOtherBuildsAsync() => _rollout.HasOtherBuildsAsync();

    public async Task<CallResult> CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken)
    {
        var request = new InvocationRequest
        {
            Service = WorkflowSteps.Service,
            Operation = operation,
            Arguments = arguments,
            WaitWhile = waits ? AnswerTag.None : null,
        };
        var reply = await calls.InvokeAsync(_binding!.Binder, request, caller: null, mayCall: null, cancellationToken);
        if (reply.Status == CallStatus.Done)
        {
            return new CallResult(reply.Body.AsSpan());
        }

        var message = Explain(operation, reply);
        throw new CallFailure { Status = reply.Status, Certainty = reply.Certainty, Code = reply.Code, Message = message }.ToException();
    }

    private static WorkflowBinding? Expect(WorkflowBinding? binding)
    {
        if (binding is not null)
        {
            GrainMeter.LoopFailures.Expect(LoopName);
        }

        return binding;
    }

    // The user of an SDK does not know the operations of the machine.
    private string Explain(string operation, InvocationReply reply)
    {
        if (reply.Code != NamedCalls.NotEnabled || Workflows!.Calls.Contains(operation))
        {
            return reply.Message;
        }

        return "This needs a newer level. If all servers have the new release, run 'csmr upgrade finish'.";
    }
}
