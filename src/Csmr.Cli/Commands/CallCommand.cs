using System.CommandLine;
using System.CommandLine.Completions;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr call OPERATION [name=value …]</c>: calls an operation of a running cluster.</summary>
internal static class CallCommand
{
    public static Command Create(Screen screen, OperationCompletions completions)
    {
        var options = new CallOptions();
        var operation = TypedArguments.RequireName(new Argument<string>("OPERATION") { Description = "The operation. 'csmr operations' lists all." });
        var arguments = new Argument<string[]>("NAME=VALUE")
        {
            Description = "The arguments. A value is a text, a number or JSON, as the operation declares it. NAME=@FILE takes the value from a file, and NAME=@- from the standard input.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        operation.CompletionSources.Add(context => FindTyped(context) is { } typed && typed != context.WordToComplete ? [] : completions.Names);
        arguments.CompletionSources.Add(context => completions.Arguments(FindTyped(context)));
        var command = new Command("call", "Calls an operation of a running cluster. The exit code is 1 if the answer is no: nothing was found or taken.")
        {
            operation, arguments, options.Service, options.Key, options.Wait, options.Timeout, options.Text, options.Json, options.Url,
        };
        command.SetAction((result, cancellation) => RunAsync(
            screen,
            options.Read(result),
            (result.GetRequiredValue(operation), result.GetValue(options.Service)),
            (result.GetValue(arguments) ?? [], result.GetValue(options.Text)),
            result.GetValue(options.Json),
            cancellation));
        return command;

        // The argument has no value while it is missing or invalid.
        string? FindTyped(CompletionContext context) => context.ParseResult.GetResult(operation)?.Tokens is [var first, ..] ? first.Value : null;
    }

    private static async Task<int> RunAsync(
        Screen screen, CallSettings settings, (string Operation, string? Service) name, (string[] Words, bool AreTexts) arguments, bool isJson, CancellationToken cancellation)
    {
        var caller = new OperationCaller(screen, settings);
        var (catalog, exitCode) = await caller.LoadAsync(cancellation);
        if (catalog is null)
        {
            return exitCode;
        }

        if (catalog.Find(name.Operation, name.Service, out var problem) is not { } operation)
        {
            return screen.Refuse(problem);
        }

        if (new TypedValues(new ValueFiles(screen.OpenInput), arguments.AreTexts).ReadAll(operation.Arguments, arguments.Words, out var values) is { } wrong)
        {
            return screen.Refuse(wrong);
        }

        var answer = await caller.CallAsync(operation, values, cancellation);
        if (answer.ExitCode != ExitCode.Good)
        {
            return answer.Tell(screen);
        }

        AnswerText.Print(screen, answer.Json, isJson, AnswerText.Print);

        return operation.IsNo(answer.Json) ? ExitCode.Bad : ExitCode.Good;
    }
}
