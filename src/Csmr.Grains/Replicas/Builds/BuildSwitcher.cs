using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// While this replica leads, it has the group go over to its server's build as soon as all replicas run that (G2). Used within the log
/// grain's turns only.
/// </summary>
internal sealed class BuildSwitcher(
    ILogNode node, GroupPlan group, IBuilds builds, ExecutionQueue execution, LocalReplicas local, ReplicaReports reports,
    GroupClient groups, IGrainFactory grains, DutyRunner runner, TimeProvider clock)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SwitchLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    private readonly GatewaySession _session = new();
    private readonly SwitchOrder _order = new(group, local, groups, clock);
    private Deadline _nextTry;
    private string? _obstacle;
    private Task _trying = Task.CompletedTask;

    // Why the last switch that was sent has not begun. It stays during the next try, which would fail alike.
    private string? _delay;

    // Each try would convert the whole state again.
    private bool _wasRefused;

    public required BuildFit Fit { private get; init; }

    /// <summary>Whether it tries to switch the build.</summary>
    public bool HasWork => IsWanted && !_wasRefused && Refusal is null && !AwaitsFinish;

    private string? Named => execution.Build is ({ } code, true) ? code.Id : null;

    private string Running => group.BuildAt(node.InForce.Level)!;

    private bool IsWanted => node.Status.IsServing && execution.Build.Code is not null && Named != Running;

    // V12: the group takes no command before that.
    private bool HasFloor => node.InForce.Level >= Levels.Floor;

    // G12: until the upgrade is finished, the release of the group's level must be able to execute its log.
    private bool AwaitsFinish => HasFloor && node.InForce.Level < group.BuildLevel;

    private string? Obstacle
    {
        get
        {
            if (!HasFloor)
            {
                return $"the group has not reached level {Levels.Floor} yet";
            }

            return AwaitsFinish
                ? $"build {group.Build} needs level {group.BuildLevel} for {group.BuildLevelCause}. Run 'csmr upgrade finish'"
                : Refusal ?? _obstacle ?? _delay ?? _order.Obstacle;
        }
    }

    // The step from a build's earlier id to its other one brings no new code.
    private string? Refusal => group.BuildRefusal is { } finding && Named != group.EarlierBuild
        ? $"the check refuses build {group.Build}. {finding}"
        : null;

    public BuildStatus Describe() => new(Running, Named)
    {
        Missing = execution.MissingBuild,
        IsSwitching = IsWanted && Obstacle is null,
        Obstacle = IsWanted ? Obstacle : null,
        IsRefused = IsWanted && _wasRefused,
        Migration = execution.Migration,
        GoesLast = _order.GoesLast,
        Signatures = execution.Build is ({ } code, true) ? [.. code.ListShards(group.Id).SelectMany(ListSignatures)] : [],
    };

    public void Tick()
    {
        if (!IsWanted)
        {
            _obstacle = _wasRefused ? _obstacle : null;
            _delay = null;
        }
        else if (HasFloor && _trying.IsCompleted && HasWork && _nextTry.IsOver)
        {
            _trying = runner.RunAsync(DutyRunner.Build, () => TryAsync(execution.Build.Code!.Id, Running));
        }
    }

    private async Task TryAsync(string from, string to)
    {
        var members = node.Configuration.Members;
        var running = (await Task.WhenAll(members.Select(static member => member.Node).Distinct().Select(AskAsync))).ToDictionary();
        var behind = BuildSwitch.FindBehind(members, to, running.GetValueOrDefault);
        var reasons = behind.Select(name => running[name] is { } other ? $"{name} runs build {other}" : $"{name} does not answer");
        _obstacle = behind.Length > 0 && !local.HasAllNodes ? string.Join(", ", reasons) : null;
        if (behind.Length == 0 && IsWanted)
        {
            await SwitchAsync(from, to);
        }

        _nextTry = Deadline.After(Pause, clock);
    }

    private async Task<(string Node, string? Build)> AskAsync(string name) =>
        (name, (await AgreedLevels.HelloAsync(grains, name, AnswerLimit, clock))?.Builds?.GetValueOrDefault(group.Id.Name));

    private async Task SwitchAsync(string from, string to)
    {
        var (misfits, obstacle) = await CompareAsync(from);
        if (obstacle is not null)
        {
            _delay = obstacle;
            return;
        }

        // With all nodes in one process, the group that has the data ends the start.
        if (misfits.Values.FirstOrDefault(static one => one.IsOfOtherGroups) is { } misfit && !local.HasAllNodes)
        {
            Refuse(from, to, misfit.Text);
            return;
        }

        if (execution.Build is ({ } code, true) && !await _order.HasTurnAsync(code, fits: misfits.Count == 0))
        {
            return;
        }

        var identity = _session.Begin(default);
        var command = identity.ToCommand(0, Pack(from, to, misfits));
        var result = await groups.SendOnceAsync(group.Id, command, Retention, SwitchLimit);
        _session.End(identity.Sequence);
        _delay = result.Reason == NotExecutedReason.Blocked ? $"an atomic call waits for group {result.WaitsFor}" : null;
        if (result.Outcome is { IsDone: false } failure)
        {
            var reason = failure.Code == BuildSwitch.Renames ? BuildMisfit.NameMigration(failure.Message) : failure.Message;
            Refuse(from, to, failure.Kind == OutcomeKind.Fault ? "It cannot read the group's snapshot." : reason);
        }
        else if (result.Outcome is { IsNegative: false } && from != to)
        {
            reports.ReportBuild(group.Id, LogLevel.Information, $"has gone over from build {from} to build {to}");
        }
    }

    // G7. The way back stays open, although a type that has become wider becomes narrower on it.
    private async Task<(Dictionary<string, BuildMisfit> Misfits, string? Obstacle)> CompareAsync(string from) =>
        execution.Build is ({ } code, true) && code.Id == from && !builds.IsWayBack ? await Fit.FindAsync(code) : ([], null);

    private byte[] Pack(string from, string to, Dictionary<string, BuildMisfit> misfits)
    {
        var running = execution.Build is ({ } code, true) ? code : null;
        if (!group.IsShared && running is not { Shards.Count: > 0 })
        {
            return BuildSwitch.Pack(from, to, misfits.Values.FirstOrDefault()?.Text);
        }

        var leaving = (running?.ListShards(group.Id) ?? [])
            .Where(one => !group.Shards.Any(shard => one.Shard.Service.SequenceEqual(shard.Service)));
        ServiceSwitch[] services =
        [
            .. misfits.Select(static one => new ServiceSwitch(one.Key, one.Value.Text)),
            .. leaving.Select(static one =>
                new ServiceSwitch(one.Shard.Service.ToString(), Misfit: null, ((IEntityStoreType)one.Type).Description)),
        ];
        return BuildSwitch.Pack(from, to, services);
    }

    private IEnumerable<string> ListSignatures(ShardCode code) => code.Type.Definition.Operations
        .Select(static operation => operation.Signature).OfType<string>()
        .Select(signature => BuildStatus.Qualify(group.Id, code.Shard, signature));

    private void Refuse(string from, string to, string reason)
    {
        _wasRefused = true;
        _obstacle = $"build {to} was refused. {reason}";
        reports.ReportBuild(group.Id, LogLevel.Error, $"stays with build {from}, because {_obstacle} Start a build that fits");
    }
}
