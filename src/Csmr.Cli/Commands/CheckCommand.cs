using System.CommandLine;
using Csmr.Composition.Compiling;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Spectre.Console;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr check FILE</c>: checks a manifest and lists all findings.</summary>
internal static class CheckCommand
{
    private const string Json = "json";

    public static Command Create(Screen screen)
    {
        var file = ManifestFiles.Argument();
        var format = new Option<string>("--output") { Description = "Format of the findings: table (plain lines if the output is no terminal) or json.", DefaultValueFactory = static _ => "table" };
        format.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, "table", Json);
        var nodes = TypedArguments.RequireName(new Option<string?>("--nodes") { Description = "Names of your servers, separated by commas. Each one must be a node of the manifest." });
        var (assemblies, against) = (ManifestFiles.AssemblyOption(), StoredEntities.Option());
        var earlier = EarlierBuild.Option();
        var access = WithheldReads.Option();
        var command = new Command("check", "Checks a manifest. The exit code is 1 if it has an error, and 2 if it cannot be read.")
        {
            file, format, nodes, assemblies, against, earlier, access,
        };
        command.SetAction(result =>
        {
            var path = result.GetRequiredValue(file);
            var compiled = ManifestFiles.Compile(path, result.GetValue(assemblies));
            var exitCode = Run(screen, path, compiled, result.GetRequiredValue(format));
            exitCode = exitCode == ExitCode.Good ? CheckNodes(screen, path, compiled.Plan!, result.GetValue(nodes)) : exitCode;
            if (exitCode == ExitCode.Good && result.GetValue(access) is { } rules)
            {
                exitCode = WithheldReads.Check(screen, compiled.Plan!, rules);
            }

            if (exitCode == ExitCode.Good && result.GetValue(earlier) is { } build)
            {
                exitCode = EarlierBuild.Check(screen, compiled.Plan!, build, hasData: result.GetValue(against) is not null);
            }

            return exitCode == ExitCode.Good && result.GetValue(against) is { } checkpoint
                ? StoredEntities.Check(screen, compiled.Plan!, checkpoint)
                : exitCode;
        });
        return command;
    }

    /// <summary>Returns the exit code for a manifest.</summary>
    public static int GetExitCode(CompilationResult result, string path) => result.Plan is not null
        ? ExitCode.Good
        : result.Findings.Any(finding => finding.Code == FindingCodes.Unreadable && finding.Position.File == path.Replace('\\', '/')
            && finding.Position is { Line: 1, Column: 1 }) ? ExitCode.Usage : ExitCode.Bad;

    private static int CheckNodes(Screen screen, string path, Plan plan, string? nodes)
    {
        string[] missing = [.. TypedArguments.NormaliseName(nodes ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Except(plan.Nodes)];
        if (missing.Length == 0)
        {
            return ExitCode.Good;
        }

        screen.Tell($"csmr: '{path}' has no node {string.Join(", ", missing)}. Its nodes are {string.Join(", ", plan.Nodes)}.");
        return ExitCode.Bad;
    }

    private static int Run(Screen screen, string path, CompilationResult result, string format)
    {
        var exitCode = GetExitCode(result, path);
        if (exitCode == ExitCode.Usage)
        {
            screen.Refuse(ManifestFiles.Unreadable(path));
        }
        else if (format.Equals(Json, StringComparison.OrdinalIgnoreCase))
        {
            screen.Output.Write($"{FindingsJson.Write(result.Findings)}\n");
        }
        else
        {
            Print(screen, path, result);
        }

        return exitCode;
    }

    private static void Print(Screen screen, string path, CompilationResult result)
    {
        if (screen.IsTerminal && result.Findings.Count > 0)
        {
            Draw(screen, result.Findings);
        }
        else
        {
            foreach (var finding in result.Findings)
            {
                screen.Print(finding.ToString());
            }
        }

        var errors = result.Findings.Count(static finding => finding.Severity == Severity.Error);
        var warnings = result.Findings.Count - errors;
        var counted = string.Join(", ", new[] { Count(errors, "error"), Count(warnings, "warning") }.OfType<string>());
        screen.Print(result.Plan is { } plan
            ? $"{path}: good{(warnings > 0 ? $", {counted}" : "")}: {Count(plan.Operations.Count, "operation")}, {Count(plan.Groups.Count, "group")}"
            : $"{path}: {counted}");
    }

    private static void Draw(Screen screen, IReadOnlyList<Finding> findings)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(screen.Output) });
        var table = new Table().AddColumns("position", "code", "finding", "remedy").Border(TableBorder.Rounded);
        foreach (var finding in findings)
        {
            var colour = finding.Severity == Severity.Error ? "red" : "yellow";
            table.AddRow(
                Markup.Escape(VisibleText.Escape(finding.Position.ToString())),
                $"[{colour}]{finding.Code.Id}[/]",
                Markup.Escape(VisibleText.Escape(finding.Message)),
                Markup.Escape(VisibleText.Escape(finding.Remedy)));
        }

        console.Write(table);
    }

    private static string? Count(int count, string noun) => count == 0 ? null : $"{count} {noun}{(count == 1 ? "" : "s")}";
}
