using System.Diagnostics;
using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Calls.Changes;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Calls;

/// <summary>
/// Takes the calls of this gateway. <see cref="CallBinder"/> makes a <see cref="Call"/> of each request, and <see cref="StepRunner"/> has
/// its steps executed. <see cref="CallStatus"/> says what each kind of answer promises.
/// </summary>
internal sealed class CallRunner : IInvoker, IServiceReader
{
    private readonly Plan _plan;
    private readonly GatewayOptions _options;
    private readonly TimeProvider _clock;
    private readonly CallBinder _binder;
    private readonly StepRunner _steps;
    private readonly WaitingCalls _waiting;
    private readonly OverloadCheck _overload;
    private readonly LevelCheck _levels;
    private readonly BuildCheck _builds;
    private readonly IndexCheck _indexes;
    private readonly IndexReads _indexReads;
    private readonly RoomCheck _room;
    private readonly WideCalls _wideCalls;
    private readonly OfferedPlan _offered;
    private readonly GroupReads _reads;
    private readonly ChangeCalls _changes;
    private readonly RestoreGate? _gate;
    private readonly UnreadySpares _spares;
    private Description? _description;

    public CallRunner(
        Plan plan,
        GroupClient groups,
        KnownLocations locations,
        IOptions<GatewayOptions> options,
        TimeProvider clock,
        ISiloLevel level,
        GatewayStart start,
        ClientWaits? clients = null,
        RestoreGate? gate = null)
    {
        (_plan, _options, _clock, _gate) = (plan, options.Value, clock, gate);
        _binder = new CallBinder(plan, locations, _options.Limits, clock) { Level = level };
        _spares = new UnreadySpares(groups);
        _steps = new StepRunner(groups);
        _waiting = new WaitingCalls(groups, _options, clock, clients);
        _overload = new OverloadCheck(groups, locations);
        _levels = new LevelCheck(groups, level, start, clock);
        _builds = new BuildCheck(groups, clock);
        _indexes = new IndexCheck(groups, clock);
        _indexReads = new IndexReads(groups, _steps, clock);
        _room = new RoomCheck(groups, _steps.Session, clock);
        _wideCalls = new WideCalls(groups, _options.ServersInProcess, clock);
        _offered = new OfferedPlan(plan, groups);
        _reads = new GroupReads(plan);
        _changes = new ChangeCalls(plan, groups, gate, clock, _options.ProjectionsFile);
        (Notable, Lengths) = (new NotableCalls(clock), new QueueLengths(plan, clock));
        Workers = new QueueWorkers(plan, clock);
    }

    public NotableCalls Notable { get; }

    public QueueLengths Lengths { get; }

    public QueueWorkers Workers { get; }

    public KnownProjections Projections => _changes.Projections;

    /// <inheritdoc cref="GroupFeed.Erase"/>
    public void EraseChanges() => _changes.EraseCopies();

    public ValueTask<InvocationReply> InvokeAsync(
        InvocationRequest request, string? caller = null, CancellationToken cancellationToken = default) =>
        request.Operation == ChangeRequest.OperationName
            ? new(ReadChangesAsync(request, cancellationToken))
            : InvokeAsync(_binder, request, caller, mayCall: null, cancellationToken);

    public ValueTask<InvocationReply> InvokeAsync(
        InvocationRequest request, string caller, Func<OperationPlan, bool> mayCall, CancellationToken cancellationToken) =>
        request.Operation == ChangeRequest.OperationName
            ? new(ReadChangesAsync(request, cancellationToken))
            : InvokeAsync(_binder, request, caller, mayCall, cancellationToken);

    /// <summary>Executes one of the operations that a binder knows. Unknown names are not measured: each would be a series.</summary>
    public ValueTask<InvocationReply> InvokeAsync(
        CallBinder binder, InvocationRequest request, string? caller, Func<OperationPlan, bool>? mayCall, CancellationToken gone) =>
        binder.TryFind(request.ToCallRequest(caller, _options), out var operation, out var refusal)
            ? BeginAsync(binder, _spares.LeaveOut(operation), request, caller, mayCall, gone)
            : new(refusal.ToInvocationReply());

    /// <summary>Executes an operation that the gateway has made for this call.</summary>
    public ValueTask<InvocationReply> InvokeAsync(OperationPlan operation, InvocationRequest request, string? caller) =>
        BeginAsync(_binder, operation, request, caller, mayCall: null, CancellationToken.None);

    public ValueTask<InvocationReply> ReadAsync(
        GroupId group, string operation, byte[] arguments, GroupId? at, CancellationToken cancellationToken = default)
    {
        if (_reads.Find(group, operation, at) is not { } read)
        {
            return new(CallReplies.UnknownOperation(_plan, service: null, operation).ToInvocationReply());
        }

        var request = new InvocationRequest { Operation = operation, Arguments = arguments };
        return BeginAsync(_binder, read, request, caller: null, mayCall: null, cancellationToken);
    }

    /// <summary>Measures the queues that may have changed. These reads do not count as calls.</summary>
    public Task MeasureQueuesAsync(CancellationToken cancellationToken) => Lengths.MeasureAsync(async (group, arguments) =>
    {
        var request = new InvocationRequest { Operation = "queues", Arguments = arguments }.ToCallRequest(caller: null, _options);
        if (_gate?.Refusal is not null
            || _reads.Find(group, "queues", at: null) is not { } read
            || !_binder.TryBind(read, request, cancellationToken, out var call, out _)
            || (LevelCheck.IsNeeded(call.Plan) && await _levels.RefuseAsync(call) is not null))
        {
            return null;
        }

        var reply = await _steps.RunAsync(call);
        return reply.Status == CallStatus.Done ? reply.Body : null;
    });

    public IChangeReader? TryFollowChanges() => _waiting.TryTakePlace() ? new ChangeReader(_changes, _options, _waiting.FreePlace) : null;

    /// <inheritdoc cref="WaitingCalls.FindWaiters"/>
    public WaitingClient[] FindWaiters(GroupId group, string key) => _waiting.FindWaiters(group, key);

    public byte[] Describe()
    {
        var plan = _offered.Now.Plan;
        if (_description is not { } known || !ReferenceEquals(known.Plan, plan))
        {
            _description = known = new Description(plan, OperationsJson.Describe(plan));
        }

        return known.Json;
    }

    private ValueTask<InvocationReply> BeginAsync(
        CallBinder binder,
        OperationPlan operation,
        InvocationRequest request,
        string? caller,
        Func<OperationPlan, bool>? mayCall,
        CancellationToken cancellationToken)
    {
        // If an Orleans client gives up a wait, the try under way still ends. The client hears what the try took, and gives it back.
        var abandoned = request is { WaitWhile: not null, Caller: not null } ? CancellationToken.None : cancellationToken;
        var begunAt = _clock.GetTimestamp();
        var asked = request.ToCallRequest(caller, _options) with { MayCall = mayCall };
        if (!binder.TryBind(operation, asked, abandoned, out var call, out var refusal))
        {
            using var span = CallTrace.StartCall(operation, request.TraceParent);
            return new(Report(operation, refusal, begunAt, span));
        }

        return request.WaitWhile is null ? RunAsync(call, request, begunAt) : new(WaitAsync(call, request, cancellationToken));
    }

    private async ValueTask<InvocationReply> RunAsync(Call call, InvocationRequest request, long begunAt)
    {
        var isUntraced = request.TraceParent is null && ClientTelemetry.IsRoutine(request.Operation, request.WaitWhile, request.Worker);
        using var span = isUntraced ? null : CallTrace.StartCall(call.Plan, request.TraceParent);
        call.Trace = CallTrace.FindKept(call.Plan, span?.Id ?? request.TraceParent);
        if (_gate?.Refusal is { } closed)
        {
            return Report(call.Plan, closed, begunAt, span);
        }

        if (_overload.FindGroup(call) is { } overloaded)
        {
            return Report(call.Plan, _steps.Refuse(call, overloaded), begunAt, span);
        }

        using var body = request.Arguments.Length > BodyRoom.SmallBytes ? BodyRoom.OfCalls.Begin(call.Plan.UniqueName) : null;
        if (body?.TryTake(request.Arguments.Length) == false)
        {
            return Report(call.Plan, CallReplies.Overloaded(BodyRoom.Refusal), begunAt, span);
        }

        if (LevelCheck.IsNeeded(call.Plan) && await _levels.RefuseAsync(call) is { } refusal)
        {
            return Report(call.Plan, refusal, begunAt, span);
        }

        var needed = _wideCalls.CountPlaces(call);
        var tooWide = needed > 0 ? _wideCalls.RefusePage(call) : null;
        using var places = needed > 0 && tooWide is null ? await _wideCalls.TakeAsync(call, needed) : null;
        if (needed > 0 && places is null)
        {
            return Report(call.Plan, tooWide ?? WideCalls.Refusal, begunAt, span);
        }

        var reply = (_builds.IsNeeded ? await _builds.RefuseAsync(call) : null)
            ?? (_indexes.IsNeeded(call.Plan) ? await _indexReads.TryReadAsync(call) ?? await _indexes.RefuseAsync(call) : null)
            ?? (KnownShortage.MayExist ? await _room.RefuseAsync(call) : null)
            ?? await _steps.RunAsync(call);
        if (KnownShortage.MayExist)
        {
            _room.NoteEnd(call);
        }

        Workers.Note(call, request.Worker);
        return Report(call.Plan, reply, begunAt, span);
    }

    private Task<InvocationReply> WaitAsync(Call call, InvocationRequest request, CancellationToken cancellationToken) =>
        _waiting.RunAsync(call, request, attempt => RunAsync(attempt, request, _clock.GetTimestamp()), cancellationToken);

    private Task<InvocationReply> ReadChangesAsync(InvocationRequest request, CancellationToken cancellationToken) =>
        _waiting.AdmitAsync(() => _changes.RunAsync(request.Arguments, _options.GetTimeout(request.TimeoutMs), cancellationToken));

    private InvocationReply Report(OperationPlan operation, in CallReply reply, long begunAt, Activity? span)
    {
        var (name, duration) = (operation.UniqueName, _clock.GetElapsedTime(begunAt));
        GrainMeter.NoteCall(name, reply.Status, duration);
        Notable.Note(name, reply.Status, duration);
        Lengths.NoteCall(operation);
        span?.SetTag("csmr.outcome", reply.Status.ToString()).SetTag("csmr.request_id", reply.RequestId);

        // By OpenTelemetry's conventions, a caller's mistake and a refusal are no errors of a server.
        if (reply.Status is CallStatus.Overloaded or CallStatus.Unavailable or CallStatus.OutcomeUnknown or CallStatus.Fault)
        {
            span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", reply.Code);
        }

        return reply.ToInvocationReply();
    }

    private sealed record Description(Plan Plan, byte[] Json);
}
