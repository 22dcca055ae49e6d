using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Client.InMemory;

/// <summary>
/// A cluster in the memory of a test. It executes the operations of a manifest with the state machines that servers run, and answers as a cluster does. It has no replicas, no network and no disk.
/// Thread-safe.
/// </summary>
public sealed class InMemoryCluster : ICsmrCaller, IClusterCaller, IHealthCaller, IWorkflowHost
{
    private const string NoLeader = "The cluster in memory has no leader.";

    private static readonly TimeSpan TimeoutDefault = TimeSpan.FromSeconds(10);

    // Leases end without a call.
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly MemoryGateway _gateway;
    private readonly ClusterOperations _operations;
    private readonly List<PlannedFailure> _failures = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private InMemoryCluster(Plan plan, TimeProvider? time)
    {
        _time = time ?? TimeProvider.System;
        _gateway = new MemoryGateway(plan, _time);
        _operations = new ClusterOperations(() => Task.FromResult(OperationsJson.Describe(plan)), TimeoutDefault, _time);
    }

    /// <summary>
    /// Whether the cluster has a leader. While it is false, each call throws a <see cref="CsmrUnavailableException"/> and is not executed.
    /// </summary>
    public bool IsAvailable { get; set; } = true;

    /// <inheritdoc/>
    public JsonSerializerOptions SerializerOptions { get; private set; } = JsonArguments.Options;

    /// <inheritdoc/>
    TimeProvider IClusterCaller.Time => _time;

    /// <inheritdoc/>
    ClusterOperations IClusterCaller.Operations => _operations;

    /// <inheritdoc/>
    WorkflowService? IWorkflowHost.Workflows => _gateway.Workflows;

    /// <inheritdoc/>
    TimeProvider IWorkflowHost.Time => _time;

    /// <summary>Starts a cluster with the manifest of a server.</summary>
    /// <param name="path">The manifest's file. The assemblies that it names are loaded.</param>
    /// <param name="time">The clock for leases and time-outs, such as <c>FakeTimeProvider</c>; null for the real one.</param>
    /// <returns>The cluster, with empty services.</returns>
    /// <exception cref="InvalidOperationException">The manifest cannot be used. The message tells each error with its line.</exception>
    public static InMemoryCluster FromManifest(string path, TimeProvider? time = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return new InMemoryCluster(PlanFile.Read(path), time);
    }

    /// <summary>Starts a cluster with the text of a manifest.</summary>
    /// <param name="yaml">The text.</param>
    /// <param name="time">The clock for leases and time-outs, such as <c>FakeTimeProvider</c>; null for the real one.</param>
    /// <returns>The cluster, with empty services.</returns>
    /// <exception cref="InvalidOperationException">The manifest cannot be used. The message tells each error with its line.</exception>
    public static InMemoryCluster FromText(string yaml, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(yaml);
        return new InMemoryCluster(PlanFile.Parse(yaml), time);
    }

    /// <summary>Starts a cluster without a manifest. Each entity is one service, as in a server without a manifest.</summary>
    /// <param name="entities">The classes with <c>[Entity]</c>.</param>
    /// <param name="time">The clock for later calls and time-outs, such as <c>FakeTimeProvider</c>; null for the real one.</param>
    /// <returns>The cluster, with empty services.</returns>
    /// <exception cref="InvalidOperationException">A class cannot be an entity. The message tells why.</exception>
    public static InMemoryCluster FromEntities(IEnumerable<Type> entities, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(entities);
        return new InMemoryCluster(PlanFile.Describe([.. entities]), time);
    }

    /// <summary>Changes the JSON format of the application's values, as the option of the other clients does. Call it first.</summary>
    /// <param name="configure">Changes the usual format.</param>
    /// <returns>This cluster.</returns>
    public InMemoryCluster ConfigureJson(Action<JsonSerializerOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        SerializerOptions = JsonArguments.CreateFormat(configure);
        return this;
    }

    /// <summary>Lets a later call fail. Several failures come in the order in which they were given.</summary>
    /// <param name="failure">
    /// The exception: <c>new CsmrUnavailableException("no leader")</c>, or <c>new CsmrOutcomeUnknownException("time-out")</c>.
    /// </param>
    /// <param name="operation">The operation that fails; null for the next call of any operation.</param>
    /// <param name="isExecuted">Whether the call is executed before it fails, as if its answer was lost.</param>
    public void FailNext(Exception failure, string? operation = null, bool isExecuted = false)
    {
        ArgumentNullException.ThrowIfNull(failure);
        lock (_lock)
        {
            _failures.Add(new PlannedFailure(failure, operation, isExecuted));
        }
    }

    /// <summary>Starts a session. It is the owner of the locks that it takes. Its calls fail as others do: it does not repeat them.</summary>
    /// <returns>The session.</returns>
    public ICsmrCaller NewSession() => new InMemorySession(this);

    /// <inheritdoc/>
    public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) =>
        CallAsync(operation, arguments, options ?? CallOptions.None, session: null, cancellationToken);

    /// <inheritdoc/>
    Task<string[]> IHealthCaller.FindGroupsWithoutLeaderAsync(TimeSpan wait, CancellationToken cancellationToken) =>
        IsAvailable ? Task.FromResult<string[]>([]) : throw new CsmrUnavailableException(NoLeader);

    /// <inheritdoc/>
    Task<CallResult> IWorkflowHost.CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken) =>
        RepeatAsync(
            new CallRequest(operation, arguments) { Service = WorkflowSteps.Service, WaitWhile = waits ? AnswerTag.None : null },
            Deadline.After(TimeoutDefault, _time),
            cancellationToken);

    internal async Task<CallResult> CallAsync(
        string operation, object? arguments, CallOptions options, Session? session, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(operation);
        var timeout = CallOptions.GetTimeout(options, TimeoutDefault);
        options.Validate();
        var json = EnumArguments.Write(operation, arguments, SerializerOptions, options, out var enums);
        if (enums is not null)
        {
            json = await enums.WriteAsync(options, _operations, cancellationToken).ConfigureAwait(false);
        }

        var request = new CallRequest(operation, json)
        {
            Service = options.Service,
            IdempotencyKey = options.IdempotencyKey,
            Session = session?.Text,
            Sequence = session?.Begin() ?? 0,
            AcknowledgedBelow = session?.AcknowledgedBelow() ?? 0,
            IsExplained = options.IsExplained,
            AgeMsMax = options.AgeMax is null ? 0 : int.MaxValue,
            WaitWhile = options.WaitWhile,
        };
        try
        {
            return await RepeatAsync(request, Deadline.After(timeout, _time), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            session?.End(request.Sequence);
        }
    }

    private CallResult ToResult(in CallReply reply, Exception? fault) => reply.Status == CallStatus.Done
        ? new CallResult(reply.Body.AsSpan())
        {
            RequestId = reply.RequestId, IsReplayed = reply.IsReplayed, Steps = reply.Steps, Format = SerializerOptions,
        }
        : throw new CallFailure
        {
            Status = reply.Status,
            Certainty = reply.Certainty,
            Code = reply.Code,
            Message = reply.Message,
            Argument = reply.Argument,
            RequestId = reply.RequestId,
            Steps = reply.Steps,
            Cause = reply.Status == CallStatus.Fault ? fault : null,
        }.ToException();

    // A waiting call tries again after each write. It makes no pauses as a server does, because a test's clock may stand still.
    private async Task<CallResult> RepeatAsync(CallRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        for (var tries = 0; !cancellationToken.IsCancellationRequested;)
        {
            Task changed;
            var next = Deadline.After(LookAgain, _time);
            lock (_lock)
            {
                var reply = Execute(request, ref tries);
                if (!reply.IsUnwanted || deadline.IsOver)
                {
                    return ToResult(reply, _gateway.Fault);
                }

                changed = _changed.Task;
            }

            // A test may move its clock between the try and the start of the timer.
            var waiting = changed.WaitAsync(deadline.Left is var left && left < LookAgain ? left : LookAgain, _time, cancellationToken);
            if (!next.IsOver)
            {
                await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        throw new CsmrCanceledException(Certainty.NotDone, cancellationToken);
    }

    private CallReply Execute(CallRequest request, ref int tries)
    {
        if (!IsAvailable)
        {
            throw new CsmrUnavailableException(NoLeader);
        }

        var planned = _failures.Find(failure => failure.Operation is null || failure.Operation == request.Operation);
        if (planned is not null)
        {
            _failures.Remove(planned);
        }

        if (planned is { IsExecuted: false })
        {
            throw planned.Failure;
        }

        var reply = _gateway.Execute(request, ref tries, out var hasWritten);
        if (hasWritten)
        {
            var changed = _changed;
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            changed.SetResult();
        }

        return planned is null ? reply : throw planned.Failure;
    }

    /// <summary>A failure that a test has planned.</summary>
    private sealed record PlannedFailure(Exception Failure, string? Operation, bool IsExecuted);
}
