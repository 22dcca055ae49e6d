using System.Collections.Concurrent;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Upkeep;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upkeep;

/// <summary>The state machines of a cluster's replicas, which a test can change behind the back of the log.</summary>
internal sealed class WatchedMachines
{
    private readonly ConcurrentQueue<(string Node, GroupPlan Group, IStateMachine Machine)> _machines = [];

    /// <summary>Runs around each call of a grain. It may lose the call.</summary>
    public OutgoingGrainCallFilterDelegate Filter { get; set; } = static call => call.Invoke();

    public Task<SiloCluster> StartAsync(Plan plan, Action<ReplicaOptions>? configure = null) => SiloCluster.StartAdjustedAsync(
        plan,
        silo => silo with
        {
            SnapshotJournalBytes = 64 << 10,
            Plan = plan with { Groups = [.. plan.Groups.Select(group => group.WithShard(one => one with { Machine = new Watched(this, silo.Name, group) }))] },
        },
        silo => silo.AddOutgoingGrainCallFilter(call => Filter(call)).Services
            .Configure<ReplicaOptions>(options => configure?.Invoke(options))
            .Configure<UpkeepOptions>(static options => options.Period = TimeSpan.FromMilliseconds(100)));

    // No call is under way, so the replica does not use its machine now.
    public void Corrupt(string node, string group, string operation, params Value[] arguments)
    {
        var definition = _machines.First(made => made.Group.Id.Name == group).Group.Definition.Find(operation)!;
        var invocation = new Invocation(definition, [.. arguments, .. new Value[definition.Parameters.Count - arguments.Length]]);
        foreach (var (_, _, machine) in _machines.Where(made => made.Node == node && made.Group.Id.Name == group))
        {
            Assert.True(machine.Apply(invocation, new ApplyContext(new Slot(1), 1, SessionId.None)).IsDone);
        }
    }

    private sealed class Watched(WatchedMachines all, string node, GroupPlan group) : IStateMachineType
    {
        public MachineDefinition Definition => group.Definition;

        public IStateMachine Create(MachineSettings settings)
        {
            var machine = group.Shards[0].Machine.Create(settings);
            all._machines.Enqueue((node, group, machine));
            return machine;
        }
    }
}
