using System.Globalization;
using System.Net;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Backups;
using Csmr.UserCode.Builds;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Options;

/// <summary>Reads the flags. A flag that is not given comes from the environment (<c>--silo-port</c> from <c>CSMR_SILO_PORT</c>).</summary>
internal static class CommandLine
{
    /// <summary>Reads flags.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <returns>The options.</returns>
    /// <exception cref="StartException">A flag or variable is invalid.</exception>
    public static ServerOptions Read(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        if (arguments.Any(static argument => argument is "--help" or "-h" or "-?"))
        {
            return new ServerOptions { IsHelp = true };
        }

        if (arguments is ["--version"])
        {
            return new ServerOptions { IsVersion = true };
        }

        var given = new SettingsReader(arguments, environment, ServerFlags.Names);
        var advertise = Addresses.Advertised(given, "advertise");
        var role = given.Choice<ServerRole>("role");
        var options = new ServerOptions
        {
            Role = role,
            Manifest = given.Path("manifest"),
            DataDirectory = given.Path("data") ?? "data",
            Urls = Addresses.Urls(given, "urls") ?? (role == ServerRole.Replica ? null : Addresses.Urls(given, "default-urls")),
            Name = given.Get("name"),
            Cluster = given.Get("cluster"),
            Clustering = given.Choice<ClusteringKind>("clustering"),
            Postgres = Postgres(given),
            Seeds = ReadSeeds(given, role),
            SiloPort = given.Number("silo-port", 0, 65535, 0),
            GatewayPort = given.Get("gateway-port") is null ? null : given.Number("gateway-port", 0, 65535, 0),
            StartupSeconds = given.Number("startup-seconds", 1, 86_400, 60),
            SnapshotJournalMib = given.Number("snapshot-journal-mib", 1, 1 << 20, ServerOptions.DefaultSnapshotJournalMib),
            SnapshotJournalPercent = given.Number("snapshot-journal-percent", 1, 1000, ServerOptions.DefaultSnapshotJournalPercent),
            DrainSeconds = given.Number("drain-seconds", 0, 3600, 0),
            DeadAfterSeconds = given.Get("dead-after-seconds") is null ? null : given.Number("dead-after-seconds", 5, 3600, 0),
            FinishUpgradeHours = string.Equals(given.Get("finish-upgrade-hours")?.Trim(), "never", StringComparison.OrdinalIgnoreCase) ? null : given.Number("finish-upgrade-hours", 0, 8760, 24),
            Balance = given.Choice<Toggle>("balance"),
            VerifyMinutes = given.Number("verify-minutes", 0, VerifySettings.MinutesMax, 0),
            Zone = given.Get("zone")?.Trim() is { Length: > 0 } zone ? zone : null,
            ZoneService = given.Get("zone-from-service")?.Trim(),
            Checkpoints = given.Path("checkpoints"),
            CheckpointsKept = given.Number("checkpoints-kept", 0, 1_000_000, 0),
            CheckpointDays = given.Number("checkpoint-days", 0, 36_500, 0),
            Backups = BackupFlags.Read(given),
            LogLevel = Log(given),
            Rest = ReadRestOptions(given),
            LogFormat = given.Choice<LogFormat>("log-format"),
            Otlp = Collector(given),
            TracePercent = given.Number("trace-percent", 0, 100, 1),
            OrleansDashboard = given.Choice<Toggle>("orleans-dashboard"),
            ReplacedBuilds = ReadBuilds(given),
            AcceptOlderData = given.Choice<Toggle>("accept-older-data"),
            Tuning = given.Get("tuning") is null ? Toggle.On : given.Choice<Toggle>("tuning"),
            TlsDirectory = given.Path("tls"),
            SiloTlsDirectory = given.Path("silo-tls"),
            Advertised = IPAddress.TryParse(advertise, out var address) ? address : IPAddress.Loopback,
            AdvertisedName = address is null ? advertise : null,
        };
        Check(options, given);
        return options;
    }

    /// <summary>Returns the format for error messages, even if other flags are invalid.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <returns>The format.</returns>
    public static LogFormat ReadLogFormat(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        const string Flag = "--log-format";
        var at = Array.FindLastIndex([.. arguments], static argument => argument.Split('=')[0] == Flag);
        var value = at < 0 ? environment(SettingsReader.GetVariable(Flag[2..]))
            : arguments[at].Length > Flag.Length ? arguments[at][(Flag.Length + 1)..]
            : arguments.ElementAtOrDefault(at + 1);
        return string.Equals(EnvironmentVariables.RemoveQuotes(value ?? ""), nameof(LogFormat.Json), StringComparison.OrdinalIgnoreCase) ? LogFormat.Json : LogFormat.Line;
    }

    /// <summary>Refuses variables that look like misspelt settings, unless the setting itself is also given.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="variables">The environment.</param>
    /// <returns>The other unknown variables that begin with the prefix of settings.</returns>
    /// <exception cref="StartException">There is such a variable.</exception>
    public static IReadOnlyList<string> CheckVariables(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> variables)
    {
        var given = new SettingsReader(arguments, variables.GetValueOrDefault, ServerFlags.Names);
        var unknown = EnvironmentVariables.Unknown(variables, ServerFlags.Names);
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

    private static RestOptions ReadRestOptions(SettingsReader given)
    {
        var usual = new RestOptions();
        return usual with
        {
            AccessFile = given.Path("access"),
            ServesConsole = given.Get("console") is null || given.Choice<Toggle>("console") == Toggle.On,
            Hosts = Addresses.Hosts(given, "hosts"),
            Origins = Addresses.Origins(given, "origins"),
            AuditFile = given.Path("audit"),
            RequestsPerSecondMax = given.Number("requests-per-second", 0, 1_000_000, 0),
            RequestsAtOnceMax = given.Number("requests-at-once", 1, 1_000_000, usual.RequestsAtOnceMax),
            ConnectionsMax = given.Number("connections", 1, 1_000_000, usual.ConnectionsMax),
            KeepAlive = TimeSpan.FromSeconds(given.Number("idle-seconds", 1, 86_400, (int)usual.KeepAlive.TotalSeconds)),
            BodyBytesMax = given.Number("body-kib", 1, GatewayOptions.ArgumentsBytesCeiling >> 10, usual.BodyBytesMax >> 10) << 10,
        };
    }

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

    private static SeedList? ReadSeeds(SettingsReader given, ServerRole role)
    {
        var (clustering, seeds) = (given.DescribeSource("clustering"), given.DescribeSource("seeds"));
        return (given.Choice<ClusteringKind>("clustering") == ClusteringKind.Seeds, given.Get("seeds")) switch
        {
            (false, null) => null,
            (false, _) => throw SettingsReader.Refusal($"{seeds} needs --clustering seeds"),
            (true, _) when role == ServerRole.All =>
                throw SettingsReader.Refusal($"{clustering} seeds works only with --role replica and --role gateway"),
            (true, null) => throw SettingsReader.Refusal($"{clustering} seeds needs --seeds NAME=HOST:PORT,... (or CSMR_SEEDS)"),
            (true, { } text) => SeedList.Parse(text, seeds),
        };
    }

    private static string? Postgres(SettingsReader given)
    {
        var (connection, file) = (given.Get("postgres"), given.Path("postgres-file"));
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

    private static string[] ReadBuilds(SettingsReader given)
    {
        var ids = given.Get("replace-build")?.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries) ?? [];
        return Array.TrueForAll(ids, static id => id.Length == Build.IdLength && id.All(char.IsAsciiHexDigit))
            ? ids
            : throw SettingsReader.Refusal(
                $"{given.DescribeSource("replace-build")} takes the ids that the server prints at its start: {Build.IdLength} hex digits");
    }

    private static LogLevel? Log(SettingsReader given) => given.Get("log")?.ToLowerInvariant() switch
    {
        null or "quiet" => null,
        "error" => LogLevel.Error,
        "warning" or "warn" => LogLevel.Warning,
        "information" or "info" => LogLevel.Information,
        "debug" => LogLevel.Debug,
        _ => throw SettingsReader.Refusal($"{given.DescribeSource("log")} must be one of quiet, error, warning, information, debug, not '{given.Get("log")}'"),
    };

    private static Uri? Collector(SettingsReader given) =>
        given.Get("otlp") is not { } value ? null
        : Uri.TryCreate(value, UriKind.Absolute, out var url) && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps) ? url
        : throw SettingsReader.Refusal($"{given.DescribeSource("otlp")} must be http://host:port or https://host:port, not '{value}'");
}
