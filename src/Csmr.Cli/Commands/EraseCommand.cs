using System.CommandLine;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr erase</c>: removes deleted values from the files of all replicas, and names the copies that it leaves.</summary>
internal static class EraseCommand
{
    public static Command Create(Screen screen)
    {
        var url = GatewayAddress.Option();
        var grace = new Option<int?>(
            "--grace-seconds") { Description = "For how long callers may still repeat earlier calls; 60 by default." };
        var deletedAt = new Option<string?>("--deleted-at") { Description = "The time of the deletion, in UTC; now by default." };
        var command = new Command("erase", "Removes deleted values from the files of all replicas, and names the older copies that are left.")
        {
            deletedAt, grace, url,
        };
        command.SetAction(async (result, cancellation) =>
        {
            var given = result.GetValue(deletedAt);
            if ((given is null ? DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() : WorkflowPurgeCommand.ParseTime(given)) is not { } beforeMs)
            {
                return screen.Refuse("--deleted-at must be like 2030-01-31 or 2030-01-31T12:00:00Z");
            }

            // A day counts to its end. The copies are listed first, so that those from the time of the job are not among them.
            beforeMs += given?.Contains('T', StringComparison.Ordinal) == false ? TimeSpan.MillisecondsPerDay : 0;
            var gateway = result.GetRequiredValue(url);
            var older = new OlderCopies(screen, gateway, beforeMs, cancellation);
            var copies = await older.ListAsync();
            var request = GatewayRequest.Post("/v1/cluster/erase", new { graceSeconds = result.GetValue(grace) });
            return await JobFollower.FollowAsync(screen, gateway, request, cancellation, async _ =>
            {
                await older.AddProjectionsAsync();
                screen.Print(copies.Count == 0
                    ? "The cluster has no older checkpoint, backup, job, workflow or failed message."
                    : "These may still have the data:");
                copies.ForEach(copy => screen.Print($"  {copy}"));
                screen.Print("Later calls and messages that still wait keep their arguments.");
            });
        });
        return command;
    }
}
