using System.Text.RegularExpressions;
using Csmr.Hosting.Options;
using Microsoft.Extensions.Configuration;

namespace Csmr.Hosting.Applications;

/// <summary>The settings of a server in an application. The command line belongs to the application, so the server has no flags.</summary>
internal static partial class ApplicationSettings
{
    /// <summary>Reads the variables and the section <c>Csmr:Server</c>.</summary>
    /// <exception cref="InvalidOperationException">A setting is wrong.</exception>
    public static ServerOptions Read(IConfiguration configuration)
    {
        try
        {
            // Other variables with the prefix may belong to the application, so they get no warning.
            ProcessVariables.Check([], configuration, TextWriter.Null);
            return CommandLine.Read([], Environment.GetEnvironmentVariable, configuration);
        }
        catch (StartException cause)
        {
            throw Explain(cause);
        }
    }

    /// <summary>Explains why the server cannot start.</summary>
    public static InvalidOperationException Explain(Exception cause) =>
        new($"CSMR cannot start: {NameKeys(StartFailures.Explain(cause).Message)}", cause is StartException ? cause.InnerException : cause);

    /// <summary>Replaces the server's flags in a message with their keys. The flags of a command <c>csmr</c> in it stay.</summary>
    public static string NameKeys(string message) => Flag().Replace(message, static found => found.Groups["name"].Value switch
    {
        "help" => "docs/operate/configuration.md",
        var name when ServerFlags.ByName.ContainsKey(name) => ServerSection.GetPath(name),
        _ => found.Value,
    });

    [GeneratedRegex(@"\bcsmr [a-z][^.,;:)]*|(?<![^\s(])--(?<name>[a-z0-9-]+)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Flag();
}
