using System.Net;
using Csmr.Gateway.Hosting;
using Csmr.Hosting.Backups;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Options;

/// <summary>The role of this process.</summary>
internal enum ServerRole
{
    /// <summary>The replicas of all nodes and a gateway, in one process.</summary>
    All = 0,

    /// <summary>The replicas of one node.</summary>
    Replica = 1,

    /// <summary>A gateway for REST, without replicas.</summary>
    Gateway = 2,
}

/// <summary>How silos find each other.</summary>
internal enum ClusteringKind
{
    /// <summary>In the memory of this process.</summary>
    Embedded = 0,

    /// <summary>In a table of a PostgreSQL database.</summary>
    Postgres = 1,

    /// <summary>In a table that some of the servers keep.</summary>
    Seeds = 2,
}

/// <summary>A setting that is on or off.</summary>
internal enum Toggle
{
    /// <summary>Off.</summary>
    Off = 0,

    /// <summary>On.</summary>
    On = 1,
}

/// <summary>The format of the log.</summary>
internal enum LogFormat
{
    /// <summary>For people: the time and the message.</summary>
    Line = 0,

    /// <summary>For programs: a JSON object for each message.</summary>
    Json = 1,
}

/// <summary>The options of the process (see <see cref="CommandLine"/>).</summary>
internal sealed record ServerOptions
{
    /// <summary>The default URL of REST.</summary>
    public const string DefaultUrls = "http://127.0.0.1:8080";

    /// <summary>The default port for Orleans clients with <see cref="ServerRole.All"/>, if it is free.</summary>
    public const int DefaultGatewayPort = 30000;

    /// <summary>The default of <see cref="SnapshotJournalMib"/>.</summary>
    public const int DefaultSnapshotJournalMib = 64;

    /// <summary>The default of <see cref="SnapshotJournalPercent"/>.</summary>
    public const int DefaultSnapshotJournalPercent = 100;

    /// <summary>The role of the process.</summary>
    public ServerRole Role { get; init; }

    /// <summary>The silo's name; null for a generated one.</summary>
    public string? Name { get; init; }

    /// <summary>The cluster's name; null for the composition's name.</summary>
    public string? Cluster { get; init; }

    /// <summary>How silos find each other.</summary>
    public ClusteringKind Clustering { get; init; }

    /// <summary>The database's connection string.</summary>
    public string? Postgres { get; init; }

    /// <summary>The seeds; null unless <see cref="Clustering"/> uses them.</summary>
    public SeedList? Seeds { get; init; }

    /// <summary>The manifest's file; null for the sample.</summary>
    public string? Manifest { get; init; }

    /// <summary>The directory that contains the silos' data directories.</summary>
    public string DataDirectory { get; init; } = "data";

    /// <summary>The URLs of REST; null for the role's default.</summary>
    public string? Urls { get; init; }

    /// <summary>The port for other silos; 0 for a free one.</summary>
    public int SiloPort { get; init; }

    /// <summary>The port for Orleans clients; 0 for a free one, null for the role's default.</summary>
    public int? GatewayPort { get; init; }

    /// <summary>The address that other silos connect to.</summary>
    public IPAddress Advertised { get; init; } = IPAddress.Loopback;

    /// <summary>The host name of this address, or <see cref="Silos.OwnAddress.Auto"/>; null if the address is known.</summary>
    public string? AdvertisedName { get; init; }

    /// <summary>The longest wait for the seeds or the database at the start, in seconds.</summary>
    public int StartupSeconds { get; init; } = 60;

    /// <summary>The smallest journal of a replica that causes a snapshot, in MiB.</summary>
    public int SnapshotJournalMib { get; init; } = DefaultSnapshotJournalMib;

    /// <summary>The same, in percent of all snapshots of the server. The larger size counts.</summary>
    public int SnapshotJournalPercent { get; init; } = DefaultSnapshotJournalPercent;

    /// <summary>The longest time in seconds for which a silo serves calls after a signal to stop.</summary>
    public int DrainSeconds { get; init; }

    /// <summary>The seconds without an answer after which this server votes that another one is dead; null for the default.</summary>
    public int? DeadAfterSeconds { get; init; }

    /// <summary>The hours after which an upgrade is finished automatically; null for never.</summary>
    public int? FinishUpgradeHours { get; init; } = 24;

    /// <summary>Whether the balancer runs although the manifest has no <c>balance</c>.</summary>
    public Toggle Balance { get; init; }

    /// <summary>The minutes between two verifications if the manifest has no <c>verify</c>; 0 for none.</summary>
    public int VerifyMinutes { get; init; }

    /// <summary>The zone of this server; null if it is not known.</summary>
    public string? Zone { get; init; }

    /// <summary>The Kubernetes service whose endpoints have the zone of this pod; null for none.</summary>
    public string? ZoneService { get; init; }

    /// <summary>The directory for checkpoints. Null for the role's default: <c>checkpoints</c> below the data for <see cref="ServerRole.All"/>, otherwise none.</summary>
    public string? Checkpoints { get; init; }

    /// <summary>The number of checkpoints to keep; 0 for all.</summary>
    public int CheckpointsKept { get; init; }

    /// <summary>The number of days after which a checkpoint is deleted; 0 for never.</summary>
    public int CheckpointDays { get; init; }

    /// <summary>The settings of backups and of the restore at the start.</summary>
    public BackupFlags Backups { get; init; } = new();

    /// <summary>The lowest level of the log; null for the quiet default.</summary>
    public LogLevel? LogLevel { get; init; }

    /// <summary>The limits and access rules of REST.</summary>
    public RestOptions Rest { get; init; } = new();

    /// <summary>The directory with the certificate for HTTPS; null if there is none.</summary>
    public string? TlsDirectory { get; init; }

    /// <summary>The directory with the certificate and the authority for connections of Orleans; null for connections without TLS.</summary>
    public string? SiloTlsDirectory { get; init; }

    /// <summary>The address of the collector for traces (OTLP over gRPC); null for none.</summary>
    public Uri? Otlp { get; init; }

    /// <summary>The share of calls to trace, in percent, if the caller has not started a trace.</summary>
    public int TracePercent { get; init; } = 1;

    /// <summary>Whether Orleans' dashboard is served.</summary>
    public Toggle OrleansDashboard { get; init; }

    /// <summary>Whether to start with an older copy of a data directory, although other silos remember a newer one.</summary>
    public Toggle AcceptOlderData { get; init; }

    /// <summary>The builds whose log entries the running build executes, because they crash or are lost.</summary>
    public IReadOnlyList<string> ReplacedBuilds { get; init; } = [];

    /// <summary>Has no effect. Released command lines name it.</summary>
    public Toggle Tuning { get; init; } = Toggle.On;

    /// <summary>The format of the log.</summary>
    public LogFormat LogFormat { get; init; }

    /// <summary>Whether only the help text is requested.</summary>
    public bool IsHelp { get; init; }

    /// <summary>Whether only the version is requested.</summary>
    public bool IsVersion { get; init; }
}
