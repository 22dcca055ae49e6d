using System.CommandLine;
using System.Text.Json;
using Csmr.Cli.Calls;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr get</c>, <c>csmr put</c> and <c>csmr delete</c>: short forms of <c>csmr call</c> for values under keys.</summary>
internal static class KeyCommands
{
    /// <summary>The name of the argument for the key.</summary>
    public const string KeyName = "key";

    private const string ValueName = "value";

    /// <summary><c>csmr get KEY</c>.</summary>
    public static Command Get(Screen screen)
    {
        var (options, key) = (new CallOptions(), Key());
        var command = new Command("get", "Prints the value of a key. The exit code is 1 if the key does not exist.") { key, options.Service, options.Wait, options.Timeout, options.Json, options.Url };
        command.SetAction((result, cancellation) => RunAsync(screen, "get", options, result, [(KeyName, result.GetRequiredValue(key))], (operation, answer) =>
        {
            if (operation.IsNo(answer))
            {
                screen.Tell($"csmr: the key '{result.GetRequiredValue(key)}' does not exist");
            }
            else
            {
                screen.PrintStored(AnswerText.Format(answer.GetProperty("result")));
            }
        }, cancellation));
        return command;
    }

    /// <summary><c>csmr put KEY VALUE</c>.</summary>
    public static Command Put(Screen screen)
    {
        var (options, key) = (new CallOptions(), Key());
        var value = new Argument<string>("VALUE") { Description = "A number, true, false, JSON, or else a text. @FILE takes the value from a file, and @- from the standard input." };
        var command = new Command("put", "Stores a value under a key.") { key, value, options.Service, options.Key, options.Timeout, options.Text, options.Json, options.Url };
        command.SetAction((result, cancellation) => RunAsync(
            screen, "put", options, result, [(KeyName, result.GetRequiredValue(key)), (ValueName, result.GetRequiredValue(value))], (operation, answer) =>
            {
                if (operation.IsNo(answer))
                {
                    screen.Tell($"csmr: nothing is stored: the operation 'put' answers {answer.GetRawText()}");
                }
                else
                {
                    screen.Print(Gateway.Text(answer, "version") is { Length: > 0 } version ? $"version {version}" : "stored");
                }
            }, cancellation));
        return command;
    }

    /// <summary><c>csmr delete KEY</c>.</summary>
    public static Command Delete(Screen screen)
    {
        var (options, key) = (new CallOptions(), Key());
        var command = new Command("delete", "Removes a key. The exit code is 1 if the key does not exist.") { key, options.Service, options.Key, options.Timeout, options.Json, options.Url };
        command.SetAction((result, cancellation) => RunAsync(screen, "delete", options, result, [(KeyName, result.GetRequiredValue(key))], (operation, answer) =>
        {
            if (operation.IsNo(answer))
            {
                screen.Tell($"csmr: the key '{result.GetRequiredValue(key)}' does not exist");
            }
            else
            {
                screen.Print("deleted");
            }
        }, cancellation));
        return command;
    }

    /// <summary>Creates the argument for a key.</summary>
    /// <returns>The argument.</returns>
    public static Argument<string> Key() => new("KEY") { Description = "The key, exactly as it is stored." };

    /// <summary>Explains why an operation of the cluster does not fit a short form.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="given">The names of the arguments that the short form gives.</param>
    /// <returns>The error message; null if it fits.</returns>
    public static string? FindMismatch(CallableOperation operation, IEnumerable<string> given)
    {
        var names = given.ToArray();
        return names.Except(operation.Arguments.Select(static argument => argument.Name)).Any() || operation.Arguments.Any(argument => !argument.IsOptional && !names.Contains(argument.Name))
            ? $"the operation of this cluster is {operation.Signature}. Call it with: csmr call {operation.UniqueName} "
                + string.Join(' ', operation.Arguments.Where(static one => !one.IsOptional).Select(static one => $"{one.Name}=…"))
            : null;
    }

    private static async Task<int> RunAsync(
        Screen screen, string name, CallOptions options, ParseResult result, (string Name, string Text)[] arguments, Action<CallableOperation, JsonElement> print, CancellationToken cancellation)
    {
        var caller = new OperationCaller(screen, options.Read(result));
        var (catalog, exitCode) = await caller.LoadAsync(cancellation);
        if (catalog is null)
        {
            return exitCode;
        }

        if (catalog.Find(name, result.GetValue(options.Service), out var problem) is not { } operation)
        {
            return screen.Refuse(problem);
        }

        if (FindMismatch(operation, arguments.Select(static argument => argument.Name)) is { } mismatch)
        {
            return screen.Refuse(mismatch);
        }

        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (argument, text) in arguments)
        {
            // A key is always taken as it is.
            var type = operation.Arguments.FirstOrDefault(declared => declared.Name == argument)?.Type ?? "string";
            var typed = new TypedValues(new ValueFiles(screen.OpenInput), areTexts: argument == KeyName || (result.GetResult(options.Text) is not null && result.GetValue(options.Text)));
            if (typed.Read(argument, type, text, out var json) is { } wrong)
            {
                return screen.Refuse(wrong);
            }

            values.Add(argument, json);
        }

        if (TypedValues.Check(operation.Arguments, values) is { } invalid)
        {
            return screen.Refuse(invalid);
        }

        var answer = await caller.CallAsync(operation, values, cancellation);
        if (answer.ExitCode != ExitCode.Good)
        {
            return answer.Tell(screen);
        }

        AnswerText.Print(screen, answer.Json, result.GetValue(options.Json), (_, json) => print(operation, json));

        return operation.IsNo(answer.Json) ? ExitCode.Bad : ExitCode.Good;
    }
}
