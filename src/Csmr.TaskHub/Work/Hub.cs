using Csmr.Client.Hosting;
using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Microsoft.Extensions.Logging;

namespace Csmr.TaskHub.Work;

/// <summary>
/// Brings the work of the machine <c>workflow</c> to workers, and their results back (<c>docs/inside/workflows.md</c>). It stores nothing,
/// so any number of hubs can serve one cluster. Only leases follow the host's clock.
/// </summary>
internal sealed partial class Hub : IAsyncDisposable
{
    private static readonly TimeSpan RenewalTick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PauseAfterDefect = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly IWorkflowHost _host;
    private readonly ILogger _log;
    private readonly Task[] _loops;

    /// <summary>Starts a hub.</summary>
    /// <exception cref="InvalidOperationException">The manifest has no workflows.</exception>
    public Hub(IWorkflowHost host, ILogger log, HubClock? clock = null)
    {
        var service = host.Workflows ?? throw new InvalidOperationException(
            "The manifest has no workflows. Add a service for them: 'workflows: {machine: workflow, calls: [YOUR-SERVICE]}'.");
        _host = host;
        _log = log;
        Clock = clock ?? HubClock.Real;
        Stopping = _stopping.Token;
        Machine = new MachineCalls(host);
        Workers = new Workers(Clock.Time);
        Held = new HeldWork(Machine, Workers, host.Time, Clock.Time, NoteDefect);
        Completions = new Completions(this);
        Workers.Add(new OperationCaller(this, service).ToWorker());
        _loops = [RepeatAsync(RenewAsync), .. service.Groups.Select(group => RepeatAsync(new WorkFinder(this, group).RunOnceAsync))];
    }

    public CancellationToken Stopping { get; }

    public HubClock Clock { get; }

    public MachineCalls Machine { get; }

    public Workers Workers { get; }

    public HeldWork Held { get; }

    public Completions Completions { get; }

    public TakingCall BeginCall() => new(Machine, Workers, Held);

    /// <summary>Gives an instance an event from a client.</summary>
    /// <param name="replaces">For a start: the statuses in which an instance with the id is replaced; null if it must have ended.</param>
    public Task AcceptAsync(string instance, WorkflowEvent sent, IEnumerable<WorkflowStatus>? replaces = null)
    {
        var call = BeginCall();
        var takesTurn =
            sent.Type == EventTypes.Started && call.TryReserve(new WorkType(WorkKind.Turn, sent.Name ?? "", sent.Version ?? ""));
        var operation = sent.Type is EventTypes.Started or EventTypes.Raised ? WorkflowSteps.AcceptData : HubOperations.Accept;
        return call.RunAsync(operation, MachineCalls.Begin(instance)
            .Add("event", sent.ToJson())
            .Add("replaces", replaces is null ? null : MachineCalls.ToList(replaces))
            .Add("takesTurn", takesTurn));
    }

    public async ValueTask DisposeAsync()
    {
        if (!Stopping.IsCancellationRequested)
        {
            await _stopping.CancelAsync();
            await Task.WhenAll(_loops);
            _stopping.Dispose();
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The task hub has met a defect. It tries again.")]
    private static partial void LogDefect(ILogger logger, Exception cause);

    private void NoteDefect(Exception cause)
    {
        LogDefect(_log, cause);
        _host.CountDefect();
    }

    private Task RenewAsync(CancellationToken stopping)
    {
        Held.RenewAll();
        return Clock.PauseAsync(RenewalTick, stopping);
    }

    private Task RepeatAsync(Func<CancellationToken, Task> round) => Clock.RunAsync(async () =>
    {
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await round(Stopping);

                // A round may end on the thread that has freed a permit.
                await Task.Yield();
            }
            catch (Exception cause)
            {
                // At a stop, the gateway fails the last calls in many ways.
                if (!Stopping.IsCancellationRequested)
                {
                    NoteDefect(cause);
                }

                await Clock.PauseAsync(PauseAfterDefect, Stopping);
            }
        }
    });
}
