using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary>Commands for the groups of a running cluster: members, leaders and keys (docs/operate/members.md).</summary>
internal static class GroupCommands
{
    /// <summary><c>csmr groups [GROUP]</c>.</summary>
    public static Command Show(Screen screen)
    {
        var group = TypedArguments.RequireName(new Argument<string?>("GROUP") { Description = "A group, to show its replicas. By default, all groups are listed.", Arity = ArgumentArity.ZeroOrOne });
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var command = new Command("groups", "Shows the groups of a running cluster.") { group, isJson, url };
        command.SetAction((result, cancellation) =>
        {
            var (gateway, asJson) = (result.GetRequiredValue(url), result.GetValue(isJson));
            return result.GetValue(group) is { } name
                ? Gateway.ShowAsync<GroupAnswer>(screen, gateway, GatewayRequest.Get(BuildPath(name)), asJson, PrintReplicas, cancellation)
                : Gateway.ShowAsync<GroupsAnswer>(screen, gateway, GatewayRequest.Get("/v1/groups"), asJson, PrintGroups, cancellation);
        });
        return command;
    }

    /// <summary><c>csmr add-replica GROUP --node NODE [--witness]</c>.</summary>
    public static Command Add(Screen screen)
    {
        var (group, url) = (Group(), GatewayAddress.Option());
        var node = TypedArguments.RequireName(new Option<string>("--node") { Description = "The node for the new replica.", Required = true });
        var witness = new Option<bool>("--witness") { Description = "Add a witness: it votes, but executes nothing." };
        var command = new Command("add-replica", "Adds a replica to a group. The replica votes as soon as it has caught up.") { group, node, witness, url };
        command.SetAction((result, cancellation) => ChangeAsync(
            screen,
            result.GetRequiredValue(url),
            GatewayRequest.Post(
                $"{BuildPath(result.GetRequiredValue(group))}/replicas",
                new { node = TypedArguments.NormaliseName(result.GetRequiredValue(node)), witness = result.GetValue(witness) }),
            static change => $"{change.Replica} is added",
            cancellation));
        return command;
    }

    /// <summary><c>csmr remove-replica GROUP REPLICA</c>.</summary>
    public static Command Remove(Screen screen)
    {
        var (group, url) = (Group(), GatewayAddress.Option());
        var replica = TypedArguments.RequireName(new Argument<string>("REPLICA") { Description = "The replica's name, such as r2." });
        var confirmation = new Confirmation(screen);
        var command = new Command("remove-replica", "Removes a replica from a group.") { group, replica, confirmation.Yes, url };
        command.SetAction(async (result, cancellation) =>
        {
            var (gateway, path) = (result.GetRequiredValue(url), BuildPath(result.GetRequiredValue(group)));
            var name = TypedArguments.NormaliseName(result.GetRequiredValue(replica));
            if (!confirmation.IsNeeded(result))
            {
                return await RemoveAsync(screen, gateway, path, name, cancellation);
            }

            var (_, before) = await Gateway.AskAsync<GroupAnswer>(screen, gateway, GatewayRequest.Get(path), cancellation);
            var loss = $"This removes replica {name} of {result.GetRequiredValue(group)} at {gateway}.";
            return await confirmation.RunAsync(
                result,
                before is null ? loss : $"{loss}{DescribeRemoval(before, name)}",
                () => RemoveAsync(screen, gateway, path, name, cancellation),
                cancellation);
        });
        return command;
    }

    /// <summary><c>csmr move-leader GROUP [--node NODE]</c>.</summary>
    public static Command Move(Screen screen)
    {
        var (group, url) = (Group(), GatewayAddress.Option());
        var node = TypedArguments.RequireName(new Option<string?>("--node") { Description = "The node of the new leader. By default, any replica that is up to date can lead." });
        var command = new Command("move-leader", "Moves the leadership of a group to another replica.") { group, node, url };
        command.SetAction((result, cancellation) => ChangeAsync(
            screen,
            result.GetRequiredValue(url),
            GatewayRequest.Post(
                $"{BuildPath(result.GetRequiredValue(group))}/leader",
                result.GetValue(node) is { } name ? new { node = TypedArguments.NormaliseName(name) } : new { }),
            static change => $"{change.Leader} leads",
            cancellation));
        return command;
    }

    /// <summary><c>csmr move-keys GROUP --into GROUP [--from KEY] [--to KEY]</c>.</summary>
    public static Command MoveKeys(Screen screen)
    {
        var (group, url) = (TypedArguments.RequireName(new Argument<string>("GROUP") { Description = "The group that the composition assigns the keys to. It need not be the group that has them now." }), GatewayAddress.Option());
        var into = TypedArguments.RequireName(new Option<string>("--into") { Description = "The group that receives the keys.", Required = true });
        var from = TypedArguments.RequireNoLineEnd(new Option<string?>("--from") { Description = "The first key. By default, the range has no start." });
        var to = TypedArguments.RequireNoLineEnd(new Option<string?>("--to") { Description = "The end of the range (exclusive). By default, the range has no end." });
        var confirmation = new Confirmation(screen);
        var command = new Command("move-keys", "Moves a range of keys to another group while both groups serve calls (docs/operate/moves.md).")
        {
            group, into, from, to, confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var (gateway, home) = (result.GetRequiredValue(url), TypedArguments.NormaliseName(result.GetRequiredValue(group)));
            var target = TypedArguments.NormaliseName(result.GetRequiredValue(into));
            var body = new Dictionary<string, string?>(StringComparer.Ordinal) { ["into"] = target, ["from"] = result.GetValue(from), ["to"] = result.GetValue(to) }
                .Where(static member => member.Value is not null).ToDictionary(StringComparer.Ordinal);
            var loss = $"This moves all keys of {home} into {target} at {gateway}. No checkpoint of {home} can be restored until they are "
                + "back. With 'movesTo' they never come back, and restores work again with 'movedTo'.";
            return result.GetValue(from) is null or "" && result.GetValue(to) is null && target != home
                ? confirmation.RunAsync(result, loss, MoveAsync, cancellation)
                : MoveAsync();

            Task<int> MoveAsync() =>
                JobFollower.FollowAsync(screen, gateway, GatewayRequest.Post($"{BuildPath(home)}/moves", body), cancellation);
        });
        return command;
    }

    private static Task<int> ChangeAsync(
        Screen screen, string url, GatewayRequest request, Func<MemberChangeAnswer, string> describe, CancellationToken cancellation) =>
        Gateway.ShowAsync<MemberChangeAnswer>(screen, url, request, isJson: false, (_, done) => screen.Print(describe(done)), cancellation);

    private static async Task<int> RemoveAsync(Screen screen, string url, string path, string replica, CancellationToken cancellation)
    {
        var request = new GatewayRequest(HttpMethod.Delete, $"{path}/replicas/{Uri.EscapeDataString(replica)}");
        var exitCode = await ChangeAsync(screen, url, request, static change => $"{change.Replica} is removed", cancellation);
        if (exitCode == ExitCode.Good
            && await Gateway.AskAsync<GroupAnswer>(screen, url, GatewayRequest.Get(path), cancellation) is (_, { } left))
        {
            var voters = left.Replicas.Count(IsVoter);
            var advice = voters < 3 ? $" To add a replica: csmr add-replica {left.Group} --node NODE" : "";
            screen.Tell($"{left.Group} has {DescribeTolerance(voters)}{advice}");
        }

        return exitCode;
    }

    private static Argument<string> Group() => TypedArguments.RequireName(new Argument<string>("GROUP") { Description = "The group." });

    private static string BuildPath(string group) => $"/v1/groups/{Uri.EscapeDataString(TypedArguments.NormaliseName(group))}";

    private static bool IsVoter(ReplicaAnswer replica) => replica.Role != "learner";

    /// <summary>Tells what is left of a group without a replica; empty if the gateway will refuse the removal.</summary>
    private static string DescribeRemoval(GroupAnswer group, string replica)
    {
        var replicas = group.Replicas.ToLookup(one => one.Replica.TrimStart('r') == replica.TrimStart('r'));
        var voters = replicas[false].Count(IsVoter);
        var absent = replicas[false].Where(IsVoter).Count(static one => one.Role is null or "outcast" or "stopped");
        return !replicas[true].Any() || voters == 0 ? ""
            : $" It is on {replicas[true].First().Node}. The group then has {DescribeTolerance(voters)}"
                + (absent > 0 ? $" Down already: {absent}." : "");
    }

    /// <summary>Tells how many replicas of a group may fail. A majority of the voting replicas must run.</summary>
    private static string DescribeTolerance(int voters) => voters switch
    {
        1 => "1 voting replica left. While it is down, calls fail. If its disk is lost, the data are lost.",
        2 => "2 voting replicas left. While one of them is down, calls fail.",
        _ => $"{voters} voting replicas left. Calls go on while {(voters - 1) / 2} of them {(voters < 5 ? "is" : "are")} down.",
    };

    private static void PrintGroups(Screen screen, GroupsAnswer all)
    {
        foreach (var group in all.Groups)
        {
            screen.Print($"{group.Group}  {string.Join("  ", group.Replicas.Select(Brief))}{DescribeLanes(group, "  ")}");
            PrintShards(screen, group);
            if (group.Lost == true)
            {
                screen.Print($"{group.Group}: {group.Trouble}");
            }

            PrintCalls(screen, group);
        }
    }

    private static void PrintShards(Screen screen, GroupAnswer group)
    {
        if (group.Shards is { } shards)
        {
            screen.Print($"{group.Group}: has the shards {string.Join(", ", shards.Select(static one => one.Shard))}");
        }
    }

    private static void PrintCalls(Screen screen, GroupAnswer group)
    {
        if (group.Full is { } reason)
        {
            screen.Print($"{group.Group}: refuses new data. {reason}");
        }

        if (group.Stuck is { } call)
        {
            screen.Print($"{group.Group}: {call.DescribeWait()}");
        }

        foreach (var replica in group.Replicas.Where(static replica => replica.Hang is not null))
        {
            screen.Print($"{group.Group}: {replica.Hang}");
        }
    }

    private static string DescribeLanes(GroupAnswer group, string separator) => group.LaneLeaders is { } leaders
        ? $"{separator}lanes led by {string.Join(", ", leaders.Select(static node => node.Length > 0 ? node : "nobody"))}"
        : "";

    private static string Brief(ReplicaAnswer replica) => $"{replica.Replica}@{replica.Node} "
        + (replica.Reachable ? $"{(replica.Witness ? "witness, " : "")}{replica.Role}" : "not reachable")
        + (replica.Hang is null ? "" : ", hangs")
        + (replica.Verdict is null ? "" : $", {replica.Verdict}");

    private static void PrintReplicas(Screen screen, GroupAnswer group)
    {
        screen.Print($"{group.Group}: {group.Machine}, configuration {group.Configuration}{DescribeLanes(group, ", ")}");
        PrintShards(screen, group);
        if (group.Trouble is { Length: > 0 } trouble)
        {
            screen.Print($"cannot serve calls: {trouble}");
        }

        foreach (var keys in group.Moved ?? [])
        {
            screen.Print($"keys of {keys.Home} [{keys.From}, {keys.To}) are in {keys.Group}");
        }

        foreach (var replica in group.Replicas)
        {
            var place = replica.ChosenUpTo is { } slot ? $", committed up to {slot}, applied up to {replica.AppliedUpTo}" : "";
            var lanes = string.Concat((group.LaneLeaders ?? []).Index()
                .Where(lane => lane.Item == replica.Node)
                .Select(static lane => $", leads lane {lane.Index + 1}"));
            screen.Print($"{Brief(replica)}{lanes}{place}{(replica.Stopped is { Length: > 0 } stopped ? $", stopped: {stopped}" : "")}");
        }

        PrintCalls(screen, group);
    }
}
