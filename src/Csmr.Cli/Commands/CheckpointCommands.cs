using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary>Commands for the checkpoints of a gateway: backup and restore (docs/operate/checkpoints.md).</summary>
internal static class CheckpointCommands
{
    private const string Path = "/v1/checkpoints";
    private const int GatewaysAsked = 8;

    // The first bytes of each checkpoint's file.
    private static ReadOnlySpan<byte> Signature => "CSMRCKPT"u8;

    /// <summary><c>csmr checkpoint …</c>.</summary>
    public static Command Create(Screen screen) => new("checkpoint", "Creates, copies and restores checkpoints (backups) of services.")
    {
        Make(screen),
        List(screen),
        Verify(screen),
        Delete(screen),
        Restore(screen),
        Download(screen),
        Upload(screen),
    };

    private static Command Make(Screen screen)
    {
        var id = TypedArguments.RequireName(new Argument<string?>("ID") { Description = "The checkpoint's name. By default, the gateway chooses one.", Arity = ArgumentArity.ZeroOrOne });
        var url = GatewayAddress.Option();
        var services = Services("A service to include. Repeat the option for several services. By default, all are included.");
        var command = new Command("create", "Creates a checkpoint: a consistent copy of the services' states.") { id, services, url };
        command.SetAction((result, cancellation) =>
        {
            var body = new Dictionary<string, object?>(StringComparer.Ordinal)
            {
                ["id"] = result.GetValue(id) is { } name ? TypedArguments.NormaliseName(name) : null,
                ["services"] = result.GetValue(services) is { Length: > 0 } named ? named : null,
            };
            var given = body.Where(static member => member.Value is not null).ToDictionary(StringComparer.Ordinal);
            var (gateway, request) = (result.GetRequiredValue(url), GatewayRequest.Post(Path, given));
            return JobFollower.FollowAsync(
                screen, gateway, request, cancellation, job => PrintServicesAsync(screen, gateway, job.Checkpoint ?? "", cancellation));
        });
        return command;
    }

    private static Command List(Screen screen)
    {
        var (url, isJson) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var command = new Command("list", "Lists the checkpoints, newest first.") { isJson, url };
        command.SetAction((result, cancellation) => Gateway.ShowAsync<CheckpointsAnswer>(
            screen, result.GetRequiredValue(url), GatewayRequest.Get(Path), result.GetValue(isJson), Print, cancellation));
        return command;
    }

    private static void Print(Screen screen, CheckpointsAnswer all)
    {
        foreach (var checkpoint in all.Checkpoints)
        {
            var content = checkpoint.Damage is { Length: > 0 } damage ? damage : ListServices(checkpoint);
            screen.Print($"{checkpoint.Checkpoint}  {checkpoint.CreatedAt}  {checkpoint.Bytes} bytes  {content}");
        }
    }

    private static Command Restore(Screen screen)
    {
        var (id, url) = (Id(), GatewayAddress.Option());
        var services = Services("A service to restore, or FROM=TO to restore it into another service. Repeat the option for several services. By default, all are restored.");
        var key = RequestKey.Option("An idempotency key. If you retry the command with the same key, it returns the first result and restores nothing.");
        var saveFirst = new Option<bool>("--save-first") { Description = "Save the present state of the services in a new checkpoint first. It deletes no old one." };
        var confirmation = new Confirmation(screen);
        var command = new Command("restore", "Replaces the states of services with those of a checkpoint: all in one atomic step, or none.")
        {
            id, services, saveFirst, key, confirmation.Yes, url,
        };
        command.SetAction((result, cancellation) =>
        {
            var named = (result.GetValue(services) ?? []).Select(static service => service.Split('=', 2, StringSplitOptions.TrimEntries)).ToArray();
            if (named.GroupBy(static pair => pair[0], StringComparer.Ordinal).FirstOrDefault(static same => same.Count() > 1) is { } twice)
            {
                return Task.FromResult(screen.Refuse($"--service names '{twice.Key}' twice. A service can be restored into one service only."));
            }

            var (gateway, name, body) = (result.GetRequiredValue(url), result.GetRequiredValue(id), new Dictionary<string, object>(StringComparer.Ordinal));
            if (named.Length > 0)
            {
                body["services"] = named.ToDictionary(static pair => pair[0], static pair => pair[^1], StringComparer.Ordinal);
            }

            if (result.GetValue(saveFirst))
            {
                body["saveFirst"] = true;
            }

            var request = GatewayRequest.Post($"{BuildPath(name)}/restore", body.Count == 0 ? null : body, result.GetValue(key));
            var targets = named.Length == 0 ? "all its services" : string.Join(", ", named.Select(static pair => pair[^1]));
            return confirmation.RunAsync(
                result,
                $"Checkpoint {name} replaces the data of {targets} at {gateway}. All later changes there are lost.",
                () => JobFollower.FollowAsync(screen, gateway, request, cancellation),
                cancellation);
        });
        return command;
    }

    private static Command Verify(Screen screen)
    {
        var (id, url) = (Id(), GatewayAddress.Option());
        var command = new Command("verify", "Reads a checkpoint completely and checks it for damage.") { id, url };
        command.SetAction((result, cancellation) => JobFollower.FollowAsync(
            screen, result.GetRequiredValue(url), GatewayRequest.Post($"{BuildPath(result.GetRequiredValue(id))}/verify"), cancellation));
        return command;
    }

    private static Command Delete(Screen screen)
    {
        var (id, url, confirmation) = (Id(), GatewayAddress.Option(), new Confirmation(screen));
        var command = new Command("delete", "Deletes a checkpoint.") { id, confirmation.Yes, url };
        command.SetAction((result, cancellation) =>
        {
            var (gateway, name) = (result.GetRequiredValue(url), result.GetRequiredValue(id));
            var loss = $"This deletes checkpoint {name} at {gateway}. Only a downloaded copy can bring it back.";
            return confirmation.RunAsync(result, loss, DeleteAsync, cancellation);

            async Task<int> DeleteAsync()
            {
                var answer = await Gateway.SendAsync(screen, gateway, new(HttpMethod.Delete, BuildPath(name)), read: null, cancellation);
                if (answer.ExitCode == ExitCode.Good)
                {
                    screen.Print($"{name} is deleted");
                }

                return answer.Tell(screen);
            }
        });
        return command;
    }

    private static Command Download(Screen screen)
    {
        var (id, file, url, confirmation) = (Id(), FileName("The file to write."), GatewayAddress.Option(), new Confirmation(screen));
        var command = new Command("download", "Copies a checkpoint from the gateway into a file.") { id, file, confirmation.Yes, url };
        command.SetAction(async (result, cancellation) =>
        {
            var target = result.GetRequiredValue(file);
            var isTaken = target is { Exists: true, Length: > 0 };
            var isForeign = isTaken && !IsCheckpoint(target);
            if (isForeign && confirmation.IsNeeded(result))
            {
                return screen.Refuse($"'{target}' exists and is no checkpoint. Give another name, or add {confirmation.Yes.Name} to replace the file.");
            }

            var exitCode = await (isTaken ? confirmation.RunAsync(result, $"This replaces the checkpoint in {target.FullName}.", CopyAsync, cancellation) : CopyAsync());
            if (isForeign && exitCode == ExitCode.Good)
            {
                screen.Tell($"csmr: '{target}' was no checkpoint, and is replaced");
            }

            return exitCode;

            Task<int> CopyAsync() => Gateway.DownloadAsync(screen, result.GetRequiredValue(url), $"{BuildPath(result.GetRequiredValue(id))}/content", target, cancellation);
        });
        return command;
    }

    private static Command Upload(Screen screen)
    {
        var (id, file, url) = (Id(), FileName("The file to read."), GatewayAddress.Option());
        var command = new Command("upload", "Copies a checkpoint from a file to the gateway, which verifies it.") { id, file, url };
        command.SetAction((result, cancellation) => Gateway.UploadAsync(
            screen, result.GetRequiredValue(url), $"{BuildPath(result.GetRequiredValue(id))}/content", result.GetRequiredValue(file), cancellation));
        return command;
    }

    private static bool IsCheckpoint(FileInfo file)
    {
        try
        {
            using var content = file.OpenRead();
            Span<byte> start = stackalloc byte[Signature.Length];
            return start[..content.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)].SequenceEqual(Signature);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static Argument<FileInfo> FileName(string description)
    {
        var file = new Argument<FileInfo>("FILE") { Description = description };
        file.Validators.Add(static result =>
        {
            // Other programs use '-' for their standard input or output.
            if (result.Tokens is [{ Value: "-" }])
            {
                result.AddError("'-' is not supported here. Give the name of a file.");
            }
        });
        return file;
    }

    private static Option<string[]> Services(string description) => new("--service")
    {
        Description = description,
        CustomParser = static result => [.. result.Tokens.SelectMany(static token => TypedArguments.NormaliseName(token.Value).Split(',', StringSplitOptions.TrimEntries))],
    };

    /// <summary>Prints the services in a new checkpoint. The user sees then that 'create --service audit rng' made a checkpoint named rng.</summary>
    private static async Task PrintServicesAsync(Screen screen, string url, string id, CancellationToken cancellation)
    {
        // The address may stand for several gateways, and only one of them has the checkpoint.
        for (var asked = 0; asked < GatewaysAsked; asked++)
        {
            var (answer, found) = await Gateway.AskAsync<CheckpointAnswer>(screen, url, GatewayRequest.Get(BuildPath(id)), cancellation);
            if (found is not null && ListServices(found) is { Length: > 0 } services)
            {
                screen.Print($"services: {services}");
                return;
            }

            if (!answer.IsTemporary)
            {
                return;
            }
        }
    }

    private static string ListServices(CheckpointAnswer checkpoint) =>
        string.Join(", ", (checkpoint.Groups ?? []).Select(static group => group.Service).Distinct(StringComparer.Ordinal));

    private static Argument<string> Id() => TypedArguments.RequireName(new Argument<string>("ID") { Description = "The checkpoint's name." });

    private static string BuildPath(string id) => $"{Path}/{Uri.EscapeDataString(TypedArguments.NormaliseName(id))}";
}
