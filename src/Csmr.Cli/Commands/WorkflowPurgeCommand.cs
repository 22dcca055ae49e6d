using System.CommandLine;
using System.Globalization;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr workflows purge</c>: deletes one instance, or all that fit a filter.</summary>
internal sealed class WorkflowPurgeCommand(Screen screen)
{
    private readonly Argument<string?> _id = new("ID") { Description = "The id of one instance.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string[]> _status = new("--status") { Description = "Only those with this status. It may be repeated." };
    private readonly Option<string?> _prefix = new("--prefix") { Description = "Only those whose ids begin with this." };
    private readonly Option<string?> _name = new("--name") { Description = "Only those of this workflow." };
    private readonly Option<string?> _before = new("--ended-before") { Description = "Only those that ended before this time, in UTC." };
    private readonly Option<bool> _isAll = new("--all") { Description = "All that have ended." };
    private readonly Option<bool> _isRecursive = new("--recursive") { Description = "Delete their descendants too." };
    private readonly Option<string> _url = GatewayAddress.Option();
    private readonly Confirmation _confirmation = new(screen);

    public static Command Create(Screen screen)
    {
        var own = new WorkflowPurgeCommand(screen);
        var command = new Command("purge", "Deletes an instance that has ended, or all such instances that fit a filter.")
        {
            own._id, own._status, own._prefix, own._name, own._before, own._isAll, own._isRecursive, own._confirmation.Yes, own._url,
        };
        command.SetAction(own.RunAsync);
        return command;
    }

    // Other forms, such as 1/2/2030, mean different days in different countries.
    public static long? ParseTime(string text) => DateTimeOffset.TryParseExact(
        text,
        ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"],
        CultureInfo.InvariantCulture,
        DateTimeStyles.AssumeUniversal,
        out var time) ? time.ToUnixTimeMilliseconds() : null;

    private string? FindFlaw(ParseResult result)
    {
        Option[] filters = [_status, _prefix, _name, _before];
        var hasFilter = result.GetValue(_isAll) || filters.Any(one => result.GetResult(one) is { Implicit: false });
        var hasId = result.GetValue(_id) is not null;
        if (hasFilter == hasId)
        {
            return "give either an id, or a filter: --status, --prefix, --name, --ended-before or --all";
        }

        // A script's variable may be empty by mistake.
        if (result.GetValue(_prefix) is "")
        {
            return "--prefix is empty. To purge all instances that have ended, say --all";
        }

        return result.GetValue(_before) is { } time && ParseTime(time) is null
            ? "--ended-before must be like 2030-01-31 or 2030-01-31T12:00:00Z"
            : null;
    }

    private Task<int> RunAsync(ParseResult result, CancellationToken cancellation)
    {
        if (FindFlaw(result) is { } flaw)
        {
            screen.Tell($"csmr: {flaw}");
            return Task.FromResult(ExitCode.Usage);
        }

        var (id, url, recursive) = (result.GetValue(_id), result.GetRequiredValue(_url), result.GetValue(_isRecursive));
        var what = id is null ? "the instances that fit, and their histories" : $"{id} and its history";
        var loss = $"This deletes {what}{(recursive ? ", with all descendants," : "")} at {url}.";
        return _confirmation.RunAsync(result, loss, id is null ? () => PurgeManyAsync(result, cancellation) : PurgeOneAsync, cancellation);

        Task<int> PurgeOneAsync() => WorkflowCommands.SendAsync(
            screen, new(url, "purge", id, "is purged", "does not exist"), new { key = id, recursive }, cancellation);
    }

    private async Task<int> PurgeManyAsync(ParseResult result, CancellationToken cancellation)
    {
        var filter = new
        {
            statuses = result.GetValue(_status) is [_, ..] statuses ? statuses : null,
            prefix = result.GetValue(_prefix),
            name = result.GetValue(_name),
            endedBeforeMs = result.GetValue(_before) is { } time ? ParseTime(time) : null,
            recursive = result.GetValue(_isRecursive),
            from = "",
        };
        var (purged, kept) = (0L, 0);
        for (var from = ""; from is not null;)
        {
            var request = GatewayRequest.Post($"{WorkflowCommands.Route}/purge-many", filter with { from = from });
            var (answer, round) = await Gateway.AskAsync<WorkflowPurgeAnswer>(screen, result.GetRequiredValue(_url), request, cancellation);
            if (round is null)
            {
                if (from.Length > 0)
                {
                    screen.Print($"{purged} purged before this failure. Repeat the command for the rest.");
                }

                return answer.Tell(screen);
            }

            round.Kept.ToList().ForEach(sentence => screen.Tell($"csmr: {sentence}"));
            (purged, kept, from) = (purged + round.Purged, kept + round.Kept.Count, round.Next);
        }

        screen.Print(kept == 0 ? $"{purged} purged" : $"{purged} purged, {kept} kept");
        return kept == 0 ? ExitCode.Good : ExitCode.Bad;
    }
}
