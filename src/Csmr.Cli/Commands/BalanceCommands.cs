using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary>Commands for the balancer (docs/operate/balance.md).</summary>
internal static class BalanceCommands
{
    private const string DrainPath = "/v1/cluster/drain";
    private const int DoneShownMax = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary><c>csmr balance [--plan]</c>.</summary>
    public static Command Show(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var plan = new Option<bool>("--plan") { Description = "Show the next steps in place of the nodes and the last steps." };
        var command = new Command("balance", "Shows what the balancer has done or will do, and what blocks it.") { plan, isJson, url };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<BalanceAnswer>(
            screen,
            result.GetRequiredValue(url),
            GatewayRequest.Get("/v1/cluster/balance"),
            result.GetValue(isJson),
            (_, balance) => Print(screen, balance, result.GetValue(plan)),
            cancellation));
        return command;
    }

    /// <summary><c>csmr drain NODE …</c>.</summary>
    public static Command Drain(Screen screen)
    {
        var url = GatewayAddress.Option();
        var nodes =
            TypedArguments.RequireName(new Argument<string[]>("NODE") { Description = "The nodes.", Arity = ArgumentArity.ZeroOrMore });
        var seconds = TypedArguments.Seconds("--wait-seconds", minimum: 0, "The maximum wait in seconds; 0 to begin the drain only.");
        seconds.DefaultValueFactory = static _ => 600;
        var cancel = new Option<bool>("--cancel") { Description = "End all drains of this command, so the nodes get replicas again." };
        var command = new Command(
            "drain", "Has the balancer empty nodes, and keep them empty for 15 minutes. The exit code is 1 if a replica is left.")
        {
            nodes, seconds, cancel, url,
        };
        command.SetAction((result, cancellation) =>
        {
            string[] names =
                [.. (result.GetValue(nodes) ?? []).SelectMany(static some => some.Split(',')).Select(TypedArguments.NormaliseName)];
            var gateway = result.GetRequiredValue(url);
            return (names.Length > 0, result.GetValue(cancel)) switch
            {
                (true, false) => DrainAsync(screen, gateway, names, TimeSpan.FromSeconds(result.GetValue(seconds) ?? 0), cancellation),
                (false, true) => CancelAsync(screen, gateway, cancellation),
                _ => Task.FromResult(screen.Refuse("give either nodes or --cancel")),
            };
        });
        return command;
    }

    private static Task<int> CancelAsync(Screen screen, string url, CancellationToken cancellation) => Gateway.ShowAsync<DrainAnswer>(
        screen, url, new(HttpMethod.Delete, DrainPath), isJson: false, (_, _) => screen.Print("the drains have ended"), cancellation);

    private static async Task<int> DrainAsync(Screen screen, string url, string[] nodes, TimeSpan limit, CancellationToken cancellation)
    {
        var (watch, told) = (Stopwatch.StartNew(), new HashSet<string>(StringComparer.Ordinal));
        while (true)
        {
            var (answer, drain) =
                await Gateway.AskAsync<DrainAnswer>(screen, url, GatewayRequest.Post(DrainPath, new { nodes }), cancellation);
            if (drain is { Left: [] })
            {
                Array.ForEach(nodes, node => screen.Print($"{node} has no replicas"));
                return ExitCode.Good;
            }

            // The balancer may move to another server during a drain that has begun.
            var isOver = watch.Elapsed >= limit || cancellation.IsCancellationRequested;
            if (drain is null && (isOver || told.Count == 0 || !answer.IsTemporary))
            {
                return answer.Tell(screen);
            }

            var state = drain?.Obstacles.Select(static text => $"blocked: {text}").Prepend($"{drain.Left.Count} left") ?? [];
            foreach (var news in state.Where(told.Add))
            {
                screen.Tell(news);
            }

            if (isOver)
            {
                screen.Tell($"csmr: left are {string.Join(", ", drain!.Left)}. The drain goes on for 15 minutes");
                return ExitCode.Bad;
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static void Print(Screen screen, BalanceAnswer balance, bool isPlan)
    {
        var lines = new List<string>();
        if (!balance.IsOn)
        {
            screen.Print("The balancer is off. To turn it on, write 'balance: {replicas: true}' in the manifest.");
        }

        if (!isPlan)
        {
            Columns.Print(screen, balance.Nodes.Select(Describe).Prepend(["NODE", "ZONE", "REPLICAS", "LEADERS", "LOAD", ""]));
            lines.AddRange(balance.Done.Take(DoneShownMax).Reverse().Select(DescribeDone));
        }

        lines.AddRange(balance.Running.Select(static text => $"running: {text}"));
        lines.AddRange(isPlan
            ? balance.Next.Select(static (step, index) => $"{index + 1}. {Describe(step)}")
            : balance.Next.Take(1).Select(static step => $"next: {Describe(step)}"));
        lines.AddRange(balance.Obstacles.Select(static text => $"blocked: {text}"));
        if (balance.ZoneRisks.Count > 0)
        {
            lines.Add($"the loss of one zone would stop: {string.Join(", ", balance.ZoneRisks)}");
        }

        if (balance is { Running: [], Next: [], Obstacles: [] })
        {
            lines.Add("nothing to do");
        }

        lines.ForEach(screen.Print);
    }

    private static string Describe(BalanceStepAnswer step) => $"{step.Group}: {step.Action} ({step.Reason})";

    private static string DescribeDone(BalanceStepAnswer step) =>
        $"{DateTimeOffset.FromUnixTimeMilliseconds(step.AtMs ?? 0):u} {Describe(step)}"
        + (step.Error is null ? "" : $". Failed: {step.Error}");

    private static string[] Describe(BalancedNode node) =>
    [
        node.Node, node.Zone ?? "-", $"{node.Replicas}", $"{node.Leaders}", node.Load?.ToString(CultureInfo.InvariantCulture) ?? "-",
        !node.Answers ? "does not answer" : node.Drained ? "drained" : "",
    ];
}
