using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr workflows</c> (docs/use/cli.md).</summary>
internal static class WorkflowCommands
{
    public const string Route = "/v1/cluster/workflows";

    public static Command Create(Screen screen) => new("workflows", "Shows and changes the instances of workflows.")
    {
        List(screen),
        Show(screen),
        Raise(screen),
        Terminate(screen),
        Steer(screen, "suspend", "Lets the events of an instance wait.", "is suspended", "is suspended already, or has ended"),
        Steer(screen, "resume", "Lets a suspended instance go on.", "goes on", "is not suspended"),
        Steer(screen, "rewind", "Lets a failed instance go on, and retries the steps that have failed.", "goes on", "has not failed"),
        WorkflowPurgeCommand.Create(screen),
        Configure(screen),
    };

    public static async Task<int> SendAsync(Screen screen, Change change, object body, CancellationToken cancellation)
    {
        var request = GatewayRequest.Post($"{Route}/{change.Verb}", body);
        var (answer, outcome) = await Gateway.AskAsync<WorkflowChangeAnswer>(screen, change.Url, request, cancellation);
        if (outcome is null)
        {
            return answer.Tell(screen);
        }

        if (!outcome.Changed)
        {
            screen.Tell($"csmr: {change.Key} {change.Obstacle}. Nothing was changed.");
            return ExitCode.Bad;
        }

        screen.Print($"{change.Key} {change.Done}");
        return ExitCode.Good;
    }

    private static Argument<string> CreateId() => new("ID") { Description = "The id of the instance." };

    private static GatewayRequest Get(string path, params (string Name, string? Value)[] query)
    {
        var given = query.Where(static one => one.Value is not null).Select(static one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}");
        return GatewayRequest.Get($"{path}?{string.Join('&', given)}");
    }

    private static Command List(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var status = new Option<string?>("--status") { Description = "List only instances with this status, such as running or failed." };
        var prefix = new Option<string?>("--prefix") { Description = "List only ids that begin with this." };
        var from = new Option<string?>("--from") { Description = "Begin at this id. The last line of a page has the next one." };
        var command = new Command("list", "Counts the instances, and lists them by their ids.") { status, prefix, from, isJson, url };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<WorkflowsAnswer>(
            screen,
            result.GetRequiredValue(url),
            Get(Route, ("status", result.GetValue(status)), ("prefix", result.GetValue(prefix)), ("from", result.GetValue(from))),
            result.GetValue(isJson),
            WorkflowText.PrintList,
            cancellation));
        return command;
    }

    private static Command Show(Screen screen)
    {
        var (id, url, isJson) = (CreateId(), GatewayAddress.Option(), CallOptions.JsonOption());
        var from = new Option<long>("--from") { Description = "Begin at this event. The last line of a page has the next one." };
        var command = new Command("show", "Shows an instance with its failure, its open work and its history.") { id, from, isJson, url };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<WorkflowAnswer>(
            screen,
            result.GetRequiredValue(url),
            Get($"{Route}/instance", ("key", result.GetRequiredValue(id)), ("from", $"{result.GetValue(from)}"), ("limit", "1000")),
            result.GetValue(isJson),
            WorkflowText.PrintInstance,
            cancellation));
        return command;
    }

    private static Command Raise(Screen screen)
    {
        var (id, url) = (CreateId(), GatewayAddress.Option());
        var name = new Argument<string>("EVENT") { Description = "The name of the event." };
        var data = new Argument<string?>("DATA") { Description = "Its payload as JSON.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("raise", "Gives an instance an event.") { id, name, data, url };
        command.SetAction((result, cancellation) =>
        {
            var change = new Change(result.GetRequiredValue(url), "raise", result.GetRequiredValue(id), "has got the event", "has ended");
            var body = new { key = change.Key, name = result.GetRequiredValue(name), data = result.GetValue(data) };
            return SendAsync(screen, change, body, cancellation);
        });
        return command;
    }

    private static Command Terminate(Screen screen)
    {
        var (id, url, confirmation) = (CreateId(), GatewayAddress.Option(), new Confirmation(screen));
        var isRecursive = new Option<bool>("--recursive") { Description = "Terminate its descendants too, also if it has ended itself." };
        var reason = new Option<string?>("--reason") { Description = "A text that becomes the output of the instance." };
        var command = new Command("terminate", "Ends an instance at once.") { id, isRecursive, reason, confirmation.Yes, url };
        command.SetAction((result, cancellation) =>
        {
            var done = result.GetValue(isRecursive) ? "is terminated or had ended, and its descendants follow" : "is terminated";
            var change = new Change(result.GetRequiredValue(url), "terminate", result.GetRequiredValue(id), done, "has ended");
            var body = new { key = change.Key, output = result.GetValue(reason), recursive = result.GetValue(isRecursive) };
            var loss = $"This ends {change.Key}{(body.recursive ? " and its descendants" : "")} at {change.Url}. No further step runs.";
            return confirmation.RunAsync(result, loss, () => SendAsync(screen, change, body, cancellation), cancellation);
        });
        return command;
    }

    private static Command Steer(Screen screen, string verb, string description, string done, string obstacle)
    {
        var (id, url) = (CreateId(), GatewayAddress.Option());
        var reason = new Option<string?>("--reason") { Description = "A note for the history." };
        var command = new Command(verb, description) { id, reason, url };
        command.SetAction((result, cancellation) =>
        {
            var change = new Change(result.GetRequiredValue(url), verb, result.GetRequiredValue(id), done, obstacle);
            return SendAsync(screen, change, new { key = change.Key, reason = result.GetValue(reason) }, cancellation);
        });
        return command;
    }

    private static Command Configure(Screen screen)
    {
        var (url, isJson, confirmation) = (GatewayAddress.Option(), CallOptions.JsonOption(), new Confirmation(screen));
        var keep = new Option<long?>("--keep-seconds") { Description = "The time for which an instance stays after its end." };
        var history = new Option<long?>("--history-bytes-max") { Description = "The most bytes of the events of one execution." };
        var command = new Command("configure", "Changes the settings of all instances. Without an option, it shows them.")
        {
            keep, history, isJson, confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            const string Path = $"{Route}/settings";
            var body = new { keepSeconds = result.GetValue(keep), historyBytesMax = result.GetValue(history) };
            var request = body is { keepSeconds: null, historyBytesMax: null } ? GatewayRequest.Get(Path) : GatewayRequest.Post(Path, body);
            var loss = $"This deletes the instances at {result.GetRequiredValue(url)} that ended more than {body.keepSeconds} s ago.";
            return body.keepSeconds is null ? RunAsync() : confirmation.RunAsync(result, loss, RunAsync, cancellation);

            Task<int> RunAsync() => Gateway.ShowAsync<WorkflowSettingsAnswer>(
                screen, result.GetRequiredValue(url), request, result.GetValue(isJson), WorkflowText.PrintSettings, cancellation);
        });
        return command;
    }

    /// <summary>A request. The last two members say what is true of the instance if the request has changed it, or has not.</summary>
    public sealed record Change(string Url, string Verb, string Key, string Done, string Obstacle);
}
