using System.Text.Json;
using Csmr.Client;
using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;

namespace Csmr.TaskHub.Work;

/// <summary>Waits for ready work in one group by a long poll, and takes what the workers have room for.</summary>
internal sealed class WorkFinder(Hub hub, GroupId group)
{
    private const int HintsAtOnce = 64;
    private const int HintsMax = 1000;
    private const int SuspectFrom = FailingWork.LostMax - 2;

    // A take waits if an atomic call holds its key. Other work goes on without it.
    private static readonly TimeSpan TakeWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(500);

    // In this time, the hub of another worker can take the work.
    private static readonly TimeSpan LeaveToOthers = TimeSpan.FromSeconds(1);

    private readonly Dictionary<WorkId, Task> _taking = [];

    public async Task RunOnceAsync(CancellationToken stopping)
    {
        var takes = (await FindAsync(stopping)).Select(TakeOnceAsync).ToList();
        await Task.WhenAll(takes).WaitAsync(TakeWait, hub.Clock.Time, stopping).ConfigureAwait(HubClock.Quietly);
        foreach (var ended in _taking.Where(static one => one.Value.IsCompleted).ToList())
        {
            _taking.Remove(ended.Key);
            await ended.Value;
        }
    }

    private async Task<IEnumerable<JsonElement>> FindAsync(CancellationToken stopping)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var wanted = hub.Workers.ListWanted(wait);
        var arguments = MachineCalls.Begin()
            .Add("wanted", JsonMembers.ToList(wanted.Select(static filter => filter.ToJson())))
            .Add("limit", Math.Min(HintsAtOnce + _taking.Count, HintsMax));
        try
        {
            return (await hub.Machine.WaitAsync(WorkflowSteps.NameHint(HubOperations.FindWork, group), arguments, wait.Token)).ListItems();
        }
        catch (Exception cause) when (cause is CsmrException or OperationCanceledException)
        {
            await hub.Clock.PauseAsync(PauseAfterFailure, wait.Token);
            return [];
        }
        finally
        {
            hub.Workers.Forget(wait);
        }
    }

    private Task TakeOnceAsync(JsonElement hint)
    {
        var id = WorkId.Read(hint);
        return _taking.GetValueOrDefault(id) ?? (_taking[id] = TakeAsync(id, hint));
    }

    private async Task TakeAsync(WorkId id, JsonElement hint)
    {
        var type = WorkType.Read(hint);
        var wasRejected = hint.FindNumber("rejected") > 0;
        var isSuspect = hint.FindNumber("lost") >= SuspectFrom && type.Kind != WorkKind.Operation;
        try
        {
            if (await hub.Held.TryKeepAsync(id, wasRejected))
            {
                return;
            }

            if (wasRejected && hub.Workers.HaveAllRejected(type))
            {
                await hub.Clock.PauseAsync(LeaveToOthers, hub.Stopping);
            }

            var call = hub.BeginCall();
            if (call.TryReserve(type, isSuspect ? Claim.Suspect : Claim.Waiting))
            {
                await call.RunAsync(HubOperations.Take, MachineCalls.Begin(id));
            }
            else if (isSuspect)
            {
                // The filters of the workers still ask for it, so the group would name it again at once.
                await hub.Clock.PauseAsync(LeaveToOthers, hub.Stopping);
            }
        }
        catch (CsmrException)
        {
            await hub.Clock.PauseAsync(PauseAfterFailure, hub.Stopping);
        }
    }
}
