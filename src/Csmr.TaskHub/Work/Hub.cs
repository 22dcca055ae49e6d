using Csmr.Client.Hosting;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Microsoft.Extensions.Logging;

namespace Csmr.TaskHub.Work;

/// <summary>
/// Brings the work of the machine <c>workflow</c> to workers, and their results back (<c>docs/inside/workflows.md</c>). It stores nothing,
/// so any number of hubs can serve one cluster. Only leases follow the host's clock, because a test may hold that still.
/// </summary>
internal sealed partial class Hub : IAsyncDisposable
{
    private static readonly TimeSpan RenewalTick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PauseAfterDefect = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly ILogger _log;
    private readonly Task[] _loops;

    /// <summary>Starts a hub.</summary>
    /// <exception cref="InvalidOperationException">The manifest has no workflows.</exception>
    public Hub(IWorkflowHost host, ILogger log)
    {
        var service = host.Workflows ?? throw new InvalidOperationException(
            "The manifest has no workflows. Add a service for them: 'workflows: {machine: workflow, calls: [YOUR-SERVICE]}'.");
        _log = log;
        Stopping = _stopping.Token;
        Machine = new MachineCalls(host);
        Held = new HeldWork(Machine, Workers, host.Time, cause => LogDefect(log, cause));
        Completions = new Completions(this);
        Workers.Add(new OperationCaller(this, service).ToWorker());
        _loops = [RepeatAsync(RenewAsync), .. service.Groups.Select(group => RepeatAsync(new WorkFinder(this, group).RunOnceAsync))];
    }

    public CancellationToken Stopping { get; }

    public MachineCalls Machine { get; }

    public Workers Workers { get; } = new();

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
        return call.RunAsync(HubOperations.Accept, MachineCalls.Begin(instance)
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

    private Task RenewAsync(CancellationToken stopping)
    {
        Held.RenewAll();
        return Task.Delay(RenewalTick, stopping);
    }

    private Task RepeatAsync(Func<CancellationToken, Task> round) => Task.Run(async () =>
    {
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await round(Stopping);
            }
            catch (Exception cause)
            {
                // At a stop, the gateway fails the last calls in many ways.
                if (!Stopping.IsCancellationRequested)
                {
                    LogDefect(_log, cause);
                }

                await Task.Delay(PauseAfterDefect, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    });
}
