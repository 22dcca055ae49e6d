using System.CommandLine;
using Csmr.Composition.Compiling;
using Csmr.Composition.Explaining;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr explain FILE [operation] [argument=value …]</c>: shows the steps of operations, and the groups and replicas that execute them.</summary>
internal static class ExplainCommand
{
    public static Command Create(Screen screen)
    {
        var file = ManifestFiles.Argument();
        var operation = new Argument<string?>("OPERATION") { Description = "One operation. By default, all are shown.", Arity = ArgumentArity.ZeroOrOne };
        var arguments = new Argument<string[]>("ARGUMENT=VALUE")
        {
            Description = "Arguments of the operation. With them, the command shows which groups and replicas the call reaches. Write texts without quotes and other values as JSON.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var assemblies = ManifestFiles.AssemblyOption();
        var command = new Command("explain", "Explains a manifest: the steps, groups and replicas of every operation.")
        {
            file, operation, arguments, assemblies,
        };
        command.SetAction(result => Run(
            screen, result.GetRequiredValue(file), result.GetValue(assemblies), result.GetValue(operation),
            result.GetValue(arguments) ?? []));
        return command;
    }

    private static int Run(Screen screen, string path, string[]? assemblies, string? name, string[] arguments)
    {
        var result = ManifestFiles.Compile(path, assemblies);
        if (result.Plan is not { } plan)
        {
            var exitCode = CheckCommand.GetExitCode(result, path);
            if (exitCode == ExitCode.Usage)
            {
                return screen.Refuse(ManifestFiles.Unreadable(path));
            }

            foreach (var finding in result.Findings)
            {
                screen.Tell(finding.ToString());
            }

            return exitCode;
        }

        var text = new PlanText(plan);
        if (name is null)
        {
            screen.Output.Write(text.Whole());
            return ExitCode.Good;
        }

        var operation = new OperationIndex(plan).Find(name);
        if (operation is null)
        {
            var known = Suggestion.Among(name, "it has", plan.Operations.Select(static operation => operation.UniqueName));
            return screen.Refuse(UnknownOperations.FindServices(plan, name) is [var first, _, ..] services
                ? $"several services have an operation '{name}': {string.Join(", ", services)}. Name the service: {first}.{name}"
                : $"'{path}' has no operation '{name}'; {known}");
        }

        if (arguments.Length == 0 || operation.RemovedReason is not null)
        {
            screen.Output.Write(text.Operation(operation));
            return ExitCode.Good;
        }

        if (Bind(operation, arguments, out var values) is { } problem)
        {
            return screen.Refuse(problem);
        }

        screen.Output.Write(text.Call(operation, values));
        return ExitCode.Good;
    }

    /// <summary>Binds the given arguments. Only the arguments that decide about groups are required.</summary>
    private static string? Bind(OperationPlan operation, string[] arguments, out Value[] values)
    {
        values = new Value[operation.Parameters.Count];
        var given = new HashSet<string>(StringComparer.Ordinal);
        foreach (var argument in arguments)
        {
            var equals = argument.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                return $"'{argument}' is no argument. Write name=value.";
            }

            var (name, value) = (argument[..equals], argument[(equals + 1)..]);
            if (!given.Add(name))
            {
                return $"argument '{name}' is given twice";
            }

            if (TypedArguments.FindLineEnd(name, value) is { } lineEnd)
            {
                return lineEnd;
            }

            if (ArgumentBinder.Bind(operation.Parameters, name, value, values) is { } problem)
            {
                return problem.Message;
            }
        }

        foreach (var key in Destinations.KeyArguments(operation))
        {
            if (values[key].IsNull)
            {
                return $"argument '{operation.Parameters[key].Name}' decides which groups are called. Give it a value.";
            }
        }

        return null;
    }
}
