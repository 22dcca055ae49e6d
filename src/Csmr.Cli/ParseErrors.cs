using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Csmr.Composition.Findings;

namespace Csmr.Cli;

/// <summary>Explains why a command line is not understood, and suggests similar names.</summary>
internal static class ParseErrors
{
    private const string Options = "--";

    // Commands of similar programs, with the command that does the same here.
    private static readonly Dictionary<string, string> Equivalents = new (string Command, string[] Words)[]
    {
        ("groups", ["status", "cluster", "info", "member", "members", "nodes", "replicas"]),
        ("ready", ["health", "ping"]),
        ("checkpoint", ["backup", "snapshot"]),
        ("checkpoint restore", ["restore"]),
        ("put", ["set"]),
        ("delete", ["del", "rm"]),
        ("--help", ["help"]),
        ("--version", ["version"]),
    }.SelectMany(static known => known.Words.Select(word => (word, known.Command))).ToDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>Explains the errors of a command line.</summary>
    /// <param name="screen">Receives the messages.</param>
    /// <param name="result">The parsed command line.</param>
    /// <returns>Whether there are errors. If only a command is missing, the library prints the help instead.</returns>
    public static bool Tell(Screen screen, ParseResult result)
    {
        var (command, path) = (result.CommandResult.Command, GetPath(result.CommandResult));
        var isCommandMissing = command.Subcommands.Count > 0 && result.UnmatchedTokens.Count == 0;
        if (result.Action is not (null or ParseErrorAction) && FindUnknownOption(result) is { } option)
        {
            // The library takes it as a value.
            screen.Tell(DescribeOption(command, option));
        }
        else if (result.Errors.Count == 0 || isCommandMissing || result.Action is not (null or ParseErrorAction))
        {
            return false;
        }
        else if (result.UnmatchedTokens is [var first, ..])
        {
            screen.Tell(
                HasEndOfOptions(result) ? $"Unrecognized argument '{first}'. Write options before '--', and a value with spaces in quotes."
                : FindUnknownOption(result) is { } unknown ? DescribeOption(command, unknown)
                : first.StartsWith('-') && first.Length > 1 ? DescribeOption(command, first)
                : command.Subcommands.Count > 0 ? DescribeCommand(command, path, first)
                : $"Unrecognized argument '{first}'. If a value has spaces, put it in quotes.");
        }
        else
        {
            foreach (var error in result.Errors)
            {
                // The library lists the allowed values on lines of their own.
                screen.Tell(error.Message.Replace("\n\t", " ", StringComparison.Ordinal));
            }
        }

        screen.Tell($"'{path} --help' explains the command.");
        return true;
    }

    private static string GetPath(CommandResult command) => command.Parent is CommandResult parent ? $"{GetPath(parent)} {command.Command.Name}" : "csmr";

    // After "--", everything is a value.
    private static string? FindUnknownOption(ParseResult result) => HasEndOfOptions(result) ? null
        : result.CommandResult.Children.OfType<ArgumentResult>().SelectMany(static argument => argument.Tokens)
            .Select(static token => token.Value)
            .FirstOrDefault(static value => value.StartsWith(Options, StringComparison.Ordinal));

    private static bool HasEndOfOptions(ParseResult result) => result.Tokens.Any(static token => token.Type == TokenType.DoubleDash);

    private static string DescribeOption(Command command, string typed)
    {
        var name = typed.Split('=')[0];
        if (command.Options.Any(option => option.Name == name || option.Aliases.Contains(name)))
        {
            return $"Write the option '{name}' after '{command.Name}'.";
        }

        var nearest = Suggestion.Nearest(name, command.Options.Where(static option => !option.Hidden).Select(static option => option.Name));
        return $"Unrecognized option '{Suggestion.Shown(name)}'.{(nearest is null ? "" : $" Did you mean '{nearest}'?")} If it is a value, write '--' before it.";
    }

    private static string DescribeCommand(Command command, string path, string typed)
    {
        var nearest = Suggestion.Nearest(typed, command.Subcommands.Where(static known => !known.Hidden).Select(static known => known.Name));
        var call = command is RootCommand ? $" To call an operation of the cluster: csmr call {Suggestion.Shown(typed)}" : "";
        var hint = command is RootCommand && Equivalents.TryGetValue(typed, out var equivalent) ? $" Did you mean 'csmr {equivalent}'?"
            : nearest is null ? call
            : $" Did you mean '{nearest}'?";
        return $"Unrecognized command '{path} {Suggestion.Shown(typed)}'.{hint}";
    }
}
