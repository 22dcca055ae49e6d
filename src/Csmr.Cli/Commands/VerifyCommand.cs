using System.CommandLine;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr verify [GROUP]</c> (docs/operate/verify.md).</summary>
internal static class VerifyCommand
{
    public static Command Create(Screen screen)
    {
        var group = TypedArguments.RequireName(
            new Argument<string?>("GROUP") { Description = "A group. By default, all groups.", Arity = ArgumentArity.ZeroOrOne });
        var url = GatewayAddress.Option();
        var repair = new Option<bool>("--repair") { Description = "Replace a wrong replica, even if the manifest says 'repair: false'." };
        var noRepair = new Option<bool>("--no-repair") { Description = "Only report a wrong replica." };
        var trust = TypedArguments.RequireName(
            new Option<string?>("--trust") { Description = "The replica or node that is right, if the group cannot tell." });
        var command = new Command(
            "verify", "Compares the states of the replicas, and replaces a wrong one. The exit code is 1 unless all are equal at the end.")
        {
            group, repair, noRepair, trust, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var (isYes, isNo) = (result.GetValue(repair), result.GetValue(noRepair));
            var only = result.GetValue(group);
            var right = result.GetValue(trust);
            var repairs = isYes || isNo ? isYes : (bool?)null;
            var body = new { repair = repairs, trust = right };
            return isYes && isNo ? Task.FromResult(screen.Refuse("--repair and --no-repair exclude each other"))
                : right is not null && only is null ? Task.FromResult(screen.Refuse("--trust needs a group: csmr verify GROUP --trust r1"))
                : RunAsync(screen, result.GetRequiredValue(url), only, body, cancellation);
        });
        return command;
    }

    private static async Task<int> RunAsync(Screen screen, string url, string? only, object body, CancellationToken cancellation)
    {
        var (answer, cluster) = await Gateway.AskAsync<ClusterAnswer>(screen, url, GatewayRequest.Get("/v1/cluster"), cancellation);
        if (cluster is null)
        {
            return answer.Tell(screen);
        }

        var worst = ExitCode.Good;
        foreach (var group in only is null ? cluster.Groups.Select(static one => one.Group) : [TypedArguments.NormaliseName(only)])
        {
            var path = $"/v1/groups/{Uri.EscapeDataString(group)}/verify";
            var request = GatewayRequest.Post(path, body) with { Limit = GatewayRequest.ScanLimit };
            (answer, var found) = await Gateway.AskAsync<VerifyAnswer>(screen, url, request, cancellation);
            if (found is not null)
            {
                screen.Print($"{found.Group} at slot {found.Slot}: {found.Detail}");
            }

            var isOpen = found is { Result: not (VerifyAnswer.Equal or VerifyAnswer.Repaired) };
            worst = Math.Max(worst, isOpen ? ExitCode.Bad : answer.Tell(screen));

            // If this group has no leader, the next one may have one. Any other failure would come again.
            if (found is null && answer.Status != System.Net.HttpStatusCode.ServiceUnavailable)
            {
                break;
            }
        }

        return worst;
    }
}
