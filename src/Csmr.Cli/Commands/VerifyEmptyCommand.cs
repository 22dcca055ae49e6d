using System.CommandLine;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr verify-empty NODE …</c>: tells whether nodes can be taken away. The Helm chart runs it before it removes pods.</summary>
internal static class VerifyEmptyCommand
{
    public static Command Create(Screen screen)
    {
        var url = GatewayAddress.Option();
        var nodes = TypedArguments.RequireName(new Argument<string[]>("NODE") { Description = "The nodes.", Arity = ArgumentArity.OneOrMore });
        var allowUnknown = new Option<bool>("--allow-unknown") { Description = "Accept nodes that the gateway's composition does not have." };
        var command = new Command("verify-empty", "Checks that nodes have no replicas, before you take them away. The exit code is 1 if one has.")
        {
            nodes, allowUnknown, url,
        };
        command.SetAction((result, cancellation) => RunAsync(
            screen,
            result.GetRequiredValue(url),
            [.. result.GetRequiredValue(nodes).SelectMany(static names => names.Split(',')).Select(TypedArguments.NormaliseName)],
            result.GetValue(allowUnknown),
            cancellation));
        return command;
    }

    private static async Task<int> RunAsync(Screen screen, string url, string[] nodes, bool allowsUnknown, CancellationToken cancellation)
    {
        var (answer, cluster) = await Gateway.AskAsync<ClusterAnswer>(screen, url, GatewayRequest.Get("/v1/cluster"), cancellation);
        if (cluster is null)
        {
            return answer.Tell(screen);
        }

        // A misspelt name has no replicas either.
        if (!allowsUnknown && nodes.Except(cluster.Nodes, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
        {
            return screen.Refuse($"the composition has no node '{unknown}'; it has {string.Join(", ", cluster.Nodes)}");
        }

        (answer, var all) = await Gateway.AskAsync<GroupsAnswer>(screen, url, GatewayRequest.Get("/v1/groups"), cancellation);
        if (all is null)
        {
            return answer.Tell(screen);
        }

        var obstacles = new List<string>();
        foreach (var group in all.Groups)
        {
            var name = group.Group;
            obstacles.AddRange(group.Replicas
                .Where(replica => nodes.Contains(replica.Node, StringComparer.Ordinal))
                .Select(replica => $"{replica.Node} has a replica of {name}: csmr remove-replica {name} {replica.Replica}"));
            if (string.IsNullOrEmpty(group.Leader))
            {
                obstacles.Add($"{name} has no leader, so its replicas are not known for sure: see csmr groups {name}");
            }
        }

        obstacles.ForEach(screen.Print);
        if (obstacles.Count > 0)
        {
            screen.Tell("csmr: these nodes must stay for now. Before you remove a replica, add one on a node that stays: csmr add-replica GROUP --node NODE");
            return ExitCode.Bad;
        }

        foreach (var node in nodes)
        {
            screen.Print($"{node} has no replicas");
        }

        return ExitCode.Good;
    }
}
