using System.Collections.Frozen;
using System.Diagnostics;
using Csmr.Client;
using Csmr.Composition.Compiling;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Grains.Calls.Changes;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Calls;

/// <summary>
/// Executes calls: binds the arguments, runs the plan step by step, and makes the answer. <see cref="GroupClient"/> has each step executed by its group.
/// <see cref="CallStatus"/> says what each kind of answer promises.
/// </summary>
internal sealed class CallRunner : IInvoker, IServiceReader
{
    private readonly FrozenDictionary<string, OperationPlan> _operations;
    private readonly GroupClient _groups;
    private readonly GatewayOptions _options;
    private readonly KnownLocations _locations;
    private readonly ClockSuggestions _clocks = new();
    private readonly TentativeRate _tentativeRate = new();
    private readonly GatewaySession _session = new();
    private readonly WaitingCalls _waiting;
    private readonly LevelCheck _early;
    private readonly OfferedPlan _offered;
    private readonly Plan _plan;
    private readonly ISiloLevel _level;
    private readonly TransactionCompiler? _transactions;
    private readonly GroupReads _reads;
    private readonly ChangeCalls _changes;
    private Description? _description;

    /// <summary>Makes it.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="groups">The way to the groups.</param>
    /// <param name="locations">Where keys are that were moved.</param>
    /// <param name="options">The bounds.</param>
    /// <param name="clock">Goes on while keys are being moved.</param>
    /// <param name="level">The level that this silo has agreed to.</param>
    /// <param name="clients">Tells whether clients still wait; null if all callers end their calls themselves.</param>
    public CallRunner(
        Plan plan, GroupClient groups, KnownLocations locations, IOptions<GatewayOptions> options, TimeProvider clock, ISiloLevel level, ClientWaits? clients = null)
    {
        _operations = plan.Operations.ToFrozenDictionary(static operation => operation.Name, StringComparer.Ordinal);
        (_plan, _groups, _locations, _level) = (plan, groups, locations, level);
        _options = options.Value;
        _early = new LevelCheck(groups, level, clock);
        _waiting = new WaitingCalls(groups, _options, clock, clients);
        _offered = new OfferedPlan(plan, groups);
        _transactions = plan.AllowsTransactions ? new TransactionCompiler(plan) : null;
        _reads = new GroupReads(plan);
        _changes = new ChangeCalls(plan, groups, _early, clock);
    }

    /// <inheritdoc cref="WaitingCalls.FindWaiters"/>
    public WaitingClient[] FindWaiters(GroupId group, string key) => _waiting.FindWaiters(group, key);

    /// <inheritdoc/>
    public byte[] Describe()
    {
        var (plan, level) = (_offered.Now.Plan, _level.Current.Level);
        if (_description is not { } known || !ReferenceEquals(known.Plan, plan) || known.Level != level)
        {
            _description = known = new Description(plan, level, OperationsJson.Describe(plan, level));
        }

        return known.Json;
    }

    /// <inheritdoc/>
    public ValueTask<InvocationReply> InvokeAsync(InvocationRequest request, string? caller = null, CancellationToken cancellationToken = default)
    {
        if (request.Operation == ChangeRequest.OperationName)
        {
            return new(ReadChangesAsync(request, cancellationToken));
        }

        if (_transactions is null || request is not { Operation: TransactionCompiler.OperationName, Service: null })
        {
            return InvokeAsync(request, _operations.GetValueOrDefault(request.Operation), caller, cancellationToken);
        }

        if (request.Arguments.Length > TransactionCompiler.BytesMax)
        {
            return new(CallReplies.TooLarge(TransactionCompiler.BytesMax));
        }

        return _transactions.TryCompile(request.Arguments, out var transaction, out var problem)
            ? InvokeAsync(request with { Arguments = [] }, transaction, caller, cancellationToken)
            : new(CallReplies.InvalidArgument(problem.Code, problem.Argument, problem.Message));
    }

    /// <inheritdoc/>
    public IChangeReader? TryFollowChanges() => _waiting.TryTakePlace() ? new ChangeReader(_changes, _options, _waiting.FreePlace) : null;

    /// <inheritdoc/>
    public ValueTask<InvocationReply> ReadAsync(GroupId group, string operation, byte[] arguments, GroupId? at, CancellationToken cancellationToken = default) =>
        InvokeAsync(new InvocationRequest { Operation = operation, Arguments = arguments }, _reads.Find(group, operation, at), null, cancellationToken);

    private ValueTask<InvocationReply> InvokeAsync(InvocationRequest request, OperationPlan? plan, string? caller, CancellationToken cancellationToken) =>
        request.WaitWhile is null ? InvokeAsync(request, plan, caller, null, cancellationToken) : new(WaitAsync(request, plan, caller, cancellationToken));

    private Task<InvocationReply> ReadChangesAsync(InvocationRequest request, CancellationToken cancellationToken) =>
        _waiting.AdmitAsync(() => _changes.RunAsync(request.Arguments, _options.GetTimeoutMs(request.TimeoutMs), cancellationToken));

    private Task<InvocationReply> WaitAsync(InvocationRequest request, OperationPlan? plan, string? caller, CancellationToken cancellationToken)
    {
        // If an Orleans client gives up a call, the try under way still ends. The client hears what the try took (a lock, a job), and gives it back.
        var ofTries = request.Caller is null ? cancellationToken : CancellationToken.None;
        return _waiting.RunAsync(request, attempt => InvokeAsync(request, plan, caller, attempt, ofTries), cancellationToken);
    }

    private ValueTask<InvocationReply> InvokeAsync(InvocationRequest request, OperationPlan? plan, string? caller, WaitingTry? attempt, CancellationToken cancellationToken)
    {
        if (plan is null
            || (request.Service is { } service && !string.Equals(service, plan.Service, StringComparison.Ordinal)))
        {
            // Unknown names are not measured: each would be a series of its own.
            return new(CallReplies.UnknownOperation(_plan, request));
        }

        return CallTrace.IsOn ? TraceAsync(request, caller, plan, attempt, cancellationToken) : CallAsync(request, caller, plan, attempt, cancellationToken);
    }

    private async ValueTask<InvocationReply> TraceAsync(
        InvocationRequest request, string? caller, OperationPlan plan, WaitingTry? attempt, CancellationToken cancellationToken)
    {
        using var span = CallTrace.StartCall(plan, request.TraceParent);
        var reply = await CallAsync(request, caller, plan, attempt, cancellationToken);
        span?.SetTag("csmr.outcome", reply.Status.ToString()).SetTag("csmr.request_id", reply.RequestId);

        // By OpenTelemetry's conventions, a caller's mistake and a refusal are no errors of a server.
        if (reply.Status is CallStatus.Overloaded or CallStatus.Unavailable or CallStatus.OutcomeUnknown or CallStatus.Fault)
        {
            span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", reply.Code);
        }

        return reply;
    }

    // Not asynchronous itself, so that the state of a waiting call is in memory once.
    private ValueTask<InvocationReply> CallAsync(
        InvocationRequest request, string? caller, OperationPlan plan, WaitingTry? attempt, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        if (Refuse(request, caller, plan, attempt, out var arguments, out var identity) is { } refusal)
        {
            return new(Measured(plan, refusal, start));
        }

        var run = new PlanRun(plan, arguments, _locations);
        return plan.VersionMax > MachineDefinition.FirstVersion || plan.TakesStepsBack
            ? CallIfEnabledAsync(request, plan, attempt, run, identity, start, cancellationToken)
            : CallAsync(request, plan, attempt, run, identity, start, cancellationToken);
    }

    private async ValueTask<InvocationReply> CallIfEnabledAsync(
        InvocationRequest request, OperationPlan plan, WaitingTry? attempt, PlanRun run, RequestIdentity identity, long start, CancellationToken cancellationToken) =>
        await _early.RefuseAsync(plan, run, GetDeadline(request, attempt, start), cancellationToken) is { } refusal
            ? Measured(plan, refusal, start)
            : await CallAsync(request, plan, attempt, run, identity, start, cancellationToken);

    private ValueTask<InvocationReply> CallAsync(
        InvocationRequest request, OperationPlan plan, WaitingTry? attempt, PlanRun run, RequestIdentity identity, long start, CancellationToken cancellationToken)
    {
        attempt?.IsRead = plan.Access == OperationAccess.Read;
        attempt?.ChangesNothing = plan.ChangesNothing;
        var timeoutMs = _options.GetTimeoutMs(request.TimeoutMs);

        // Code that may throw comes before the session begins the call. A number that begins and never ends would keep all later answers at the groups.
        var progress = new CallProgress(plan, request.IsExplained, attempt);
        if (identity.IsRepeatable && plan.Access == OperationAccess.Update && (attempt is null || !plan.ChangesNothing))
        {
            identity = identity with { FirstStep = (attempt?.Number ?? 0) * plan.Steps.Count };
        }
        else
        {
            // A read has an id of its own: if a group had to order it, its answer would be kept under the key, and a repetition could get an older answer than other clients have by then.
            var sequence = _session.Begin(out var acknowledgedBelow);
            var keptMs = timeoutMs + _options.ExpiryMarginMs;
            var expiresAtMs = plan.Access == OperationAccess.Read ? 0 : request.ExpiresAtMs;
            var retention = expiresAtMs > 0 ? default : new ResultRetention(keptMs, keptMs);
            identity = new RequestIdentity(
                _session.Id, sequence, acknowledgedBelow, expiresAtMs, retention, IsCallerSession: false, IsRepeatable: false);
        }

        return RunAsync(plan, run, progress, identity, request.AgeMsMax, start, GetDeadline(request, attempt, start), cancellationToken);
    }

    // The time that a call has waited for the levels of its groups counts too.
    private long GetDeadline(InvocationRequest request, WaitingTry? attempt, long start) =>
        attempt?.Deadline ?? Environment.TickCount64 + _options.GetTimeoutMs(request.TimeoutMs) - (long)Stopwatch.GetElapsedTime(start).TotalMilliseconds;

    /// <summary>Binds the arguments and makes the call's identity, or says why the call is refused.</summary>
    private InvocationReply? Refuse(
        InvocationRequest request, string? caller, OperationPlan plan, WaitingTry? attempt, out Value[] arguments, out RequestIdentity identity)
    {
        (arguments, identity) = ([], default);
        if (plan.RemovedReason is { } reason)
        {
            return CallReplies.RemovedOperation(plan.Name, reason);
        }

        if (request.Arguments.Length > _options.ArgumentsBytesMax)
        {
            return CallReplies.TooLarge(_options.ArgumentsBytesMax);
        }

        if (!ArgumentBinder.TryBind(plan.Parameters, request.Arguments, out var bound, out var problem))
        {
            return CallReplies.InvalidArgument(problem.Code, problem.Argument, problem.Message);
        }

        arguments = bound;
        if (CallIdentity.TryMake(request, caller, _options, out identity) is { } flaw)
        {
            return CallReplies.InvalidArgument("request-id", flaw.Argument, flaw.Message);
        }

        if (request.AgeMsMax != 0 && plan.Access == OperationAccess.Update)
        {
            return CallReplies.InvalidArgument("max-age", "max-age", $"'{plan.Name}' changes state. Only operations that read may be answered from an older state: call it without a maximum age.");
        }

        return attempt is not null && request.AgeMsMax != 0
            ? CallReplies.InvalidArgument("wait-while", "wait-while", "A call cannot wait for a change and take an older state: leave out the maximum age, or what it waits for.")
            : null;
    }

    private async ValueTask<InvocationReply> RunAsync(
        OperationPlan plan, PlanRun run, CallProgress progress, RequestIdentity identity, int ageMsMax, long start, long deadline, CancellationToken cancellationToken)
    {
        try
        {
            // A caller that accepts older states accepts states of different moments.
            if (ageMsMax <= 0 && AtomicCall.IsNeeded(plan, run))
            {
                return Measured(plan, await new AtomicCall(plan, run, progress, identity, _groups, _clocks, _tentativeRate).RunAsync(deadline, cancellationToken), start);
            }

            while (run.TryNext(out var step))
            {
                var result = await _groups.SendAsync(step, MustBeOrdered(plan, step, identity), identity, ageMsMax, deadline, cancellationToken);
                step = run.Relocate(step, result.Location);
                if (result.Outcome is not { } outcome)
                {
                    return Measured(plan, CallReplies.BrokenOff(identity, run, progress, step, result), start);
                }

                progress.Add(step, result);
                if (result.IsKept)
                {
                    progress.CheckLease(step.Index, outcome, _groups.FindTimeMs(result));
                }

                run.Answer(outcome);
            }

            return Measured(plan, CallReplies.Of(plan, identity, run, progress), start);
        }
        finally
        {
            if (!identity.IsRepeatable)
            {
                _session.End(identity.Sequence);
            }
        }
    }

    private static InvocationReply Measured(OperationPlan plan, InvocationReply reply, long start)
    {
        GrainMeter.NoteCall(plan.Name, reply.Status, start);
        return reply;
    }

    /// <summary>
    /// Whether a step goes through the log. Updates do. So do the reads of a call that changes state and can be repeated:
    /// a repetition must see what the first try saw, because its later steps would differ otherwise.
    /// </summary>
    private static bool MustBeOrdered(OperationPlan plan, in StepCall step, in RequestIdentity identity) =>
        step.Invocation.Operation.Access == OperationAccess.Update || (identity.IsRepeatable && plan.Access == OperationAccess.Update);

    private sealed record Description(Plan Plan, int Level, byte[] Json);
}
