using System.CommandLine;
using System.Text.Json;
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
        command.SetAction((result, cancellation) => result.GetValue(group) is { } name
            ? Gateway.SendAsync(screen, result.GetRequiredValue(url), HttpMethod.Get, BuildPath(name), body: null, "group", json => AnswerText.Print(screen, json, result.GetValue(isJson), PrintReplicas), cancellation)
            : Gateway.SendAsync(screen, result.GetRequiredValue(url), HttpMethod.Get, "/v1/groups", body: null, "groups", json => AnswerText.Print(screen, json, result.GetValue(isJson), PrintGroups), cancellation));
        return command;
    }

    /// <summary><c>csmr add-replica GROUP --node NODE [--witness]</c>.</summary>
    public static Command Add(Screen screen)
    {
        var (group, url) = (Group(), GatewayAddress.Option());
        var node = TypedArguments.RequireName(new Option<string>("--node") { Description = "The node for the new replica.", Required = true });
        var witness = new Option<bool>("--witness") { Description = "Add a witness: it votes, but executes nothing." };
        var command = new Command("add-replica", "Adds a replica to a group. The replica votes as soon as it has caught up.") { group, node, witness, url };
        command.SetAction((result, cancellation) => Gateway.SendAsync(
            screen,
            result.GetRequiredValue(url),
            HttpMethod.Post,
            $"{BuildPath(result.GetRequiredValue(group))}/replicas",
            new { node = TypedArguments.NormaliseName(result.GetRequiredValue(node)), witness = result.GetValue(witness) },
            "outcome",
            json => screen.Print($"{Gateway.Text(json, "replica")} is added"),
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

            var before = await Gateway.AskAsync(screen, gateway, HttpMethod.Get, path, body: null, key: null, "replicas", cancellation);
            var loss = $"This removes replica {name} of {result.GetRequiredValue(group)} at {gateway}.";
            return await confirmation.RunAsync(
                result,
                before.ExitCode == ExitCode.Good ? $"{loss}{DescribeRemoval(before.Json, name)}" : loss,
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
        command.SetAction((result, cancellation) => Gateway.SendAsync(
            screen,
            result.GetRequiredValue(url),
            HttpMethod.Post,
            $"{BuildPath(result.GetRequiredValue(group))}/leader",
            result.GetValue(node) is { } name ? new { node = TypedArguments.NormaliseName(name) } : new { },
            "outcome",
            json => screen.Print($"{Gateway.Text(json, "leader")} leads"),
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
            var loss = $"This moves all keys of {home} into {target} at {gateway}. No checkpoint of {home} can be restored until they are back.";
            return result.GetValue(from) is null or "" && result.GetValue(to) is null && target != home
                ? confirmation.RunAsync(result, loss, MoveAsync, cancellation)
                : MoveAsync();

            Task<int> MoveAsync() => JobFollower.FollowAsync(screen, gateway, $"{BuildPath(home)}/moves", body, key: null, cancellation);
        });
        return command;
    }

    private static async Task<int> RemoveAsync(Screen screen, string url, string path, string replica, CancellationToken cancellation)
    {
        var exitCode = await Gateway.SendAsync(
            screen,
            url,
            HttpMethod.Delete,
            $"{path}/replicas/{Uri.EscapeDataString(replica)}",
            body: null,
            "outcome",
            json => screen.Print($"{Gateway.Text(json, "replica")} is removed"),
            cancellation);
        if (exitCode == ExitCode.Good
            && await Gateway.AskAsync(screen, url, HttpMethod.Get, path, body: null, key: null, "replicas", cancellation) is { ExitCode: ExitCode.Good } left)
        {
            var group = Gateway.Text(left.Json, "group");
            var voters = CallableOperation.Members(left.Json, "replicas").Count(IsVoter);
            screen.Tell($"{group} has {DescribeTolerance(voters)}{(voters < 3 ? $" To add a replica: csmr add-replica {group} --node NODE" : "")}");
        }

        return exitCode;
    }

    private static Argument<string> Group() => TypedArguments.RequireName(new Argument<string>("GROUP") { Description = "The group." });

    private static string BuildPath(string group) => $"/v1/groups/{Uri.EscapeDataString(TypedArguments.NormaliseName(group))}";

    private static bool IsVoter(JsonElement replica) => Gateway.Text(replica, "role") != "learner";

    /// <summary>Tells what is left of a group without a replica; empty if the gateway will refuse the removal.</summary>
    private static string DescribeRemoval(JsonElement group, string replica)
    {
        var replicas = CallableOperation.Members(group, "replicas").ToLookup(one => Gateway.Text(one, "replica").TrimStart('r') == replica.TrimStart('r'));
        var voters = replicas[false].Count(IsVoter);
        var absent = replicas[false].Where(IsVoter).Count(static one => Gateway.Text(one, "role") is "" or "outcast" or "stopped");
        return !replicas[true].Any() || voters == 0 ? ""
            : $" It is on {Gateway.Text(replicas[true].First(), "node")}. The group then has {DescribeTolerance(voters)}{(absent > 0 ? $" Down already: {absent}." : "")}";
    }

    /// <summary>Tells how many replicas of a group may fail. A majority of the voting replicas must run.</summary>
    private static string DescribeTolerance(int voters) => voters switch
    {
        1 => "1 voting replica left. While it is down, calls fail. If its disk is lost, the data are lost.",
        2 => "2 voting replicas left. While one of them is down, calls fail.",
        _ => $"{voters} voting replicas left. Calls go on while {(voters - 1) / 2} of them {(voters < 5 ? "is" : "are")} down.",
    };

    private static void PrintGroups(Screen screen, JsonElement json)
    {
        foreach (var group in json.GetProperty("groups").EnumerateArray())
        {
            var replicas = group.GetProperty("replicas").EnumerateArray().Select(Brief);
            screen.Print($"{Gateway.Text(group, "group")}  {string.Join("  ", replicas)}");
        }
    }

    private static string Brief(JsonElement replica) => $"{Gateway.Text(replica, "replica")}@{Gateway.Text(replica, "node")} {DescribeRole(replica)}";

    private static void PrintReplicas(Screen screen, JsonElement group)
    {
        screen.Print($"{Gateway.Text(group, "group")}: {Gateway.Text(group, "machine")}, configuration {Gateway.Text(group, "configuration")}");
        if (Gateway.Text(group, "trouble") is { Length: > 0 } trouble)
        {
            screen.Print($"cannot serve calls: {trouble}");
        }

        foreach (var keys in group.TryGetProperty("moved", out var moved) ? [.. moved.EnumerateArray()] : Array.Empty<JsonElement>())
        {
            screen.Print($"keys of {Gateway.Text(keys, "home")} [{Gateway.Text(keys, "from")}, {Gateway.Text(keys, "to")}) are in {Gateway.Text(keys, "group")}");
        }

        foreach (var replica in group.GetProperty("replicas").EnumerateArray())
        {
            var place = replica.TryGetProperty("chosenUpTo", out var slot) ? $", chosen up to {slot}, applied up to {Gateway.Text(replica, "appliedUpTo")}" : "";
            var stopped = Gateway.Text(replica, "stopped");
            screen.Print($"{Brief(replica)}{place}{(stopped.Length > 0 ? $", stopped: {stopped}" : "")}");
        }
    }

    private static string DescribeRole(JsonElement replica) => !replica.GetProperty("reachable").GetBoolean() ? "not reachable"
        : $"{(replica.GetProperty("witness").GetBoolean() ? "witness, " : "")}{Gateway.Text(replica, "role")}";
}
