using System.CommandLine;
using Csmr.Cli.Calls;
using Csmr.Cli.Commands;
using Csmr.Cli.Rows;

namespace Csmr.Cli;

/// <summary>The command line tool <c>csmr</c>.</summary>
public static class CommandLine
{
    // An argument that begins with '@' is an ordinary value, such as a key, and not the name of a file with arguments.
    private static readonly ParserConfiguration Parsing = new() { ResponseFileTokenReplacer = null };

    /// <summary>Runs one command.</summary>
    /// <param name="arguments">The arguments of the process.</param>
    /// <param name="output">The standard output.</param>
    /// <param name="error">The standard error output.</param>
    /// <param name="isTerminal">Whether the output is a terminal. If it is, findings are drawn as tables, and commands ask before they destroy.</param>
    /// <param name="openInput">Opens the standard input; null for that of the process.</param>
    /// <returns>The exit code, one of <see cref="ExitCode"/>.</returns>
    public static int Run(string[] arguments, TextWriter output, TextWriter error, bool isTerminal = false, Func<Stream>? openInput = null)
    {
        var screen = new Screen(output, error, isTerminal)
        {
            OpenInput = openInput ?? Console.OpenStandardInput,
            CanAsk = isTerminal && (openInput is not null || !(Console.IsInputRedirected || Console.IsErrorRedirected)),
        };
        var root = CreateCommands(screen);
        var (leading, rest) = GatewayAddress.TakeLeading(arguments, root);
        if (leading is not null && GatewayAddress.FindProblem(leading) is { } problem)
        {
            return screen.Refuse($"{GatewayAddress.OptionName} {problem}");
        }

        GatewayAddress.SetDefault(root, leading ?? Environment.GetEnvironmentVariable(GatewayAddress.Variable));
        var typed = TypedArguments.RemoveLineEnds(rest);
        var result = root.Parse(typed, Parsing);
        if (TypedArguments.FindMissingValue(typed, result.CommandResult.Command) is { } missing)
        {
            return screen.Refuse(missing);
        }

        if (ParseErrors.Tell(screen, result))
        {
            return ExitCode.Usage;
        }

        try
        {
            var exitCode = result.Invoke(new InvocationConfiguration { Output = output, Error = error, EnableDefaultExceptionHandler = false });
            return result.Errors.Count > 0 ? ExitCode.Usage : exitCode;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The disk of the output is full, or the output is closed. The commands handle errors of their other files themselves.
            screen.Tell($"csmr: the output cannot be written. The command may have been executed. {(cause.InnerException ?? cause).Message}");
            return ExitCode.Unknown;
        }
    }

    private static RootCommand CreateCommands(Screen screen)
    {
        var completions = new OperationCompletions();
        var root = new RootCommand("Calls and administers a running cluster of composed replicated services, and checks its manifest.")
        {
            KeyCommands.Get(screen),
            KeyCommands.Put(screen),
            KeyCommands.Delete(screen),
            WatchCommand.Create(screen),
            ChangesCommand.Create(screen),
            CallCommand.Create(screen, completions),
            TransactionCommand.Create(screen, completions),
            OperationsCommand.Create(screen, completions),
            CheckCommand.Create(screen),
            ExplainCommand.Create(screen),
            GenerateCommand.Create(screen),
            GroupCommands.Show(screen),
            GroupCommands.Add(screen),
            GroupCommands.Remove(screen),
            VerifyEmptyCommand.Create(screen),
            VerifyCommand.Create(screen),
            ResetCommand.Create(screen),
            ResetCommand.Drop(screen),
            MessageCommands.Create(screen),
            WorkflowCommands.Create(screen),
            BalanceCommands.Show(screen),
            BalanceCommands.Drain(screen),
            GroupCommands.Move(screen),
            GroupCommands.MoveKeys(screen),
            UpgradeCommands.Create(screen),
            ReadyCommand.Create(screen),
            NewKeyCommand.Create(screen),
            CheckpointCommands.Create(screen),
            BackupCommands.Create(screen),
            ExportCommand.Create(screen),
            ImportCommand.Create(screen),
            DeleteKeyCommand.Create(screen),
            EraseCommand.Create(screen),
            CompletionCommand.Create(screen),
            GatewayAddress.LeadingOption(),
        };
        root.Add(CompletionCommand.Answer(screen, completions, line => root.Parse(line, Parsing)));
        return root;
    }
}

/// <summary>The exit codes of the process.</summary>
public static class ExitCode
{
    /// <summary>The command succeeded.</summary>
    public const int Good = 0;

    /// <summary>The manifest has errors, the request was refused, or the answer is no. Nothing was changed.</summary>
    public const int Bad = 1;

    /// <summary>The command is invalid, a file cannot be read, or no gateway was reached. Nothing was changed.</summary>
    public const int Usage = 2;

    /// <summary>It is unknown whether the request was executed, or only a part of it was.</summary>
    public const int Unknown = 3;
}
