using System.Collections.Concurrent;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Lists the replicas of this silo, knows whether the silo starts or stops, and makes sure that each replica starts once. Their files and
/// their memory are in <see cref="LocalStorage"/>, and their events go to <see cref="ReplicaReports"/>.
/// </summary>
internal sealed class LocalReplicas
{
    private readonly ConcurrentDictionary<string, bool> _claimed = new(StringComparer.Ordinal);
    private readonly FormedGroups _formedInMemory = new(new Dictionary<string, long>(), static _ => { });
    private readonly TaskCompletionSource _admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ReplicaPorts _ports;

    public LocalReplicas(ILocalSiloDetails silo, ReplicaPorts ports, IOptions<ReplicaOptions> options)
    {
        Counters = ports.Plan.Balance is { } balance && (balance.SpreadsLeaders || ports.Plan.Groups.Any(static group => group.IsSpare))
            ? ports.Plan.Groups.ToDictionary(static group => group.Id, static _ => new CallCounter())
            : new Dictionary<GroupId, CallCounter>();
        Running = ports.Plan.Groups.Where(static group => !group.Definition.IsPartOfPlatform)
            .ToDictionary(static group => group.Id, static _ => new RunningCalls());
        _ports = ports;
        Silo = silo.Name;
        Options = options.Value;
        Groups = ports.Plan.Groups;
        Nodes = ports.Plan.Nodes;
        foreach (var group in Groups)
        {
            GrainMeter.LeaderChanges.Expect(group.Id.Name);
        }
    }

    /// <summary>This silo's name.</summary>
    public string Silo { get; }

    /// <summary>The times and limits.</summary>
    public ReplicaOptions Options { get; }

    /// <summary>All groups of the plan. Each has a replica here, or may get one.</summary>
    public IReadOnlyList<GroupPlan> Groups { get; }

    /// <summary>The silos that have replicas, or may get some.</summary>
    public IReadOnlyList<string> Nodes { get; }

    /// <inheritdoc cref="ReplicaPorts.HasAllNodes"/>
    public bool HasAllNodes => _ports.HasAllNodes;

    /// <summary>The leaders of the groups.</summary>
    public LeaderTable Leaders { get; } = new();

    public IdleReplicas Idle { get; } = new();

    /// <summary>The calls of each group; none if no balancer needs them.</summary>
    public IReadOnlyDictionary<GroupId, CallCounter> Counters { get; }

    /// <summary>The calls that run now, for each group with a user's state machine.</summary>
    public IReadOnlyDictionary<GroupId, RunningCalls> Running { get; }

    public bool SpreadsLeaders => _ports.Plan.Balance is { SpreadsLeaders: true };

    public FormedGroups Formed => _ports.Formed?.Invoke() ?? _formedInMemory;

    public IRemovedGroups? Removed => _ports.Removed?.Invoke();

    /// <inheritdoc cref="ReplicaPorts.Moves"/>
    public IServiceMoves? Moves => _ports.Moves?.Invoke();

    /// <summary>Completes when this silo has joined the cluster. Its replicas wait for that.</summary>
    public Task Admitted => _admitted.Task;

    /// <summary>Whether the silo is stopping. Failures are not logged then.</summary>
    public bool IsStopping { get; set; }

    /// <summary>Whether a replica of this silo has belonged to a formed group since the start.</summary>
    public bool HasJoinedGroup { get; private set; }

    /// <summary>Whether the silo has announced that it stops in a moment (<see cref="Routing.ReplicaStatus.IsLeaving"/>).</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Whether a group was reset or dropped without this disk.</summary>
    public bool HasOutdatedData(GroupId group) => Formed.HasMissedReset(group) || Removed?.HasMissedDrop(group) == true;

    /// <summary>Learns from another silo which data are outdated. A reset from before a drop is one of the former group.</summary>
    public void NoteResetsAndDrops(SiloHello other)
    {
        Removed?.NoteDrops(other.Drops ?? []);
        Formed.NoteResets((other.Resets ?? []).Where(reset => reset.Value > (Removed?.Drops.GetValueOrDefault(reset.Key) ?? 0)));
    }

    /// <summary>Lets the replicas start, because the other silos have accepted this one.</summary>
    public void Admit() => _admitted.TrySetResult();

    /// <summary>Claims the log of a replica for its log grain. A second activation in the same process is refused, since it would lack the state in memory.</summary>
    /// <param name="key">The grain's key.</param>
    /// <returns>The group, and the replica that the plan has in this silo, if any.</returns>
    /// <exception cref="InvalidOperationException">The key belongs to another silo, or another activation has claimed the log.</exception>
    public (GroupPlan Group, ReplicaPlan? Planned) ClaimLog(string key) => Claim("log", key);

    /// <summary>Claims the state of a replica for its replica grain.</summary>
    /// <param name="key">The grain's key.</param>
    /// <returns>The group.</returns>
    /// <exception cref="InvalidOperationException">The key belongs to another silo, or another activation has claimed the state.</exception>
    public GroupPlan ClaimExecution(string key) => Claim("replica", key).Group;

    /// <summary>Reports that a replica belongs to a formed group.</summary>
    /// <param name="group">The group.</param>
    public void ReportFormed(GroupPlan group)
    {
        HasJoinedGroup = true;
        _ports.OnReplicaFormed?.Invoke(group);
    }

    private (GroupPlan Group, ReplicaPlan? Planned) Claim(string part, string key)
    {
        if (!ReplicaKey.TryRead(key, out var silo, out var id) || !string.Equals(silo, Silo, StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"Replica '{key}' does not belong to server '{Silo}'.");
        }

        var group = Groups.FirstOrDefault(group => group.Id == id)
            ?? throw new InvalidOperationException($"The plan has no group '{id}'.");
        if (!_claimed.TryAdd($"{part} {key}", value: true))
        {
            throw new InvalidOperationException($"The {part} of replica '{key}' was active in this process before: restart the process.");
        }

        return (group, group.Replicas.FirstOrDefault(replica => string.Equals(replica.Node, Silo, StringComparison.Ordinal)));
    }
}
