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

        foreach (var service in files.SelectMany(static file => file.Services).Where(static service => service.Spares?.Value > 0))
        {
            var groups = plan.Groups.Where(group => group.Service == service.Name.Value);
            var obstacles = groups.Select(group => MoveObstacles.FindDifference(group, group) ?? MoveObstacles.FindTie(plan, group));
            if (obstacles.OfType<string>().FirstOrDefault() is { } obstacle)
            {
                findings.Add(FindingCodes.BadSpares, service.Spares!.Position, obstacle, "or remove 'spares'");
            }
        }

        var root = files[0];
        return plan with { Verify = root.Verify?.Value, Balance = root.Balance is null ? null : Compile(root.Balance, plan, findings) };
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
