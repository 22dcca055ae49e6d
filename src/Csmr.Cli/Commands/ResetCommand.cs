using System.CommandLine;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr reset-group GROUP … [--in-doubt keep|undo]</c> (docs/operate/failures.md).</summary>
internal static class ResetCommand
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    public static Command Create(Screen screen)
    {
        var names = new Argument<string[]>("GROUP") { Description = "All groups that are lost.", Arity = ArgumentArity.OneOrMore };
        var choice = new Option<string?>("--in-doubt")
        {
            Description = "What the other groups do with calls that only a lost group could decide. By default, the command lists them.",
        };
        var confirmation = new Confirmation(screen);
        var url = GatewayAddress.Option();
        var command = new Command("reset-group", "Lets a group that has lost its data begin empty, and frees all that waits for it.")
        {
            names, choice.AcceptOnlyFromAmong("keep", "undo"), confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var gateway = result.GetRequiredValue(url);
            var groups = Array.ConvertAll(result.GetRequiredValue(names), TypedArguments.NormaliseName);
            var request = GatewayRequest.Post("/v1/cluster/reset-groups", new { groups, inDoubt = result.GetValue(choice) });
            return confirmation.RunAsync(
                result,
                $"This deletes all that is left of {string.Join(", ", groups)} at {gateway}. It also finishes a running upgrade.",
                () => Gateway.ShowAsync<ResetAnswer>(screen, gateway, request with { Limit = Limit }, isJson: false, Print, cancellation),
                cancellation);
        });
        return command;
    }

    private static void Print(Screen screen, ResetAnswer answer)
    {
        foreach (var call in answer.Calls)
        {
            screen.Print($"call {call.RequestId} ({call.Operation}) is {(call.Kept ? "kept" : "rolled back")} in the other groups");
        }

        foreach (var group in answer.Groups)
        {
            screen.Print($"{group} is empty, and serves");
        }
    }
}
