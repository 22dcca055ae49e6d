using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;
using Csmr.Composition.Findings;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr messages list|resend|drop</c> (docs/use/messages.md).</summary>
internal static class MessageCommands
{
    private const string Route = "/v1/cluster/messages";

    public static Command Create(Screen screen) => new("messages", "Shows the messages of entities that wait or have failed, and ends them.")
    {
        List(screen),
        End(screen, "resend", "Sends dead messages again.", confirmation: null),
        End(screen, "drop", "Deletes dead messages, or waiting ones.", new Confirmation(screen)),
    };

    private static GatewayRequest GetPage(string? after, bool isWaiting)
    {
        string?[] parts = [isWaiting ? "waiting=true" : null, after is null ? null : $"after={Uri.EscapeDataString(after)}"];
        return GatewayRequest.Get($"{Route}?{string.Join('&', parts.OfType<string>())}".TrimEnd('?'));
    }

    private static Command List(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var after = new Option<string?>("--after") { Description = "Show the next page. The last line of a page has the value." };
        var waiting = new Option<bool>("--waiting") { Description = "List the first waiting message of each sender and receiver." };
        var command = new Command("list", "Counts the messages, and lists those that are dead or wait for a retry.")
        {
            waiting, after, isJson, url,
        };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<MessagesAnswer>(
            screen,
            result.GetRequiredValue(url),
            GetPage(result.GetValue(after), result.GetValue(waiting)),
            result.GetValue(isJson),
            (_, answer) => Print(screen, answer, result.GetValue(waiting)),
            cancellation));
        return command;
    }

    private static Command End(Screen screen, string verb, string description, Confirmation? confirmation)
    {
        var service = TypedArguments.RequireName(new Argument<string>("SERVICE") { Description = "The service of the sender." });
        var key = new Argument<string?>("KEY") { Description = "The sender's key; all by default.", Arity = ArgumentArity.ZeroOrOne };
        var number = new Argument<long?>("NUMBER") { Description = "The message; all by default.", Arity = ArgumentArity.ZeroOrOne };
        var url = GatewayAddress.Option();
        var command = new Command(verb, description) { service, key, number, url };
        var waiting = new Option<bool>("--waiting") { Description = "Delete waiting messages, and no dead ones." };
        var to = new Option<string?>("--to") { Description = "With --waiting: only those for this key or queue." };
        if (confirmation is not null)
        {
            command.Add(waiting);
            command.Add(to);
            command.Validators.Add(result =>
            {
                if (result.GetResult(to) is not null && !result.GetValue(waiting))
                {
                    result.AddError("--to chooses among waiting messages. Add --waiting, or leave it out.");
                }
            });
            command.Add(confirmation.Yes);
        }

        command.SetAction((result, cancellation) =>
        {
            var name = TypedArguments.NormaliseName(result.GetRequiredValue(service));
            var chosen = new Choice(result.GetRequiredValue(url), verb, name, result.GetValue(key), result.GetValue(number))
            {
                IsWaiting = result.GetValue(waiting),
                Receiver = result.GetValue(to),
            };
            var which = chosen.Number is null ? $"all {chosen.Kind} messages" : $"message {chosen.Number}";
            var loss = $"This deletes {which} of {chosen.Sender}{(chosen.Receiver is null ? "" : $" for {chosen.Receiver}")} at {chosen.Url}.";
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
            var request = GatewayRequest.Post($"{Route}/{chosen.Verb}", chosen.ToBody(key));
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
            screen.Tell($"csmr: {chosen.Sender} has no such {chosen.Kind} message. '{ListCommand(chosen.IsWaiting)}' shows them.");
            return ExitCode.Bad;
        }

        return exit;
    }

    /// <summary>Collects the keys of a service that have such messages. Returns the exit code.</summary>
    private static async Task<int> FindSendersAsync(Screen screen, Choice chosen, List<string> keys, CancellationToken cancellation)
    {
        var silent = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        string? after = null;
        do
        {
            var request = GetPage(after, chosen.IsWaiting);
            var (answer, page) = await Gateway.AskAsync<MessagesAnswer>(screen, chosen.Url, request, cancellation);
            if (page is null)
            {
                return answer.Tell(screen);
            }

            string[] services = [.. page.Groups.SelectMany(static one => one.Services ?? [one.Group.Split('.')[0]]).Distinct()];
            if (!services.Contains(chosen.Service))
            {
                screen.Tell($"csmr: '{chosen.Service}' is no service of entities: {Suggestion.Among(chosen.Service, "there are", services)}");
                return ExitCode.Bad;
            }

            keys.AddRange(page.Failed.Where(chosen.Has).Select(static one => one.Key));
            foreach (var one in page.Groups.Where(static one => one.Problem is not null))
            {
                silent[one.Group] = one.Problem;
            }

            after = page.Next;
        }
        while (after is not null);

        foreach (var (group, problem) in silent)
        {
            screen.Tell($"csmr: {group} has not listed its messages. {problem}");
        }

        return silent.Count == 0 ? ExitCode.Good : ExitCode.Bad;
    }

    private static string ListCommand(bool isWaiting) => isWaiting ? "csmr messages list --waiting" : "csmr messages list";

    private static void Print(Screen screen, MessagesAnswer answer, bool isWaiting)
    {
        screen.Print($"{answer.Groups.Sum(static one => one.Waiting)} waiting, {answer.Groups.Sum(static one => one.Dead)} dead");
        foreach (var group in answer.Groups.Where(static one => one is not { Waiting: 0, Dead: 0 }))
        {
            screen.Print($"  {group.Group}: {group.Problem ?? $"{group.Waiting} waiting, {group.Dead} dead"}");
        }

        foreach (var one in answer.Failed)
        {
            screen.Print($"{one.Service} {one.Key} {one.Number} -> {one.ToMachine} {one.ToKey}: {one.Method ?? "job"} {one.Body}");
            if (one.Attempts > 0)
            {
                screen.Print($"  {(one.Dead ? "dead" : "waits for a retry")} after attempt {one.Attempts}: {one.Reason}");
            }
        }

        if (answer.Next is { } next)
        {
            screen.Print($"more: {ListCommand(isWaiting)} --after={next}");
        }
    }

    private sealed record Choice(string Url, string Verb, string Service, string? Key, long? Number)
    {
        public bool IsWaiting { get; init; }

        public string? Receiver { get; init; }

        public string Sender => Key is null ? Service : $"{Service} {Key}";

        public string Kind => IsWaiting ? "waiting" : "dead";

        public bool Has(ListedMessage one) => one.Service == Service && one.Dead != IsWaiting && (Receiver ?? one.ToKey) == one.ToKey;

        // Only the route that drops messages has the members for waiting ones.
        public object ToBody(string key) => IsWaiting
            ? new { service = Service, key, number = Number, waiting = true, to = Receiver }
            : new { service = Service, key, number = Number };
    }
}
