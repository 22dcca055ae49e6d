using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Removing;
using Csmr.Grains.Administration.Resets;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Grains.Upkeep;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>See <see cref="IClusterUpkeep"/>.</summary>
internal sealed class ClusterUpkeep(
    Plan plan, Verifier verifier, GroupResetter resetter, RemovedServices removed, IClusterView view, SiloMap silos, IGrainFactory grains)
    : IClusterUpkeep
{
    public Task<VerifyAnswer> VerifyAsync(GroupId group, bool? repairs) => OverruleAsync(group, right: null, repairs);

    public Task<VerifyAnswer> OverruleAsync(GroupId group, string? right, bool? repairs) =>
        verifier.VerifyAsync(plan.Group(group)!, repairs ?? plan.Verify?.Repairs ?? true, right);

    public Task<ResetAnswer> ResetAsync(IReadOnlyList<GroupId> lost, bool? keepsInDoubt) =>
        resetter.ResetAsync([.. lost.Distinct()], keepsInDoubt);

    public Task<RemovedServicesAnswer> ListRemovedAsync() => removed.ListAsync();

    public Task<ResetAnswer> DropAsync(IReadOnlyList<string> names, bool? keepsInDoubt) => removed.DropAsync(names, keepsInDoubt);

    public async Task<BalanceAnswer> GetBalanceAsync()
    {
        var first = silos.FindFirst(plan.Nodes) ?? throw new JobRefusedException(JobRefusal.Unreachable, "no node runs");
        using var json = JsonDocument.Parse(await grains.TryAskAsync(first, static silo => silo.DescribeBalanceAsync())
            ?? throw new JobRefusedException(JobRefusal.Unreachable, $"{first} runs the balancer, and does not answer. Try again"));
        return StatusJson.Read<BalanceAnswer>(json.RootElement);
    }

    public async Task<DrainAnswer> DrainAsync(IReadOnlyList<string> nodes)
    {
        var balance = await GetBalanceAsync();
        if (FindRefusal(nodes, balance) is { } refusal)
        {
            throw refusal;
        }

        await grains.TellAsync(plan.Nodes, silo => silo.DrainAsync([.. nodes]));
        var left = (await view.GetStatusAsync()).Groups.SelectMany(group => group.Leader is null
            ? [$"{group.Id} has no leader, so its replicas are not known for sure"]
            : group.Replicas.Where(replica => nodes.Contains(replica.Node)).Select(replica => $"{group.Id} {replica.Id}@{replica.Node}"));
        return new DrainAnswer([.. left], balance.Obstacles);
    }

    public Task EndDrainsAsync() => grains.TellAsync(plan.Nodes, static silo => silo.DrainAsync([]));

    private JobRefusedException? FindRefusal(IReadOnlyList<string> nodes, BalanceAnswer balance)
    {
        if (nodes.Except(plan.Nodes).FirstOrDefault() is { } unknown)
        {
            return new(JobRefusal.Invalid,
                $"there is no node '{Suggestion.Shown(unknown)}'; {Suggestion.Among(unknown, "the nodes are", plan.Nodes)}");
        }

        if (!balance.IsOn || plan.Balance is { MovesReplicas: false })
        {
            return new(JobRefusal.Conflict, "the balancer moves no replicas. Write 'balance: {replicas: true}' in the manifest, "
                + "or move them with 'csmr add-replica' and 'csmr remove-replica'");
        }

        string[] drained = [.. nodes.Union(balance.Nodes.Where(static node => node.Drained).Select(static node => node.Node))];
        return plan.FindDrainObstacle(drained) is { } obstacle ? new(JobRefusal.Conflict, $"{obstacle}. Add a node first") : null;
    }
}
