using System.Diagnostics;
using Csmr.Calls;
using Csmr.Calls.Messages;
using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Replication.Changes;
using Csmr.Replication.Messages;

namespace Csmr.Client.InMemory;

/// <summary>Executes calls with the binder and the runner of a server's gateway. Not thread-safe.</summary>
internal sealed class MemoryGateway
{
    // Entities may send each other messages for ever.
    private const int HopsMax = 100;

    private readonly Plan _plan;
    private readonly FirstLocations _locations;
    private readonly TimeProvider _clock;
    private readonly DeliveryPlanner _deliveries;
    private readonly MemoryGroups _groups;
    private readonly CallBinder _binder;
    private readonly StepRunner _steps;
    private readonly WorkflowBinding? _workflows;

    public MemoryGateway(Plan plan, TimeProvider clock)
    {
        (_plan, _groups) = (plan, new MemoryGroups(plan, clock));
        _locations = new FirstLocations(plan);
        _binder = new CallBinder(plan, _locations, CallLimits.Default with { ArgumentsBytesMax = int.MaxValue }, clock);
        _steps = new StepRunner(_groups);
        _clock = clock;
        _deliveries = new DeliveryPlanner(plan, _locations);
        _workflows = WorkflowBinding.Of(plan, _locations, CallLimits.Default, clock);
    }

    public WorkflowService? Workflows => _workflows?.Service;

    /// <summary>The exception of a state machine in the last call.</summary>
    public Exception? Fault => _groups.Fault;

    /// <summary>Executes a call, or the next try of a call that waits.</summary>
    /// <param name="request">The call.</param>
    /// <param name="tries">How many of its tries have got the unwanted answer.</param>
    /// <param name="hasWritten">Whether waiting calls are woken, as a replica would wake them.</param>
    public CallReply Execute(in CallRequest request, ref int tries, out bool hasWritten)
    {
        hasWritten = _groups.Advance() | DeliverMessages();
        _groups.Fault = null;
        if (request.Operation == ChangeRequest.OperationName)
        {
            return ReadChanges(request.Arguments);
        }

        var binder = request.Service == WorkflowSteps.Service ? _workflows?.Binder ?? _binder : _binder;
        if (!binder.TryFind(request, out var operation, out var reply)
            || !binder.TryBind(operation, request, CancellationToken.None, out var bound, out reply))
        {
            return reply;
        }

        Call call;
        do
        {
            call = request.WaitWhile is { } tag ? bound.BeginTry(tag, tries++) : bound;
            reply = Run(call);
        }
        while (reply.IsUnwanted && call.Try!.IsReplayed);

        hasWritten |= call.Run.Trace.Zip(operation.Steps)
            .Any(static step => step.First is { State: StepState.Done, Outcome: { } answer } && step.Second.Operation.HasChanged(answer));
        return reply;
    }

    private CallReply Run(Call call)
    {
        var running = _steps.RunAsync(call);
#pragma warning disable VSTHRD002 // The task is complete.
        return running.IsCompleted ? running.Result : throw new UnreachableException("Groups in memory answer at once.");
#pragma warning restore VSTHRD002
    }

    /// <summary>Returns whether messages were due.</summary>
    private bool DeliverMessages()
    {
        var hops = 0;
        for (; hops < HopsMax && _groups.Senders.Any(); hops++)
        {
            foreach (var round in _groups.Senders.SelectMany(sender => _deliveries.Begin(GroupOutboxes.Capture(sender), sender.TimeMs)))
            {
                round.Batches.ForEach(batch => Run(MessagePlans.Bind(round.ToPlan(batch), _locations, _clock)));
                _deliveries.End(round);
            }
        }

        // Messages that never end must not keep the waiting calls busy.
        return hops is > 0 and < HopsMax;
    }

    private CallReply ReadChanges(byte[] arguments)
    {
        if (!ChangeRequest.TryRead(_plan, arguments, out var request, out var problem)
            || Follower.Create(request.Store.All, request.Prefix, request.After) is not { } follower)
        {
            problem ??= ChangeRequest.NoId;
            return CallReplies.InvalidArgument(problem.Code, problem.Argument, problem.Message);
        }

        foreach (var (i, query) in follower.Ask())
        {
            follower.Take(i, ChangePage.Read(_groups.Read(request.Store.All.Holders[i], query.Pack()).Outcome!.Fields[0].AsJson()));
        }

        var isUnwanted = !follower.HasEvents && request.Wait > TimeSpan.Zero;
        return new CallReply(CallStatus.Done, Certainty.Done) { Body = follower.Finish(), IsUnwanted = isUnwanted };
    }
}
