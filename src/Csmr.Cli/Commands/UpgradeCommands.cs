using System.CommandLine;
using System.Globalization;
using System.Net;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary>Commands for the upgrade of a running cluster (docs/operate/upgrades.md).</summary>
internal static class UpgradeCommands
{
    /// <summary><c>csmr upgrade status|finish</c>.</summary>
    public static Command Create(Screen screen) => new("upgrade", "Shows the state of an upgrade, or finishes it.") { Status(screen), Finish(screen) };

    private static Command Status(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var command = new Command("status", "Shows the cluster's level, and the reasons why it cannot rise. The exit code is 0 if the upgrade is finished, and 1 if it is not.") { isJson, url };
        command.SetAction((result, cancellation) => SendAsync(
            screen, result.GetRequiredValue(url), GatewayRequest.Get("/v1/upgrade"), result.GetValue(isJson), cancellation));
        return command;
    }

    private static Command Finish(Screen screen)
    {
        var (url, confirmation) = (GatewayAddress.Option(), new Confirmation(screen));
        var command = new Command("finish", "Enables the new version's features. All servers must run the new version. Afterwards, an older version cannot start with these data.")
        {
            confirmation.Yes, url,
        };
        var request = GatewayRequest.Post("/v1/upgrade/finish") with { Limit = GatewayRequest.ScanLimit };
        command.SetAction((result, cancellation) => confirmation.RunAsync(
            result,
            $"This finishes the upgrade at {result.GetRequiredValue(url)}. Afterwards the servers cannot run the older version any more.",
            () => SendAsync(screen, result.GetRequiredValue(url), request, isJson: false, cancellation),
            cancellation));
        return command;
    }

    private static async Task<int> SendAsync(Screen screen, string url, GatewayRequest request, bool isJson, CancellationToken cancellation)
    {
        var (answer, status) = await Gateway.AskAsync<UpgradeAnswer>(screen, url, request, cancellation);
        if (answer is { Status: HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed, Code.Length: > 0 })
        {
            answer = answer with { Problem = $"the gateway at {url} runs the first release, which cannot show or finish an upgrade. Ask a server of the new version." };
        }

        if (status is null)
        {
            return answer.Tell(screen);
        }

        AnswerText.Print(screen, answer.Json, isJson, (_, _) => Print(screen, status));
        return status.IsFinished && (status.Builds ?? []).All(static group => group.Obstacles.Count == 0) ? ExitCode.Good : ExitCode.Bad;
    }

    private static void Print(Screen screen, UpgradeAnswer status)
    {
        PrintLevel(screen, status);
        foreach (var alike in (status.Builds ?? []).GroupBy(static group => (group.Build, string.Join("; ", group.Obstacles))))
        {
            var (build, obstacles) = alike.Key;
            var groups = string.Join(", ", alike.Select(static group => group.Group));
            screen.Print(
                $"{groups}: {(build is null ? "no build yet" : $"build {build}")}{(obstacles.Length > 0 ? $"; {obstacles}" : "")}");
        }
    }

    private static void PrintLevel(Screen screen, UpgradeAnswer status)
    {
        if (status.IsFinished)
        {
            screen.Print($"level {status.Level}: the upgrade is finished");
            return;
        }

        screen.Print(!status.IsKnown ? "the level is not known, because some groups do not answer"
            : status.Obstacles.Count > 0 || status.Level == status.Newest ? $"level {status.Level}"
            : $"level {status.Level}, {status.Newest} is possible");
        var machines = status.Groups
            .Where(static group => group.NewestMachineVersion > group.MachineVersion)
            .Select(static group => $"{group.Machine}: version {group.MachineVersion}, {group.NewestMachineVersion} is possible");
        foreach (var line in machines.Distinct(StringComparer.Ordinal).Concat(status.Obstacles.Select(static text => $"obstacle: {text}")))
        {
            screen.Print(line);
        }

        if (status.Obstacles.Count == 0)
        {
            var left = TimeSpan.FromSeconds(status.FinishesInSeconds ?? 0).ToString(@"d\.hh\:mm\:ss", CultureInfo.InvariantCulture);
            screen.Print(status.FinishesInSeconds is null
                ? "to finish the upgrade: csmr upgrade finish"
                : $"the upgrade finishes automatically in {left}. To finish it now: csmr upgrade finish");
        }
    }
}
