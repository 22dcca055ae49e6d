using System.Text.Json;
using Csmr.Client;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;

namespace Csmr.TaskHub.Work;

/// <summary>Waits for ready work in one group, and takes what the workers have room for.</summary>
internal sealed class WorkFinder(Hub hub, GroupId group)
{
    private const int HintsAtOnce = 64;
    private const int HintsMax = 1000;

    // A take waits if an atomic call holds its key. Other work goes on without it.
    private static readonly TimeSpan TakeWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<WorkId, Task> _taking = [];

    public async Task RunOnceAsync(CancellationToken stopping)
    {
        var takes = (await FindAsync(stopping)).Select(TakeOnceAsync).ToList();
        await Task.WhenAll(takes).WaitAsync(TakeWait, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var ended in _taking.Where(static one => one.Value.IsCompleted).ToList())
        {
            _taking.Remove(ended.Key);
            await ended.Value;
        }
    }

    private static async Task EndWaitAsync(Task grown, CancellationTokenSource wait)
    {
        await grown.WaitAsync(wait.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await wait.CancelAsync();
    }

    private async Task<IEnumerable<JsonElement>> FindAsync(CancellationToken stopping)
    {
        var (wanted, grown) = hub.Workers.Describe();
        var arguments = MachineCalls.Begin()
            .Add("wanted", JsonMembers.ToList(wanted.Select(static filter => filter.ToJson())))
            .Add("limit", Math.Min(HintsAtOnce + _taking.Count, HintsMax));
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var ending = EndWaitAsync(grown, wait);
        try
        {
            return (await hub.Machine.WaitAsync(WorkflowSteps.NameHint(HubOperations.FindWork, group), arguments, wait.Token)).ListItems();
        }
        catch (Exception cause) when (cause is CsmrException or OperationCanceledException)
        {
            await Task.Delay(PauseAfterFailure, wait.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return [];
        }
        finally
        {
            await wait.CancelAsync();
            await ending;
        }
    }

    private Task TakeOnceAsync(JsonElement hint)
    {
        var id = WorkId.Read(hint);
        return _taking.GetValueOrDefault(id) ?? (_taking[id] = TakeAsync(id, WorkType.Read(hint)));
    }

    private async Task TakeAsync(WorkId id, WorkType type)
    {
        try
        {
            var call = hub.BeginCall();
            if (!await hub.Held.TryKeepAsync(id) && call.TryReserve(type, isAhead: false))
            {
                await call.RunAsync(HubOperations.Take, MachineCalls.Begin(id));
            }
        }
        catch (CsmrException)
        {
            await Task.Delay(PauseAfterFailure);
        }
    }
}
