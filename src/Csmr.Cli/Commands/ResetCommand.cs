using System.CommandLine;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary>
/// The commands that give groups up: <c>csmr reset-group</c> (docs/operate/failures.md) and <c>csmr drop-service</c>
/// (docs/operate/manifest-changes.md).
/// </summary>
internal static class ResetCommand
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    public static Command Create(Screen screen)
    {
        var names = new Argument<string[]>("GROUP") { Description = "All groups that are lost.", Arity = ArgumentArity.OneOrMore };
        var choice = MakeChoice("a lost group");
        var confirmation = new Confirmation(screen);
        var url = GatewayAddress.Option();
        var command = new Command("reset-group", "Lets a group that has lost its data begin empty, and frees all that waits for it.")
        {
            names, choice, confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var gateway = result.GetRequiredValue(url);
            var groups = Array.ConvertAll(result.GetRequiredValue(names), TypedArguments.NormaliseName);
            var request = GatewayRequest.Post("/v1/cluster/reset-groups", new { groups, inDoubt = result.GetValue(choice) });
            return confirmation.RunAsync(
                result,
                $"This deletes all that is left of {string.Join(", ", groups)} at {gateway}. It also finishes a running upgrade.",
                () => SendAsync(screen, gateway, request, PrintReset, cancellation),
                cancellation);
        });
        return command;
    }

    public static Command Drop(Screen screen)
    {
        var name = new Argument<string[]>("SERVICE") { Description = "All removed services or groups.", Arity = ArgumentArity.OneOrMore };
        var choice = MakeChoice("a dropped service");
        var confirmation = new Confirmation(screen);
        var url = GatewayAddress.Option();
        var command = new Command("drop-service", "Deletes the data of removed services at all servers, and frees their names.")
        {
            name, choice, confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var gateway = result.GetRequiredValue(url);
            var services = Array.ConvertAll(result.GetRequiredValue(name), TypedArguments.NormaliseName);
            var request = GatewayRequest.Post("/v1/cluster/drop-service", new { services, inDoubt = result.GetValue(choice) });
            return confirmation.RunAsync(
                result,
                $"This deletes all data of {string.Join(", ", services)} at {gateway}.",
                () => SendAsync(screen, gateway, request, PrintDrop, cancellation),
                cancellation);
        });
        return command;
    }

    private static Option<string?> MakeChoice(string decider) => new Option<string?>("--in-doubt")
    {
        Description = $"What the other groups do with calls that only {decider} could decide. By default, the command lists them.",
    }.AcceptOnlyFromAmong("keep", "undo");

    private static Task<int> SendAsync(
        Screen screen, string gateway, GatewayRequest request, Action<Screen, ResetAnswer> print, CancellationToken cancellation) =>
        Gateway.ShowAsync(screen, gateway, request with { Limit = Limit }, isJson: false, print, cancellation);

    private static void PrintReset(Screen screen, ResetAnswer answer)
    {
        PrintCalls(screen, answer);
        foreach (var group in answer.Groups)
        {
            screen.Print($"{group} is empty, and serves");
        }
    }

    private static void PrintDrop(Screen screen, ResetAnswer answer)
    {
        PrintCalls(screen, answer);
        screen.Print($"dropped: {string.Join(", ", answer.Groups)}");
        screen.Print("Old segments, checkpoints and backups may still have its values: csmr erase");
    }

    private static void PrintCalls(Screen screen, ResetAnswer answer)
    {
        foreach (var call in answer.Calls)
        {
            screen.Print($"call {call.RequestId} ({call.Operation}) is {(call.Kept ? "kept" : "rolled back")} in the other groups");
        }
    }
}
