using System.CommandLine;
using System.Net;

namespace Csmr.Cli.Commands;

/// <summary>The address of a gateway. It may include the path under which a proxy serves the gateway.</summary>
internal static class GatewayAddress
{
    /// <summary>The name of the option.</summary>
    public const string OptionName = "--url";

    /// <summary>The variable with the address, for commands without the option.</summary>
    public const string Variable = "CSMR_URL";

    private const string Usual = "http://localhost:8080";

    // The first parts of the gateway's own paths. Users may copy them together with the address.
    private static readonly string[] OwnPaths = ["v1", "swagger", "openapi", "health", "metrics"];

    /// <summary>Creates the option for the address.</summary>
    public static Option<string> Option()
    {
        var url = new Option<string>(OptionName)
        {
            Description = $"The address of a gateway, with its path if a proxy serves it under one. The variable {Variable} sets the default.",
            DefaultValueFactory = static _ => Usual,
        };
        url.Validators.Add(static result =>
        {
            if (FindProblem(result.GetValueOrDefault<string>()) is { } problem)
            {
                result.AddError($"{(result.Implicit ? Variable : OptionName)} {problem}");
            }
        });
        return url;
    }

    /// <summary>Creates the option that may stand before a command, as in an alias.</summary>
    public static Option<string> LeadingOption() => new(OptionName) { Description = "The address of a gateway. It may also follow the command." };

    /// <summary>Takes the addresses out of a command line that stand before the name of its command.</summary>
    /// <param name="arguments">The arguments.</param>
    /// <param name="root">The commands.</param>
    /// <returns>The last of these addresses, or null; and the other arguments.</returns>
    public static (string? Address, string[] Others) TakeLeading(string[] arguments, Command root)
    {
        var (address, others, at) = ((string?)null, new List<string>(), 0);
        for (var command = root; at < arguments.Length && command.Subcommands.Count > 0; at++)
        {
            var argument = arguments[at];
            if (argument == OptionName && at + 1 < arguments.Length)
            {
                address = arguments[++at];
            }
            else if (argument.StartsWith($"{OptionName}=", StringComparison.Ordinal))
            {
                address = argument[(OptionName.Length + 1)..];
            }
            else
            {
                others.Add(argument);
                command = command.Subcommands.FirstOrDefault(known => known.Name == argument) ?? command;
            }
        }

        return (address, [.. others, .. arguments[at..]]);
    }

    /// <summary>Sets the address for all commands that get none as an option.</summary>
    /// <param name="parent">The commands.</param>
    /// <param name="given">The address, perhaps with the quotes of a file of variables; null or empty for the usual one.</param>
    public static void SetDefault(Command parent, string? given)
    {
        var address = GatewayKey.RemoveQuotes(given ?? "") is { Length: > 0 } text ? text : Usual;
        foreach (var command in parent.Subcommands)
        {
            SetDefault(command, given);
            if (FindOption(command) is { } url)
            {
                url.DefaultValueFactory = _ => address;
            }
        }
    }

    /// <summary>Finds the address of a command line that is still being typed.</summary>
    /// <param name="parsed">The line.</param>
    /// <returns>The address; null if it is missing or invalid.</returns>
    public static string? FindTyped(ParseResult parsed)
    {
        var typed = new[] { parsed.CommandResult.Command, parsed.RootCommandResult.Command }
            .Select(command => FindOption(command) is { } url ? parsed.GetResult(url) : null)
            .FirstOrDefault(static result => result is { Implicit: false });
        var address = typed is null ? FindOption(parsed.CommandResult.Command)?.GetDefaultValue() as string : typed.Tokens is [.., var last] ? last.Value : null;
        return FindProblem(address) is null ? address : null;
    }

    /// <summary>Returns the base address for requests.</summary>
    /// <param name="text">The value of the option.</param>
    /// <returns>The address; it ends with a slash.</returns>
    public static Uri Of(string text) => new($"{text.Trim().TrimEnd('/')}/");

    /// <summary>Formats the address for messages.</summary>
    /// <param name="text">The value of the option.</param>
    /// <returns>The address, with the proxy if the environment sets one.</returns>
    public static string Format(string text) => Format(text, HttpClient.DefaultProxy);

    /// <summary>Formats the address for messages. It includes the proxy, because a proxy that is set for web pages is often the reason for a failure.</summary>
    /// <param name="text">The value of the option.</param>
    /// <param name="proxies">The configured proxies.</param>
    /// <returns>The address, with its proxy if there is one.</returns>
    internal static string Format(string text, IWebProxy proxies)
    {
        var address = Of(text);
        return !proxies.IsBypassed(address) && proxies.GetProxy(address) is { } proxy
            ? $"{text} (through the proxy {proxy.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)}; to connect directly, add the host to the variable NO_PROXY)"
            : text;
    }

    /// <summary>Checks an address.</summary>
    /// <param name="text">The address.</param>
    /// <returns>The error message; null if it is valid.</returns>
    public static string? FindProblem(string? text)
    {
        var address = text?.Trim() ?? "";
        if (!Uri.TryCreate(address, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            var isWithoutScheme = !address.Contains("//", StringComparison.Ordinal) && address.Contains(':', StringComparison.Ordinal);
            return $"'{address}' is no address of a gateway. Example: {(isWithoutScheme ? $"http://{address}" : Usual)}";
        }

        if (url.Query.Length > 0 || url.Fragment.Length > 0)
        {
            return $"'{address}' contains more than an address and a path. Remove '{url.Query}{url.Fragment}'.";
        }

        string[] path = [.. url.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries)];
        var own = Array.FindIndex(path, static part => OwnPaths.Contains(part, StringComparer.OrdinalIgnoreCase));
        return own < 0 ? null : $"'{address}' is a page of a gateway. Use {string.Join('/', path[..own].Prepend(url.GetLeftPart(UriPartial.Authority)))} instead.";
    }

    private static Option<string>? FindOption(Command command) => command.Options.OfType<Option<string>>().FirstOrDefault(static option => option.Name == OptionName);
}
