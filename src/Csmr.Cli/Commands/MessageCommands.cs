using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr messages list|resend|drop</c> (docs/use/messages.md).</summary>
internal static class MessageCommands
{
    private const string Route = "/v1/cluster/messages";

    public static Command Create(Screen screen) => new("messages", "Shows the messages of entities that have failed, and ends dead ones.")
    {
        List(screen),
        End(screen, "resend", "Sends dead messages again.", confirmation: null),
        End(screen, "drop", "Deletes dead messages.", new Confirmation(screen)),
    };

    private static GatewayRequest GetPage(string? after) =>
        GatewayRequest.Get(after is null ? Route : $"{Route}?after={Uri.EscapeDataString(after)}");

    private static Command List(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var after = new Option<string?>("--after") { Description = "Show the next page. The last line of a page has the value." };
        var command = new Command("list", "Counts the messages, and lists those that are dead or wait for a retry.") { after, isJson, url };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<MessagesAnswer>(
            screen, result.GetRequiredValue(url), GetPage(result.GetValue(after)), result.GetValue(isJson), Print, cancellation));
        return command;
    }

    private static Command End(Screen screen, string verb, string description, Confirmation? confirmation)
    {
        var service = TypedArguments.RequireName(new Argument<string>("SERVICE") { Description = "The service of the sender." });
        var key = new Argument<string?>("KEY") { Description = "The sender's key; all by default.", Arity = ArgumentArity.ZeroOrOne };
        var number = new Argument<long?>("NUMBER") { Description = "The message; all by default.", Arity = ArgumentArity.ZeroOrOne };
        var url = GatewayAddress.Option();
        var command = new Command(verb, description) { service, key, number, url };
        if (confirmation is not null)
        {
            command.Add(confirmation.Yes);
        }

        command.SetAction((result, cancellation) =>
        {
            var name = TypedArguments.NormaliseName(result.GetRequiredValue(service));
            var chosen = new Choice(result.GetRequiredValue(url), verb, name, result.GetValue(key), result.GetValue(number));
            var which = chosen.Number is null ? "all dead messages" : $"message {chosen.Number}";
            var loss = $"This deletes {which} of {chosen.Sender} at {chosen.Url}.";
            return confirmation?.RunAsync(result, loss, RunAsync, cancellation) ?? RunAsync();

            Task<int> RunAsync() => EndAsync(screen, chosen, cancellation);
        });
        return command;
    }

    private static async Task<int> EndAsync(Screen screen, Choice chosen, CancellationToken cancellation)
    {
        var keys = new List<string>(chosen.Key is null ? [] : [chosen.Key]);
        var exit = chosen.Key is null ? await FindSendersAsync(screen, chosen, keys, cancellation) : ExitCode.Good;
        var count = 0L;
        foreach (var key in keys.Distinct())
        {
            var request = GatewayRequest.Post($"{Route}/{chosen.Verb}", new { service = chosen.Service, key, number = chosen.Number });
            var (answer, ended) = await Gateway.AskAsync<MessageCountAnswer>(screen, chosen.Url, request, cancellation);
            if (ended is null)
            {
                exit = answer.Tell(screen);
                break;
            }

            count += ended.Count;
        }

        if (count > 0)
        {
            screen.Print($"{chosen.Verb} {chosen.Sender}: {count} {(count == 1 ? "message" : "messages")}");
        }
        else if (exit == ExitCode.Good)
        {
            screen.Tell($"csmr: {chosen.Sender} has no such dead message. 'csmr messages list' shows them.");
            return ExitCode.Bad;
        }

        return exit;
    }

    /// <summary>Collects the keys of a service that have dead messages. Returns the exit code.</summary>
    private static async Task<int> FindSendersAsync(Screen screen, Choice chosen, List<string> keys, CancellationToken cancellation)
    {
        var silent = new SortedSet<string>(StringComparer.Ordinal);
        string? after = null;
        do
        {
            var (answer, page) = await Gateway.AskAsync<MessagesAnswer>(screen, chosen.Url, GetPage(after), cancellation);
            if (page is null)
            {
                return answer.Tell(screen);
            }

            keys.AddRange(page.Failed.Where(one => one.Dead && one.Service == chosen.Service).Select(static one => one.Key));
            silent.UnionWith(page.Groups.Where(static one => one.Problem is not null).Select(static one => one.Group));
            after = page.Next;
        }
        while (after is not null);

        foreach (var group in silent)
        {
            screen.Tell($"csmr: {group} has not listed its messages. Run the command again when it serves.");
        }

        return silent.Count == 0 ? ExitCode.Good : ExitCode.Bad;
    }

    private static void Print(Screen screen, MessagesAnswer answer)
    {
        screen.Print($"{answer.Groups.Sum(static one => one.Waiting)} waiting, {answer.Groups.Sum(static one => one.Dead)} dead");
        foreach (var group in answer.Groups.Where(static one => one is not { Waiting: 0, Dead: 0 }))
        {
            screen.Print($"  {group.Group}: {group.Problem ?? $"{group.Waiting} waiting, {group.Dead} dead"}");
        }

        foreach (var one in answer.Failed)
        {
            screen.Print($"{one.Service} {one.Key} {one.Number} -> {one.ToMachine} {one.ToKey}: {one.Method ?? "job"} {one.Body}");
            screen.Print($"  {(one.Dead ? "dead" : "waits for a retry")} after attempt {one.Attempts}: {one.Reason}");
        }

        if (answer.Next is { } next)
        {
            screen.Print($"more: csmr messages list --after={next}");
        }
    }

    private sealed record Choice(string Url, string Verb, string Service, string? Key, long? Number)
    {
        public string Sender => Key is null ? Service : $"{Service} {Key}";
    }
}
