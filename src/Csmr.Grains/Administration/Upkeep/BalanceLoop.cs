using System.Collections.Concurrent;
using Csmr.Administration.Balancing;
using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Silos;
using Csmr.Grains.Upkeep;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// Takes the steps that <see cref="BalancePlanner"/> chooses, one at a time, at the first node. A move of keys takes minutes, so it runs
/// beside the other steps. If two nodes balance for a moment, no harm is done (Z1).
/// </summary>
internal sealed partial class BalanceLoop(
    Plan plan, ClusterObserver observer, BalanceActions actions, SiloMap silos, ILocalSiloDetails self,
    IOptions<UpkeepOptions> options, LoopContext context, ILogger<BalanceLoop> logger)
    : BackgroundLoop("balance", OnFailure.Retry(options.Value.Period), context)
{
    private const int DoneKeptMax = 50;

    // After a failed step, the other groups get their turn.
    private const int PeriodsAfterFailure = 2;

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentQueue<BalanceStepAnswer> _done = [];
    private readonly ConcurrentDictionary<GroupId, (string Text, Deadline End)> _troubles = new();
    private volatile Split? _split;
    private GroupId[] _watched = [];

    public async Task<BalanceAnswer> DescribeAsync() =>
        BalanceReport.Of(await LookAsync([], []), plan.Balance is not null, self.Name, _split?.Step, [.. _done.Reverse()]);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        UpkeepMeter.ExpectSteps();
        return base.StartAsync(cancellationToken);
    }

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        var isDue = silos.FindFirst(plan.Nodes) == self.Name;
        (_watched, var pause) = isDue ? await StepAsync(_watched, stopping) : Rest();
        return pause;
    }

    protected override void OnEnded() => Rest();

    private (GroupId[] Watched, TimeSpan Pause) Rest()
    {
        UpkeepMeter.Forget(self.Name);
        return ([], options.Value.Period);
    }

    /// <summary>Looks at the cluster, and takes the next step if there is one.</summary>
    /// <param name="watched">The groups that are changing. They are asked more often than the others.</param>
    private async Task<(GroupId[] Watched, TimeSpan Pause)> StepAsync(GroupId[] watched, CancellationToken stopping)
    {
        var ended = _split is { Work.IsCompleted: true } split ? split.Step : null;
        var view = await LookAsync(watched, ended is null ? [] : [ended.Group.Id, ended.Into.Id]);
        _split = ended is null ? _split : null;
        var (step, obstacles) = BalancePlanner.Decide(view);
        UpkeepMeter.Note(self.Name, view, obstacles.Count);
        GroupId[] copying = [.. view.Groups.Where(BalanceReport.IsCopying).Select(static group => group.Id)];
        if (step is null)
        {
            // A round with a pause of one period would often miss the look by a moment.
            return (copying, copying.Length > 0 && ShortPause < options.Value.Period ? ShortPause : options.Value.Period / 4);
        }

        // Z4: a leader may have been pinned since the last look. So a step is taken only on a view of its group that is new.
        if (watched.Contains(step.Group.Id))
        {
            var work = TakeAsync(step, stopping);
            _split = step is SplitStep begun ? new Split(begun, work) : _split;
            if (step is not SplitStep)
            {
                await work;
            }
        }

        return ([.. copying, step.Group.Id], TimeSpan.Zero);
    }

    private async Task<BalanceView> LookAsync(GroupId[] again, GroupId[] moved)
    {
        var view = await observer.LookAsync(again, moved);
        return view with
        {
            IsMovingKeys = _split is not null,
            Groups =
            [
                .. view.Groups.Select(group =>
                    _troubles.TryGetValue(group.Id, out var trouble) && !trouble.End.IsOver
                        ? group with { Trouble = trouble.Text }
                        : group),
            ],
        };
    }

    private async Task TakeAsync(BalanceStep step, CancellationToken stopping)
    {
        LogStep(step.Group.Id.Name, step.Action, step.Reason);
        var error = await actions.TakeAsync(step, stopping);
        if (error is not null)
        {
            _troubles[step.Group.Id] =
                ($"could not {step.Action}: {error}", Deadline.After(options.Value.Period * PeriodsAfterFailure, Clock));
            LogFailed(step.Group.Id.Name, step.Action, error);
        }

        UpkeepMeter.NoteStep(step, isDone: error is null);
        _done.Enqueue(BalanceReport.Describe(step) with { AtMs = Clock.GetUtcNow().ToUnixTimeMilliseconds(), Error = error });
        if (_done.Count > DoneKeptMax)
        {
            _done.TryDequeue(out _);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Balancing {Group}: {Action} ({Reason})")]
    private partial void LogStep(string group, string action, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Balancing {Group}: could not {Action}: {Error}")]
    private partial void LogFailed(string group, string action, string error);

    private sealed record Split(SplitStep Step, Task Work);
}
