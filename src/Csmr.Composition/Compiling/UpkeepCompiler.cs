using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles the keys <c>verify</c> and <c>balance</c>, and checks them and <c>spares</c> against the other keys.</summary>
internal static class UpkeepCompiler
{
    /// <summary>Returns the plan with the settings of the root file.</summary>
    public static Plan Apply(Plan plan, IReadOnlyList<ManifestFile> files, FindingList findings)
    {
        foreach (var position in files.Skip(1).Select(static file => file.Balance?.Position ?? file.Verify?.Position).OfType<Position>())
        {
            findings.Add(
                FindingCodes.BadBalance,
                position,
                "'balance' and 'verify' have no effect in an included file",
                "move them to the root file");
        }

        foreach (var service in files.SelectMany(static file => file.Services))
        {
            CheckMoves(plan, service, findings);
        }

        var root = files[0];
        return plan with { Verify = root.Verify?.Value, Balance = root.Balance is null ? null : Compile(root.Balance, plan, findings) };
    }

    /// <summary>Checks that the keys of a service can move, if it has a spare or a guest shard.</summary>
    private static void CheckMoves(Plan plan, ServiceNode service, FindingList findings)
    {
        var shards = plan.ListShards(service.Name.Value);
        var obstacles = shards.Select(shard =>
            MoveObstacles.FindDifference(plan, shard, plan.Group(shard.Group)!) ?? MoveObstacles.FindTie(plan, shard));
        if (!Array.Exists(shards, static shard => shard.IsSpare) || obstacles.OfType<string>().FirstOrDefault() is not { } obstacle)
        {
            return;
        }

        if (service.MovesTo is { } move)
        {
            findings.Add(FindingCodes.BadSharing, move.Position, obstacle, "or remove 'movesTo'");
        }
        else
        {
            findings.Add(FindingCodes.BadSpares, service.Spares?.Position ?? service.Name.Position, obstacle, "or remove 'spares'");
        }
    }

    private static BalanceSettings Compile(BalanceNode balance, Plan plan, FindingList findings)
    {
        foreach (var node in balance.Drain.Concat(balance.Zones.Select(static zone => zone.Node))
            .Where(node => !plan.Nodes.Contains(node.Value)))
        {
            var remedy = Suggestion.Among(node.Value, "the nodes are", plan.Nodes);
            findings.Add(FindingCodes.UnknownNode, node.Position, $"there is no node '{Suggestion.Shown(node.Value)}'", remedy);
        }

        var zones = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (_, node) in balance.Zones.Where(place => !zones.TryAdd(place.Node.Value, place.Zone)))
        {
            findings.Add(
                FindingCodes.DuplicateNode,
                node.Position,
                $"node '{Suggestion.Shown(node.Value)}' is listed twice",
                "a node is in one zone");
        }

        string[] drain = [.. balance.Drain.Select(static node => node.Value)];
        if (drain.Length > 0 && !balance.Settings.MovesReplicas)
        {
            findings.Add(
                FindingCodes.BadBalance,
                balance.Drain[0].Position,
                "a drain moves replicas, but 'replicas' is false",
                "write 'replicas: true'");
        }
        else if (drain.Length > 0 && plan.FindDrainObstacle(drain) is { } obstacle)
        {
            findings.Add(
                FindingCodes.BadBalance,
                balance.Drain[0].Position,
                obstacle,
                "add a node to 'nodes', and to the service's 'placement' if it has one");
        }

        return balance.Settings with { Drain = drain, Zones = zones };
    }
}
