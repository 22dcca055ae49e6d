using Csmr.Administration.Balancing;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Grains.Upkeep;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>Makes the balancer's view of the cluster. It asks all servers and groups once in a period. Safe for concurrent use.</summary>
internal sealed class ClusterObserver : IDisposable
{
    private const int PeriodsPerSurvey = 6;
    private const int GroupsAtOnceMax = 32;

    private readonly Plan _plan;
    private readonly ClusterView _view;
    private readonly IClusterMembershipService _membership;
    private readonly DrainedNodes _drained;
    private readonly IGrainFactory _grains;
    private readonly TimeProvider _clock;
    private readonly TimeSpan _period;
    private readonly BalanceSettings _settings;
    private readonly SilenceHistory _silence;
    private readonly KeySurveys _keys;
    private readonly PartedKeyWatch _parted;
    private readonly LoadHistory _loads = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<GroupId, GroupView> _groups = [];
    private readonly Dictionary<string, string?> _zones = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SiloReport> _reports = [];
    private Deadline _nextLook;

    public ClusterObserver(
        Plan plan, ClusterView view, IClusterMembershipService membership, DrainedNodes drained, IGrainFactory grains,
        IOptions<UpkeepOptions> options, TimeProvider clock)
    {
        (_plan, _view, _membership, _drained, _grains, _clock) = (plan, view, membership, drained, grains, clock);
        (_period, _settings) = (options.Value.Period, plan.Balance ?? BalanceSettings.For(plan));
        _silence = new SilenceHistory(_settings.DeadAfter + _period);
        _keys = new KeySurveys(grains, _period * PeriodsPerSurvey, clock);
        _parted = new PartedKeyWatch(grains);
    }

    private TimeSpan Now => _clock.GetElapsedTime(0);

    private IEnumerable<string> ActiveSilos => _membership.CurrentSnapshot.Members.Values
        .Where(static silo => silo.Status == SiloStatus.Active).Select(static silo => silo.Name).Distinct(StringComparer.Ordinal);

    /// <summary>Returns the view, with new answers if the period is over.</summary>
    /// <param name="again">The groups to ask now, even if the period is not over.</param>
    /// <param name="moved">The groups between which keys have moved since the last call.</param>
    public async Task<BalanceView> LookAsync(IReadOnlyCollection<GroupId> again, IReadOnlyCollection<GroupId> moved)
    {
        await _turn.WaitAsync();
        try
        {
            foreach (var group in moved)
            {
                _loads.Forget(group);
                _keys.Forget(group);
                _parted.Forget(group);
            }

            if (_nextLook.IsOver)
            {
                await AskAllAsync();
            }
            else
            {
                // A node that has returned since the last look need not wait for the next one to tell its zone.
                await AskSilosAsync(ActiveSilos.Intersect(_plan.Nodes).Except(_reports.Keys));
                await AskGroupsAsync(_plan.Groups.IntersectBy(again, static group => group.Id));
            }

            return MakeView();
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private static MemberView Describe(MemberEntry member, ReplicaStatus? status, TimeSpan? silentFor) =>
        new(new ReplicaId(member.Id), member.Node, member.IsWitness, member.IsLearner)
        {
            IsLost = status?.Role == "outcast",
            IsHanging = status?.Hang is not null,

            // A server that reads its journal is back, however long that takes.
            SilentFor = status?.Role is "starting" or "forming" ? TimeSpan.Zero : silentFor,
        };

    private async Task AskAllAsync()
    {
        _reports.Clear();
        var answeredAt = await AskSilosAsync(ActiveSilos);
        await AskGroupsAsync(_plan.Groups);
        foreach (var group in _groups.Values)
        {
            if (FindTotals(group) is { } totals)
            {
                _loads.Note(group.Id, group.Leader!, totals.Calls, totals.Bytes, answeredAt[group.Leader!]);
            }
        }

        if (_plan.Balance is not null)
        {
            await _parted.LookAsync(_groups.Values);
            await _keys.RenewAsync(MakeView(), group => FindTotals(group)?.Bytes ?? 0);
        }

        _nextLook = Deadline.After(_period, _clock);
    }

    /// <summary>Notes the reports of silos, and returns when each one has answered.</summary>
    private async Task<Dictionary<string, TimeSpan>> AskSilosAsync(IEnumerable<string> silos)
    {
        var answers = await Task.WhenAll(silos.Select(async name =>
            (Name: name, Report: await _grains.TryAskAsync(name, static silo => silo.DescribeAsync()), At: Now)));
        foreach (var (name, report, _) in answers.Where(static silo => silo.Report is not null))
        {
            _reports[name] = report!;
            if (_plan.Nodes.Contains(name))
            {
                _zones[name] = report!.Zone;
            }
        }

        return answers.ToDictionary(static silo => silo.Name, static silo => silo.At);
    }

    private async Task AskGroupsAsync(IEnumerable<GroupPlan> groups)
    {
        foreach (var some in groups.Chunk(GroupsAtOnceMax))
        {
            foreach (var (group, status) in some.Zip(await Task.WhenAll(some.Select(_view.AskAsync))))
            {
                _groups[group.Id] = Describe(group, status);
            }
        }
    }

    private GroupView Describe(GroupPlan group, GroupStatus status)
    {
        var leader = status.FindLeader();
        var members = leader?.Members
            ?? [.. status.Replicas.Select(static one => new MemberEntry(one.Id.Ordinal, one.Node, one.IsWitness, false))];
        var answers = status.Replicas.ToDictionary(static replica => replica.Id.Ordinal, static replica => replica.Status);
        var silent = members.Where(member => answers.GetValueOrDefault(member.Id)?.Role is null or "stopped" or "none" or "removed");
        var silence = _silence.Note(group.Id, silent.Select(static member => new ReplicaId(member.Id)), Now);
        return new GroupView(group, status.Leader, leader?.Configuration ?? status.Configuration,
        [
            .. members.Select(member => Describe(
                member, answers.GetValueOrDefault(member.Id), silence.TryGetValue(new ReplicaId(member.Id), out var time) ? time : null)
                with { IsSuspect = status.Suspects.Contains(member.Id) }),
        ])
        {
            IsPinned = leader?.IsPinned ?? false,
        };
    }

    private CallTotals? FindTotals(GroupView group) =>
        group.Leader is null ? null : _reports.GetValueOrDefault(group.Leader)?.Calls.GetValueOrDefault(group.Id.Name);

    private BalanceView MakeView()
    {
        var nodes = _plan.Nodes.Select(node => new NodeView(
            node,
            _reports.ContainsKey(node),
            _settings.Zones.GetValueOrDefault(node) ?? _zones.GetValueOrDefault(node),
            _settings.Drain.Contains(node) || _drained.Contains(node)));
        var layouts = _reports.GroupBy(static silo => silo.Value.Layout, static silo => silo.Key).Select(static silos => silos.Min())
            .ToArray();
        var groups = _plan.Groups.Select(group => _groups[group.Id] with { Keys = _keys.Find(group.Id), Parted = _parted.Find(group.Id) });
        var view = new BalanceView(_settings, [.. nodes], [.. groups])
        {
            Disagreement = layouts.Length > 1 ? $"{layouts[0]} and {layouts[1]} run different manifests or builds" : null,
        };
        return _loads.AddTo(view, Now);
    }
}
