using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Text.Json;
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
            screen, result.GetRequiredValue(url), HttpMethod.Get, "/v1/upgrade", result.GetValue(isJson), cancellation));
        return command;
    }

    private static Command Finish(Screen screen)
    {
        var (url, confirmation) = (GatewayAddress.Option(), new Confirmation(screen));
        var command = new Command("finish", "Enables the new version's features. All servers must run the new version. Afterwards, an older version cannot start with these data.")
        {
            confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) => confirmation.RunAsync(
            result,
            $"This finishes the upgrade at {result.GetRequiredValue(url)}. Afterwards the servers cannot run the older version any more.",
            () => SendAsync(screen, result.GetRequiredValue(url), HttpMethod.Post, "/v1/upgrade/finish", isJson: false, cancellation),
            cancellation));
        return command;
    }

    private static async Task<int> SendAsync(Screen screen, string url, HttpMethod method, string path, bool isJson, CancellationToken cancellation)
    {
        var answer = await Gateway.AskAsync(screen, url, new GatewayRequest(method, path) { Member = "level" }, cancellation);
        if (answer is { Status: HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed, Code.Length: > 0 })
        {
            answer = answer with { Problem = $"the gateway at {url} runs the first release, which cannot show or finish an upgrade. Ask a server of the new version." };
        }

        var exitCode = Gateway.Print(screen, url, answer, json => AnswerText.Print(screen, json, isJson, Print));
        return exitCode == ExitCode.Good && Gateway.Text(answer.Json, "isFinished") != "true" ? ExitCode.Bad : exitCode;
    }

    private static void Print(Screen screen, JsonElement status)
    {
        var (level, newest) = (status.GetProperty("level").GetInt32(), status.GetProperty("newest").GetInt32());
        if (status.GetProperty("isFinished").GetBoolean())
        {
            screen.Print($"level {level}: the upgrade is finished");
            return;
        }

        var obstacles = status.GetProperty("obstacles").EnumerateArray().Select(static obstacle => obstacle.GetString()).ToArray();
        screen.Print(Gateway.Text(status, "isKnown") == "false" ? "the level is not known, because some groups do not answer"
            : obstacles.Length > 0 || level == newest ? $"level {level}"
            : $"level {level}, {newest} is possible");
        foreach (var machine in status.GetProperty("groups").EnumerateArray()
            .Select(static group => (Name: Gateway.Text(group, "machine"), Version: group.GetProperty("machineVersion").GetInt32(), Newest: group.GetProperty("newestMachineVersion").GetInt32()))
            .Where(static machine => machine.Newest > machine.Version).Distinct())
        {
            screen.Print($"{machine.Name}: version {machine.Version}, {machine.Newest} is possible");
        }

        foreach (var obstacle in obstacles)
        {
            screen.Print($"obstacle: {obstacle}");
        }

        if (obstacles.Length == 0)
        {
            screen.Print(status.GetProperty("finishesInSeconds") is { ValueKind: JsonValueKind.Number } seconds
                ? $"the upgrade finishes automatically in {TimeSpan.FromSeconds(seconds.GetInt64()).ToString(@"d\.hh\:mm\:ss", CultureInfo.InvariantCulture)}. To finish it now: csmr upgrade finish"
                : "to finish the upgrade: csmr upgrade finish");
        }
    }
}
