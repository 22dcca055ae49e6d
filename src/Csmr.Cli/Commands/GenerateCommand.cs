using System.CommandLine;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;
using Csmr.Cli.Generating;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr generate csharp [FILE]</c>: writes typed clients for the operations of a manifest or of a running cluster.</summary>
internal static class GenerateCommand
{
    public static Command Create(Screen screen)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "The manifest, a YAML file. Without it, the command asks a gateway.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var space = new Option<string?>("--namespace") { Description = "The namespace. By default, it is the composition's name." };
        var output = new Option<string?>("--output") { Description = "The file to write. By default, the code is printed." };
        var (url, assemblies) = (GatewayAddress.Option(), ManifestFiles.AssemblyOption());
        var csharp = new Command("csharp", "Writes C# interfaces, records and refusal codes for the .NET client.")
        {
            file, space, output, assemblies, url,
        };
        csharp.SetAction(async (result, cancellation) =>
        {
            var (path, name) = (result.GetValue(file), result.GetValue(space));
            if (name is not null && !CSharpText.IsNamespace(name))
            {
                return screen.Refuse($"--namespace '{name}' is no namespace of C#. Write one such as Shop.Client.");
            }

            if (path is not null && result.GetResult(url) is { Implicit: false })
            {
                return screen.Refuse($"give a manifest or {GatewayAddress.OptionName}, not both");
            }

            var (exitCode, described) = path is null
                ? await AskAsync(screen, result.GetRequiredValue(url), cancellation)
                : Compile(screen, path, result.GetValue(assemblies));
            return described is null ? exitCode : Write(screen, CSharpClient.Write(described, name), result.GetValue(output));
        });
        return new Command("generate", "Writes typed clients for the exposed operations.") { csharp };
    }

    private static async Task<(int ExitCode, OperationsAnswer? Described)> AskAsync(
        Screen screen, string url, CancellationToken cancellation)
    {
        var request = GatewayRequest.Get("/v1/operations") with { Limit = CallSettings.DefaultLimit };
        var (answer, described) = await Gateway.AskAsync<OperationsAnswer>(screen, url, request, cancellation);
        return (described is null ? answer.Tell(screen) : ExitCode.Good, described);
    }

    private static (int ExitCode, OperationsAnswer? Described) Compile(Screen screen, string path, string[]? assemblies)
    {
        var compiled = ManifestFiles.Compile(path, assemblies);
        var exitCode = CheckCommand.GetExitCode(compiled, path);
        if (compiled.Plan is { } plan)
        {
            return (exitCode, StatusJson.Read<OperationsAnswer>(JsonElement.Parse(OperationsJson.Describe(plan))));
        }

        if (exitCode == ExitCode.Usage)
        {
            return (screen.Refuse(ManifestFiles.Unreadable(path)), null);
        }

        foreach (var finding in compiled.Findings)
        {
            screen.Tell(finding.ToString());
        }

        return (exitCode, null);
    }

    private static int Write(Screen screen, string code, string? path)
    {
        if (path is null)
        {
            screen.Output.Write(code);
            return ExitCode.Good;
        }

        try
        {
            var before = File.Exists(path) && new FileInfo(path).Length > 0 ? File.ReadAllText(path) : null;
            if (before?.StartsWith(CSharpClient.Mark, StringComparison.Ordinal) == false)
            {
                return screen.Refuse($"the file '{path}' was not written by this command. Delete it, or name another file.");
            }

            // An unchanged file causes no new build.
            if (before != code)
            {
                File.WriteAllText(path, code);
            }

            screen.Print($"{path}: {(before == code ? "unchanged" : "written")}");
            return ExitCode.Good;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return screen.Refuse($"the file '{path}' cannot be written: {cause.Message}");
        }
    }
}
