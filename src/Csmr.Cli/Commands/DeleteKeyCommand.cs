using System.CommandLine;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr delete-key SERVICE KEY</c> (docs/operate/erasing.md).</summary>
internal static class DeleteKeyCommand
{
    public static Command Create(Screen screen)
    {
        var name = new Argument<string>("SERVICE") { Description = "A service with entities." };
        var key = new Argument<string>("KEY") { Description = "The key of the entity." };
        var confirmation = new Confirmation(screen);
        var url = GatewayAddress.Option();
        var command = new Command("delete-key", "Deletes an entity without running its code, also one that its class cannot read.")
        {
            name, key, confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var gateway = result.GetRequiredValue(url);
            var service = TypedArguments.NormaliseName(result.GetRequiredValue(name));
            var entity = result.GetRequiredValue(key);
            return confirmation.RunAsync(
                result,
                $"This deletes the entity '{entity}' of {service} at {gateway}, with its later calls.",
                () => DeleteAsync(screen, gateway, service, entity, cancellation),
                cancellation);
        });
        return command;
    }

    private static async Task<int> DeleteAsync(Screen screen, string gateway, string service, string key, CancellationToken cancellation)
    {
        var request = GatewayRequest.Post($"/v1/cluster/services/{Uri.EscapeDataString(service)}/delete-key", new { key });
        var (answer, body) = await Gateway.AskAsync<DeletedKeyAnswer>(screen, gateway, request, cancellation);
        if (body is null)
        {
            return answer.Tell(screen);
        }

        // A misspelt key must not pass for a deletion.
        if (!body.Deleted)
        {
            screen.Tell($"csmr: {service} has no entity '{key}'. Nothing was changed.");
            return ExitCode.Bad;
        }

        screen.Print($"deleted '{key}' of {service}");
        return ExitCode.Good;
    }
}
