using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;
using Csmr.Composition.Findings;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr operations [OPERATION]</c>: lists and explains the operations of a running cluster.</summary>
internal static class OperationsCommand
{
    public static Command Create(Screen screen, OperationCompletions completions)
    {
        var (url, json) = (GatewayAddress.Option(), CallOptions.JsonOption());
        var name = TypedArguments.RequireName(new Argument<string?>("OPERATION") { Description = "An operation, to show its arguments and answer. By default, all are listed.", Arity = ArgumentArity.ZeroOrOne });
        name.CompletionSources.Add(_ => completions.Names);
        var command = new Command("operations", "Lists the operations that 'csmr call' can call.") { name, json, url };
        command.SetAction(async (result, cancellation) =>
        {
            var gateway = result.GetRequiredValue(url);
            var (answer, all) = await OperationCatalog.LoadAsync(screen, gateway, CallSettings.DefaultLimit, cancellation);
            return all is null ? answer.Tell(screen) : Print(screen, answer, all, result.GetValue(name), result.GetValue(json));
        });
        return command;
    }

    private static int Print(Screen screen, GatewayAnswer answer, OperationCatalog catalog, string? name, bool isJson)
    {
        if (name is null)
        {
            AnswerText.Print(screen, answer.Json, isJson, (_, _) => PrintAll(screen, catalog));
            return ExitCode.Good;
        }

        if (catalog.Find(name, typedService: null, out var problem) is not { } operation)
        {
            return screen.Refuse(problem);
        }

        // The JSON has also the members that only a newer gateway knows.
        var json = answer.Json.GetProperty("operations")[catalog.Operations.ToList().IndexOf(operation)];
        AnswerText.Print(screen, json, isJson, (_, _) => PrintOne(screen, operation));
        return ExitCode.Good;
    }

    private static void PrintAll(Screen screen, OperationCatalog catalog)
    {
        foreach (var service in catalog.Operations.Where(static operation => !operation.IsRemoved).GroupBy(static operation => operation.Service, StringComparer.Ordinal))
        {
            screen.Print($"{service.Key}:");
            Columns.Print(screen, service.Select(static operation => (string[])[$"  {operation.Signature}", FirstSentence(operation.Summary)]));
        }
    }

    private static void PrintOne(Screen screen, CallableOperation operation)
    {
        screen.Print(operation.Signature);
        screen.Print(VisibleText.EscapeProse(operation.Summary));
        var (arguments, fields) = (operation.Described.Arguments, operation.Described.Answer);
        PrintPart(screen, "arguments", arguments.Select(static one => (string[])[one.Name, Describe(one), one.Summary]));
        PrintPart(screen, "answer", fields.Select(static one => (string[])[one.Name, Describe(one.ToType()), one.Summary]));
        PrintPart(screen, "refusals", operation.Described.Refusals.Select(static one => (string[])[one.Code, one.Summary]));
    }

    private static void PrintPart(Screen screen, string title, IEnumerable<string[]> rows)
    {
        string[][] all = [.. rows];
        if (all.Length > 0)
        {
            screen.Print($"{title}:");
            Columns.Print(screen, all.Select(static row => (string[])[$"  {row[0]}", .. row[1..^1], VisibleText.EscapeProse(row[^1])]));
        }
    }

    private static string Describe(Declaration argument)
    {
        var bounds = (argument.Minimum, argument.Maximum) switch
        {
            (null, null) => "",
            (var least, null) => $", at least {least}",
            (null, var most) => $", at most {most}",
            var (least, most) => $", {least} to {most}",
        };
        var bytes = argument.BytesMax is { } limit ? $", at most {limit} bytes" : "";
        return $"{Describe(argument.ToType())}{bounds}{bytes}{(argument.Optional == true ? ", optional" : "")}";
    }

    private static string Describe(DeclaredType type) => type.Type switch
    {
        "list" when type.Element is { } element => $"list of {Describe(element)}",
        "record" => $"{{{string.Join(", ", (type.Fields ?? []).Select(static field => field.Name))}}}",
        var name => name,
    };

    private static string FirstSentence(string summary)
    {
        var prose = VisibleText.EscapeProse(summary);
        var end = prose.IndexOf(". ", StringComparison.Ordinal);
        return end < 0 ? prose : prose[..(end + 1)];
    }
}
