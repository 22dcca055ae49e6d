using System.Net;
using Microsoft.Extensions.Configuration;

namespace Csmr.Hosting.Options;

/// <summary>Reads the settings from their sources (<see cref="SettingsReader"/>), and checks that they fit together.</summary>
internal static class CommandLine
{
    /// <summary>Reads the settings.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="configuration">The root of the program's configuration, which may have the section <c>Csmr:Server</c>.</param>
    /// <returns>The options.</returns>
    /// <exception cref="StartException">A setting is invalid.</exception>
    public static ServerOptions Read(
        IReadOnlyList<string> arguments, Func<string, string?> environment, IConfiguration? configuration = null)
    {
        if (arguments.Any(static argument => argument is "--help" or "-h" or "-?"))
        {
            return new ServerOptions { IsHelp = true };
        }

        if (arguments is ["--version"])
        {
            return new ServerOptions { IsVersion = true };
        }

        var given = new SettingsReader(arguments, environment, configuration);
        CheckSeeds(given);
        var options = new ServerOptions();
        foreach (var flag in ServerFlags.All.Where(flag => given.Has(flag.Name)))
        {
            flag.Set(options, ValueReader.Read(given, flag));
        }

        options = Complete(options, given);
        Check(options, given);
        return options;
    }

    /// <summary>Returns the format for error messages, even if other flags are invalid.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="configuration">The root of the program's configuration, which may have the section <c>Csmr:Server</c>.</param>
    /// <returns>The format.</returns>
    public static LogFormat ReadLogFormat(
        IReadOnlyList<string> arguments, Func<string, string?> environment, IConfiguration? configuration = null)
    {
        const string Flag = "--log-format";
        var at = Array.FindLastIndex([.. arguments], static argument => argument.Split('=')[0] == Flag);
        var value = at < 0 ? environment(SettingsReader.GetVariable(Flag[2..])) ?? configuration?[ServerSection.GetPath(Flag[2..])]
            : arguments[at].Length > Flag.Length ? arguments[at][(Flag.Length + 1)..]
            : arguments.ElementAtOrDefault(at + 1);
        return string.Equals(EnvironmentVariables.RemoveQuotes(value ?? ""), nameof(LogFormat.Json), StringComparison.OrdinalIgnoreCase) ? LogFormat.Json : LogFormat.Line;
    }

    /// <summary>Refuses variables that look like misspelt settings, unless the setting itself is also given.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="variables">The environment.</param>
    /// <param name="configuration">The root of the program's configuration, which may have the section <c>Csmr:Server</c>.</param>
    /// <returns>The other unknown variables that begin with the prefix of settings.</returns>
    /// <exception cref="StartException">There is such a variable.</exception>
    public static IReadOnlyList<string> CheckVariables(
        IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> variables, IConfiguration? configuration = null)
    {
        var given = new SettingsReader(arguments, variables.GetValueOrDefault, configuration);
        var unknown = EnvironmentVariables.Unknown(variables, ServerFlags.Names)
            .Where(variable => !ServerSection.HasVariable(configuration, variable.Name)).ToArray();
        foreach (var (name, meant) in unknown)
        {
            if (meant is not null
                && !Array.Exists(ServerFlags.Names, flag => SettingsReader.GetVariable(flag) == meant && given.Get(flag) is not null))
            {
                throw SettingsReader.Refusal($"{name} in the environment is no setting. Did you mean {meant}? Rename it or remove it");
            }
        }

        return [.. unknown.Select(static variable => variable.Name)];
    }

    /// <summary>Adds the values that follow from other settings.</summary>
    private static ServerOptions Complete(ServerOptions options, SettingsReader given) => options with
    {
        Urls = options.Urls ?? options.FallbackUrls,
        Postgres = ReadPostgres(options, given),
        Backups = options.Backups.Complete(given),
        Advertised = IPAddress.TryParse(options.AdvertisedName, out var address) ? address : options.Advertised,
        AdvertisedName = address is null ? options.AdvertisedName : null,
    };

    private static void Check(ServerOptions options, SettingsReader given)
    {
        if (options.Clustering == ClusteringKind.Postgres && options.Postgres is null)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("clustering")} postgres needs --postgres with a connection string (or CSMR_POSTGRES), or --postgres-file");
        }

        if (options.Role != ServerRole.All && options.Clustering == ClusteringKind.Embedded)
        {
            throw SettingsReader.Refusal(
                $"{given.DescribeSource("role")} {options.Role.ToString().ToLowerInvariant()} needs --clustering seeds or postgres, "
                + "because embedded clustering works only within one process");
        }

        if (options.Rest.AuditFile is { } audit && new[] { options.Rest.AccessFile, options.Manifest }.Any(file => file is not null && Path.GetFullPath(file) == Path.GetFullPath(audit)))
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("audit")} '{audit}' is another file of the server, which it would overwrite. Use a separate file");
        }

        var isHttps = options.Urls?.Split(';').Any(static url => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase)) == true;
        if (isHttps != (options.TlsDirectory is not null))
        {
            throw SettingsReader.Refusal(isHttps
                ? $"https:// in {given.DescribeSource("urls")} needs --tls with the directory of a certificate"
                : $"{given.DescribeSource("tls")} needs https:// in --urls");
        }

        if (options.Role == ServerRole.Replica && options.Name is null)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("role")} replica needs --name with a node of the manifest");
        }

        if (options.Role == ServerRole.Replica && options.WorkflowPort is not null)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("workflow-port")} works only with --role gateway and --role all");
        }

        if (options.Role != ServerRole.All && options.OrleansDashboard == Toggle.On)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("orleans-dashboard")} works only with --role all, because either all servers of a cluster must have it or none");
        }

        if (options.Role == ServerRole.All && options.DrainSeconds != 0)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("drain-seconds")} works only with --role replica and --role gateway, because no other process can take over from --role all");
        }

        if (options.Role == ServerRole.All && (options.Zone ?? options.ZoneService) is not null)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource(options.Zone is null ? "zone-from-service" : "zone")} does not work with --role all. Name the zones under 'balance' in the manifest");
        }

        if (options.Role == ServerRole.All && (options.Name is not null || options.SiloPort != 0))
        {
            throw SettingsReader.Refusal($"{given.DescribeSource(options.Name is null ? "silo-port" : "name")} works only with --role replica and --role gateway");
        }
    }

    // Before the list is read, because its form does not matter if the server cannot use it.
    private static void CheckSeeds(SettingsReader given)
    {
        var clustering = given.DescribeSource("clustering");
        var problem = (given.Choice("clustering") is ClusteringKind.Seeds, given.Get("seeds")) switch
        {
            (false, not null) => $"{given.DescribeSource("seeds")} needs --clustering seeds",
            (true, _) when given.Choice("role") is null or ServerRole.All =>
                $"{clustering} seeds works only with --role replica and --role gateway",
            (true, null) => $"{clustering} seeds needs --seeds NAME=HOST:PORT,... (or CSMR_SEEDS)",
            _ => null,
        };
        if (problem is not null)
        {
            throw SettingsReader.Refusal(problem);
        }
    }

    private static string? ReadPostgres(ServerOptions options, SettingsReader given)
    {
        var connection = options.Postgres;
        var file = options.PostgresFile;
        if (connection is not null && file is not null)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("postgres")} and {given.DescribeSource("postgres-file")} are both given");
        }

        if (file is null)
        {
            return connection;
        }

        try
        {
            return EnvironmentVariables.RemoveQuotes(File.ReadAllText(file)) is { Length: > 0 } text ? text : throw SettingsReader.Refusal($"{given.DescribeSource("postgres-file")}: '{file}' is empty");
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("postgres-file")} cannot be read: {cause.Message}");
        }
    }
}
