using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using Csmr.Hosting.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.CommandLine;

namespace Csmr.Hosting.Applications;

/// <summary>The settings of a server in an application. It shares the command line and the configuration with it.</summary>
internal static partial class ApplicationSettings
{
    /// <summary>Reads the flags, the variables and the section <c>Csmr:Server</c>.</summary>
    /// <exception cref="InvalidOperationException">A setting is wrong.</exception>
    public static ServerOptions Read(IConfiguration configuration)
    {
        try
        {
            RefuseMisplaced(configuration);
            string[] flags = [.. FindFlags(configuration)];

            // Other variables with the prefix may belong to the application, so they get no warning.
            ProcessVariables.Check(flags, configuration, TextWriter.Null);
            return CommandLine.Read(flags, Environment.GetEnvironmentVariable, configuration);
        }
        catch (StartException cause)
        {
            throw Explain(cause);
        }
    }

    /// <summary>Refuses one port for the routes and for the server. The images of .NET give 8080 to the routes.</summary>
    public static void RequireTwoPorts(IConfiguration configuration, string? serverUrls)
    {
        var own = configuration["urls"] is { Length: > 0 } urls
            ? Split(urls)
            : Split(configuration["http_ports"]).Select(static port => $"http://*:{port}");
        var shared = from one in own.Select(Addresses.GetEndpoint)
                     join other in Split(serverUrls).Select(Addresses.GetEndpoint) on one.Port equals other.Port
                     where one.Address is null || other.Address is null || one.Address.Equals(other.Address)
                     select one.Port;
        if (shared.DefaultIfEmpty().Max() is > 0 and var taken && !configuration.GetSection("Kestrel:Endpoints").Exists())
        {
            throw new StartException(
                StartException.Usage,
                $"your routes and the server's console both have the port {taken}. Change Urls or {ServerSection.GetPath("urls")}");
        }

        static string[] Split(string? list) =>
            list?.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
    }

    /// <summary>Explains why the server cannot start. If the program does not catch this, it ends with the server's exit code.</summary>
    public static InvalidOperationException Explain(Exception cause)
    {
        var known = StartFailures.Explain(cause);
        var failure = new InvalidOperationException($"CSMR cannot start: {NameKeys(known.Message)}", known.InnerException);
        UncaughtEnd.Expect(uncaught => uncaught == failure, known.ExitCode, failure.Message);
        return failure;
    }

    /// <summary>Replaces the server's flags in a message with their keys. The flags of a command <c>csmr</c> in it stay.</summary>
    public static string NameKeys(string message) => Flag().Replace(message, static found => found.Groups["name"].Value switch
    {
        "help" => "docs/operate/configuration.md",
        var name when ServerFlags.ByName.ContainsKey(name) => ServerSection.GetPath(name),
        _ => found.Value,
    });

    // ASP.NET Core takes --urls for the application's own routes.
    private static IEnumerable<string> FindFlags(IConfiguration configuration)
    {
        var arguments = (configuration as IConfigurationRoot)?.Providers.OfType<CommandLineConfigurationProvider>().LastOrDefault();
        foreach (var name in ServerFlags.Names.Except(["urls"]))
        {
            if (arguments is not null && arguments.TryGet(name, out var value))
            {
                yield return $"--{name}={value}";
            }
        }
    }

    // With a misplaced Access, the server would accept every caller.
    private static void RefuseMisplaced(IConfiguration configuration)
    {
        foreach (var entry in configuration.GetSection("Csmr").GetChildren())
        {
            var flag = ServerFlags.All.FirstOrDefault(flag => flag.Key.Equals(entry.Key, StringComparison.OrdinalIgnoreCase));
            var isMisspelt = entry.Value is null && !entry.Path.Equals(ServerSection.Name, StringComparison.OrdinalIgnoreCase)
                && Suggestion.Nearest(entry.Key, ["Server", "Service"]) == "Server";
            if (flag is not null || isMisspelt)
            {
                var meant = flag is null ? ServerSection.Name : ServerSection.GetPath(flag.Name);
                throw SettingsReader.Refusal($"{entry.Path} in the configuration is no setting. Did you mean {meant}?");
            }
        }
    }

    [GeneratedRegex(@"\bcsmr [a-z][^.,;:)]*|(?<![^\s(])--(?<name>[a-z0-9-]+)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Flag();
}
