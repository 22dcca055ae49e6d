using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;
using Csmr.Replication.Ports;
using Csmr.Storage.Backups;

namespace Csmr.Cli.Commands;

/// <summary>Commands for the backups that servers make by schedule (docs/operate/backups.md).</summary>
internal static class BackupCommands
{
    private const string Path = "/v1/cluster/backups";

    /// <summary><c>csmr backups …</c>.</summary>
    public static Command Create(Screen screen) =>
        new("backups", "Lists the backups that the cluster makes by schedule, or makes one now.")
        {
            List(screen), Make(screen), Merge(screen),
        };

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

    private static Command Merge(Screen screen)
    {
        var file = new Argument<FileInfo>("FILE") { Description = "An incremental backup. Its base must be in the same directory." };
        var into = new Argument<DirectoryInfo>("DIR") { Description = "Another directory, for the whole checkpoint." };
        var command = new Command("merge", "Makes a whole checkpoint from an incremental backup and its base.") { file, into };
        command.SetAction((result, cancellation) =>
            MergeAsync(screen, result.GetRequiredValue(file), result.GetRequiredValue(into), cancellation));
        return command;
    }

    private static async Task<int> MergeAsync(Screen screen, FileInfo file, DirectoryInfo into, CancellationToken cancellation)
    {
        var id = file.Name.Split('.')[0];
        var whole = System.IO.Path.Combine(into.FullName, id + BackupStore.Extension);
        if (!file.Exists || file.Extension != BackupStore.ChangesExtension)
        {
            return screen.Refuse($"{file} is no incremental backup. Name a file that ends with {BackupStore.ChangesExtension}");
        }

        if (File.Exists(whole) || File.Exists(System.IO.Path.Combine(into.FullName, file.Name)))
        {
            return screen.Refuse($"{into} already has backup {id}. Name another directory");
        }

        try
        {
            var content = await new BackupStore(new DirectoryFolder(file.DirectoryName!)).OpenAsync(id, cancellation);
            await new BackupStore(new DirectoryFolder(into.FullName)).WriteAsync(content, new BackupRules(), cancellation);
        }
        catch (Exception cause) when (cause is IOException or CheckpointException)
        {
            screen.Tell($"csmr: {cause.Message}");
            return 1;
        }

        screen.Print(whole);
        return 0;
    }

    private static void Print(Screen screen, BackupsAnswer all)
    {
        screen.Print($"backups in {all.Place}{(all.NextAt is null ? "" : $", the next at {all.NextAt}")}");
        foreach (var backup in all.Backups)
        {
            var owner = all.Identity is null || backup.Identity == all.Identity ? "" : "  of another cluster";
            var basis = backup.Base is null ? "" : $"  changes since {backup.Base}";
            screen.Print($"{backup.Backup}  {backup.VerifiedAt}  {backup.Bytes} bytes{basis}{owner}");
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
