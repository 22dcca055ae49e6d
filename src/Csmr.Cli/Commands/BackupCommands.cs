using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary>Commands for the backups that servers make by schedule (docs/operate/backups.md).</summary>
internal static class BackupCommands
{
    private const string Path = "/v1/cluster/backups";

    /// <summary><c>csmr backups …</c>.</summary>
    public static Command Create(Screen screen) =>
        new("backups", "Lists the backups that the cluster makes by schedule, or makes one now.") { List(screen), Make(screen) };

    private static Command List(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var command = new Command("list", "Lists the good backups, newest first.") { isJson, url };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<BackupsAnswer>(
            screen, result.GetRequiredValue(url), GatewayRequest.Get(Path), result.GetValue(isJson), Print, cancellation));
        return command;
    }

    private static Command Make(Screen screen)
    {
        var url = GatewayAddress.Option();
        var command = new Command("create", "Makes a backup now, and waits until it is verified.") { url };
        command.SetAction((result, cancellation) =>
            JobFollower.FollowAsync(screen, result.GetRequiredValue(url), GatewayRequest.Post(Path), cancellation));
        return command;
    }

    private static void Print(Screen screen, BackupsAnswer all)
    {
        screen.Print($"backups in {all.Place}{(all.NextAt is null ? "" : $", the next at {all.NextAt}")}");
        foreach (var backup in all.Backups)
        {
            var owner = all.Identity is null || backup.Identity == all.Identity ? "" : "  of another cluster";
            screen.Print($"{backup.Backup}  {backup.VerifiedAt}  {backup.Bytes} bytes{owner}");
        }

        if (all.ListedAt is { } listedAt)
        {
            screen.Tell($"csmr: the folder is slow, so this is its list of {listedAt}");
        }

        if (all.Failure is { } failure)
        {
            screen.Tell($"csmr: the last try has failed: {failure}");
        }
    }
}
