using System.CommandLine;
using Csmr.Cli.Calls;
using Csmr.Composition.Findings;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr completion SHELL</c>: prints the script with which a shell completes commands. The script calls the hidden command <c>csmr complete</c>.</summary>
internal static class CompletionCommand
{
    private static readonly Dictionary<string, string> Scripts = new(StringComparer.OrdinalIgnoreCase)
    {
        ["bash"] = """
            # Completion of csmr for bash. Add to ~/.bashrc: source <(csmr completion bash)
            _csmr() {
                local word text current="${COMP_LINE:0:COMP_POINT}"
                COMPREPLY=()
                while IFS=$'\t' read -r word text; do
                    COMPREPLY+=("$word")
                done < <(csmr complete "$current" 2>/dev/null)
                if [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == *= ]]; then
                    compopt -o nospace
                fi
            }
            complete -o default -F _csmr csmr
            """,
        ["zsh"] = """
            #compdef csmr
            # Completion of csmr for zsh. Add to ~/.zshrc, below compinit: source <(csmr completion zsh)
            _csmr() {
                local word text
                local -a commands arguments
                while IFS=$'\t' read -r word text; do
                    if [[ $word == *= ]]; then
                        arguments+=("$word")
                    else
                        commands+=("$word:$text")
                    fi
                done < <(csmr complete "${(j: :)words[1,CURRENT-1]} $PREFIX" 2>/dev/null)
                if (( $#commands + $#arguments == 0 )); then
                    _files
                    return
                fi
                (( $#arguments )) && compadd -S '' -- $arguments
                (( $#commands )) && _describe csmr commands
            }
            compdef _csmr csmr
            """,
        ["fish"] = """
            # Completion of csmr for fish. Add to ~/.config/fish/config.fish: csmr completion fish | source
            complete -c csmr -f -a '(csmr complete (commandline -cp) 2>/dev/null)'
            complete -c csmr -F -n '__fish_seen_subcommand_from check explain checkpoint'
            """,
        ["powershell"] = """
            # Completion of csmr for PowerShell. Add to $PROFILE: csmr completion powershell | Out-String | Invoke-Expression
            Register-ArgumentCompleter -Native -CommandName csmr -ScriptBlock {
                param($wordToComplete, $commandAst, $cursorPosition)
                $length = $cursorPosition - $commandAst.Extent.StartOffset
                $line = $commandAst.ToString().PadRight($length).Substring(0, $length)
                csmr complete $line 2>$null | ForEach-Object {
                    $word, $text = $_ -split "`t", 2
                    [System.Management.Automation.CompletionResult]::new($word, $word, 'ParameterValue', $(if ($text) { $text } else { $word }))
                }
            }
            """,
    };

    /// <summary><c>csmr completion SHELL</c>.</summary>
    public static Command Create(Screen screen)
    {
        var shell = new Argument<string>("SHELL") { Description = "bash, zsh, fish or powershell." };
        shell.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, [.. Scripts.Keys]);
        var command = new Command("completion", "Prints a script with which a shell completes commands, options, operations and their arguments. Its first lines say how to install it.") { shell };
        command.SetAction(result =>
        {
            screen.Output.Write($"{Scripts[result.GetRequiredValue(shell)]}\n");
            return ExitCode.Good;
        });
        return command;
    }

    /// <summary><c>csmr complete LINE</c>: prints the possible next words of a command line, each with a tab and its description.</summary>
    /// <param name="screen">Receives the words.</param>
    /// <param name="completions">Receives the operations of the cluster.</param>
    /// <param name="parse">Parses a command line without the program's name.</param>
    public static Command Answer(Screen screen, OperationCompletions completions, Func<string, ParseResult> parse)
    {
        var line = new Argument<string>("LINE") { Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("complete") { line };
        command.Hidden = true;
        command.SetAction(async (result, cancellation) =>
        {
            var typed = (result.GetValue(line) ?? "").TrimStart();
            var end = typed.IndexOf(' ', StringComparison.Ordinal);
            typed = end < 0 ? "" : typed[(end + 1)..];
            var word = typed[(typed.LastIndexOf(' ') + 1)..];
            var parsed = parse(typed);
            if (typed[..^word.Length].TrimEnd().Split(' ')[^1] == GatewayAddress.OptionName)
            {
                // The next word is an address.
                return ExitCode.Good;
            }

            if (parsed.CommandResult.Command.Name is "call" or "transaction" or "operations" && GatewayAddress.FindTyped(parsed) is { } address)
            {
                await completions.LoadAsync(address, cancellation);
            }

            var items = parsed.GetCompletions(typed.Length)
                .Where(item => item.Label.StartsWith(word, StringComparison.Ordinal) && (item.Label.StartsWith("--", StringComparison.Ordinal) || char.IsAsciiLetter(item.Label[0])))
                .DistinctBy(static item => item.Label)
                .ToLookup(static item => item.Label.StartsWith('-'));
            foreach (var item in items[false].Any() ? items[false] : items[true])
            {
                screen.PrintStored($"{item.Label}\t{VisibleText.EscapeProse(item.Detail ?? "")}");
            }

            return ExitCode.Good;
        });
        return command;
    }
}
