using System.ComponentModel;
using System.Net;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Backups;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Options;

/// <summary>
/// The settings of the server, in the order of the help. A property with a <see cref="FlagAttribute"/> is the whole declaration of one.
/// <see cref="CommandLine"/> reads them, and has the rules for several settings together.
/// </summary>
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
    public const int DefaultMemoryFullPercent = 35;

    private static readonly RestOptions UsualRest = new();

    [Topic("Role and names")]
    [Flag("role", "all|replica|gateway")]
    [Description("`all`: one process has all nodes of the manifest and a gateway. `replica`: the process is one node. `gateway`: the "
        + "process has no replicas and serves REST")]
    public ServerRole Role { get; init; }

    [Flag("manifest", "FILE", Form = ValueForm.Path, Default = "the sample `audited-store.yaml`", Page = "docs/use/manifest.md")]
    [Description("The manifest of the composition. Your own server takes `csmr.yaml` beside it, or else makes a service of each entity")]
    public string? Manifest { get; init; }

    [Flag("name", "NAME", Default = "for a gateway: `gateway-`, the host name and the process id")]
    [Description("The server's name, for `replica` and `gateway`. A replica needs it, and it must be a node of the manifest. Each server "
        + "needs a name of its own")]
    public string? Name { get; init; }

    [Flag("cluster", "NAME", Default = "the composition's name")]
    [Description("The cluster's name, the same at all servers. A data directory belongs to one cluster: never change the name")]
    public string? Cluster { get; init; }

    [Flag("balance", "on|off", Page = "docs/operate/balance.md")]
    [Description("Replace and spread replicas, if the manifest has no `balance`")]
    public Toggle Balance { get; init; }

    [Flag("verify-minutes", "MINUTES", Max = VerifySettings.MinutesMax, Page = "docs/operate/verify.md")]
    [Description("Compare and repair replicas so often, if the manifest has no `verify`. 0 means never")]
    public int VerifyMinutes { get; init; } = VerifySettings.MinutesDefault;

    [Flag("zone", "NAME", Form = ValueForm.Trimmed, MayBeEmpty = true, Default = "unknown")]
    [Description("The zone of a replica's server, if the manifest names none for it. An empty name means unknown")]
    public string? Zone { get; init; }

    [Flag("zone-from-service", "NAME", Form = ValueForm.Trimmed, Page = "docs/operate/kubernetes.md#zones")]
    [Description("Without `--zone`, a pod reads its zone from the endpoints of this Kubernetes service. If that fails for 15 s, it logs a "
        + "warning, starts, and keeps asking")]
    public string? ZoneService { get; init; }

    [Flag("finish-upgrade-hours", "HOURS", Form = ValueForm.NumberOrNever, Max = 8760, Page = "docs/operate/upgrades.md")]
    [Description("The time after which the cluster finishes an upgrade without a command: {range}, or `never`. It begins when the last "
        + "old server has stopped")]
    public int? FinishUpgradeHours { get; init; } = 24;

    [Flag("tuning", "on|off")]
    [Description("Has no effect. It is accepted because earlier command lines name it")]
    public Toggle Tuning { get; init; } = Toggle.On;

    [Topic("Network")]
    [Flag("urls", "URLS", Form = ValueForm.Urls, Separator = ";", Default = $"`{DefaultUrls}`; none for a replica or an application")]
    [Description("The addresses at which the server serves REST, separated by semicolons. A host is `localhost`, an IP address of the "
        + "machine, or `*` for all interfaces. Port 0 is a free port")]
    public string? Urls { get; init; }

    [Flag("default-urls", "URLS", Form = ValueForm.FallbackUrls, Separator = ";")]
    [Description("The same for the roles `all` and `gateway`, if `--urls` is not given. The container image sets it")]
    public string? FallbackUrls { get; init; }

    [Flag("advertise", "ADDRESS", Form = ValueForm.OwnAddress, Default = "`127.0.0.1`")]
    [Description("The address at which other servers reach this one: an IP address, a host name, or `auto` for the machine's own address. "
        + "Needed as soon as servers run on several machines or in several containers")]
    public string? AdvertisedName { get; init; }

    [Flag("silo-port", "PORT", Max = IPEndPoint.MaxPort, Default = "{value}: a free port")]
    [Description("The port for other servers, for `replica` and `gateway`")]
    public int SiloPort { get; init; }

    [Flag("gateway-port", "PORT", Max = IPEndPoint.MaxPort, Default = "30000 for `all`, a free port if it is taken; else a free port")]
    [Description("The port for Orleans clients, such as the .NET client. The first lines of the log name it")]
    public int? GatewayPort { get; init; }

    [Flag("workflow-port", "PORT", Max = IPEndPoint.MaxPort)]
    [Description("The port for the SDKs of Durable Task, at the hosts of `--urls`, with the TLS and the access file of REST. The "
        + "manifest needs a service with the machine `workflow`. Port 0 is a free port")]
    public int? WorkflowPort { get; init; }

    [Topic("Data")]
    [Flag("data", "DIR", Form = ValueForm.Path)]
    [Description("The directory for logs and snapshots. Each node has a directory of its name below it")]
    public string DataDirectory { get; init; } = "data";

    [Flag("snapshot-journal-mib", "MIB", Min = 1, Max = 1 << 20)]
    [Description("The log that a replica keeps before it writes a snapshot: {range} MiB. More makes snapshots rarer and "
        + "restarts slower. A replica on disk may write one earlier")]
    public int SnapshotJournalMib { get; init; } = DefaultSnapshotJournalMib;

    [Flag("snapshot-journal-percent", "PERCENT", Min = 1, Max = 1000)]
    [Description("The same, as a share of all snapshots of the server: {range}. The larger size counts. With 25, a restart of a large "
        + "store executes a quarter of the log, and the server writes four times as many snapshots")]
    public int SnapshotJournalPercent { get; init; } = DefaultSnapshotJournalPercent;

    [Flag("memory-full-percent", "PERCENT", Min = 0, Max = 90, Page = "docs/operate/failures.md")]
    [Description("The budget for the data, kept answers and pending calls of a server, as a share of .NET's limit: {range}, and 0 for "
        + "no limit. Above 40, a full server may lack the memory to start again")]
    public int MemoryFullPercent { get; init; } = DefaultMemoryFullPercent;

    [Flag("state-on-disk", "WHEN", Page = "docs/operate/sizing.md")]
    [Description("When a replica of entities, kv, log, queues, schedules or workflows moves to disk: auto, always or never. With auto, the "
        + "largest one moves when the states of its server take a fifth of .NET's limit")]
    public StateOnDisk StateOnDisk { get; init; }

    [Flag("checkpoints", "DIR", Form = ValueForm.Path, Default = "`checkpoints` below `--data` for `all`; else none",
        Page = "docs/operate/checkpoints.md")]
    [Description("The directory for checkpoints. Each server needs one of its own")]
    public string? Checkpoints { get; init; }

    [Flag("checkpoints-kept", "N", Max = 1_000_000, Default = "{value}: all")]
    [Description("The number of checkpoints that the server keeps, the newest ones")]
    public int CheckpointsKept { get; init; }

    [Flag("checkpoint-days", "DAYS", Max = 36_500, Default = "{value}: for ever")]
    [Description("The days for which it keeps them")]
    public int CheckpointDays { get; init; }

    [Flag("erase-hours", "HOURS", Max = 87_600, Default = "{value}: no limit")]
    [Description("The longest time for which a deleted value stays in the files of the cluster's replicas")]
    public int EraseHours { get; init; }

    [FlagGroup]
    public BackupFlags Backups { get; init; } = new();

    [Flag("accept-older-data", "on|off", Page = "docs/operate/members.md#an-older-copy-of-a-disk")]
    [Description("`on`: the server starts with an older copy of its data. Acknowledged writes may be missing")]
    public Toggle AcceptOlderData { get; init; }

    [Flag("replace-build", "ID[,ID]", Form = ValueForm.Builds, Separator = ",",
        Page = "docs/operate/builds.md#a-method-hangs-or-crashes-the-server")]
    [Description("The running build executes the log entries of these builds")]
    public IReadOnlyList<string> ReplacedBuilds { get; init; } = [];

    [Topic("Membership")]
    [Flag("clustering", "KIND")]
    [Description("`embedded`: all servers are in this process (role `all`). `seeds`: some of the servers keep the table. `postgres`: a "
        + "database keeps it")]
    public ClusteringKind Clustering { get; init; }

    [Flag("seeds", "NAME=HOST:PORT[,...]", Form = ValueForm.Seeds, Separator = ",")]
    [Description("The 1, 3 or 5 seeds. Give the same list to all servers. A server whose `--name` is in the list listens on its port")]
    public SeedList? Seeds { get; init; }

    [Flag("postgres", "CONNECTION")]
    [Description("The database: `Host=db;Username=csmr;Password=...;Database=csmr`, or `postgresql://csmr:...@db/csmr` as in "
        + "`DATABASE_URL`")]
    public string? Postgres { get; init; }

    [Flag("postgres-file", "FILE", Form = ValueForm.Path)]
    [Description("A file with the same text, such as a mounted secret. Give one of the two flags. Other users of the machine can read the "
        + "flags of a process, so prefer the file")]
    public string? PostgresFile { get; init; }

    [Flag("startup-seconds", "SECONDS", Min = 1, Max = 86_400)]
    [Description("The time for which a starting server waits for the seeds or the database: {range}. After that it ends with exit code 1. "
        + "A wrong password or a wrong list of seeds ends it at once")]
    public int StartupSeconds { get; init; } = 60;

    [Topic("Limits and time-outs")]
    [Flag("requests-at-once", "N", Min = 1, Max = 1_000_000)]
    [Description("The HTTP requests that the server serves at the same time")]
    public int RequestsAtOnce { get; init; } = UsualRest.RequestsAtOnceMax;

    [Flag("requests-per-second", "N", Max = 1_000_000, Default = "{value}: no limit")]
    [Description("The HTTP requests of one client in a second")]
    public int RequestsPerSecond { get; init; }

    [Flag("connections", "N", Min = 1, Max = 1_000_000)]
    [Description("The open HTTP connections")]
    public int Connections { get; init; } = UsualRest.ConnectionsMax;

    [Flag("idle-seconds", "SECONDS", Min = 1, Max = 86_400)]
    [Description("The time after which the server closes an idle HTTP connection. It must be longer than the idle time of a load balancer "
        + "in front of the server, or the load balancer answers 502 now and then")]
    public int IdleSeconds { get; init; } = (int)UsualRest.KeepAlive.TotalSeconds;

    [Flag("body-kib", "KIB", Min = 1, Max = GatewayOptions.ArgumentsBytesCeiling >> 10)]
    [Description("The largest body of a request: {range} KiB")]
    public int BodyKib { get; init; } = UsualRest.BodyBytesMax >> 10;

    [Flag("drain-seconds", "SECONDS", Max = 3600)]
    [Description("The time for which a `replica` or `gateway` goes on after SIGTERM, at most: {range}")]
    public int DrainSeconds { get; init; }

    [Flag("dead-after-seconds", "SECONDS", Min = 5, Max = 3600, Default = "8; 50 for `--role all`")]
    [Description("The time without a sign of life after which this server votes that another one is dead: {range}. Raise it on all "
        + "servers if overloaded ones are declared dead. Elections of leaders do not wait for it")]
    public int? DeadAfterSeconds { get; init; }

    [Topic("Security")]
    [Flag("access", "FILE", Form = ValueForm.Path, Protects = true, Default = "none: every caller on loopback may do everything")]
    [Description("The file that grants operations to callers. With it, an Orleans client needs a certificate")]
    public string? AccessFile { get; init; }

    [Flag("open", "PORTS", Form = ValueForm.OpenPorts, Separator = ",", Default = "none", Page = "docs/operate/security.md#ports")]
    [Description("The ports at which everybody who reaches them may do everything, separated by commas: `rest` in place of `--access`, "
        + "`servers` and `clients` in place of `--silo-tls`")]
    public OpenPorts Open { get; init; }

    [Flag("hosts", "NAMES", Form = ValueForm.Hosts, Separator = ",", Protects = true,
        Default = "every name; on loopback without `--access`: names without a dot")]
    [Description("The host names by which REST may be called, separated by commas. `*.example.com` stands for all names below one")]
    public IReadOnlyList<string> Hosts { get; init; } = [];

    [Flag("origins", "URLS", Form = ValueForm.Origins, Separator = ",", Page = "docs/use/changes.md#from-a-browser")]
    [Description("The addresses of other web pages that may follow changes, separated by commas")]
    public IReadOnlyList<string> Origins { get; init; } = [];

    [Flag("audit", "FILE", Form = ValueForm.Path, Protects = true, Default = "with `--access`: the log; else none")]
    [Description("The file for administration and refused calls")]
    public string? AuditFile { get; init; }

    [Flag("tls", "DIR", Form = ValueForm.Path, Protects = true)]
    [Description("A directory with `tls.crt` and `tls.key`, for `https://` in `--urls`")]
    public string? TlsDirectory { get; init; }

    [Flag("silo-tls", "DIR", Form = ValueForm.Path, Protects = true)]
    [Description("A directory with `tls.crt`, `tls.key` and `ca.crt`: mutual TLS between servers, and for Orleans clients. All servers "
        + "have it or none")]
    public string? SiloTlsDirectory { get; init; }

    [Topic("Logs, metrics and traces")]
    [Flag("log", "LEVEL", Form = ValueForm.LogLevel, Default = "`quiet`")]
    [Description("`quiet` (warnings, and events such as a start or a new leader), `error`, `warning`, `information` or `debug`")]
    public LogLevel? LogLevel { get; init; }

    [Flag("log-format", "FORMAT")]
    [Description("`line`, or `json` for one JSON object a line")]
    public LogFormat LogFormat { get; init; }

    [Flag("otlp", "URL", Form = ValueForm.Collector)]
    [Description("The collector that gets traces by OTLP over gRPC, such as `http://localhost:4317`")]
    public Uri? Otlp { get; init; }

    [Flag("trace-percent", "N", Max = 100)]
    [Description("The calls out of a hundred that the server traces, of those that bring no trace of their own")]
    public int TracePercent { get; init; } = 1;

    [Flag("console", "on|off", Page = "docs/operate/console.md")]
    [Description("`off`: no console at `/console/`")]
    public Toggle Console { get; init; } = Toggle.On;

    [Flag("orleans-dashboard", "on|off")]
    [Description("`on`: Orleans' dashboard at `/orleans`, for the role `all`")]
    public Toggle OrleansDashboard { get; init; }

    /// <summary>The address that other silos connect to. It counts if <see cref="AdvertisedName"/> is null.</summary>
    public IPAddress Advertised { get; init; } = IPAddress.Loopback;

    /// <summary>Whether the server runs beside the routes of an application.</summary>
    public bool IsInApplication { get; init; }

    /// <summary>The limits and access rules of REST.</summary>
    public RestOptions Rest => new()
    {
        AccessFile = AccessFile,
        AuditFile = AuditFile,
        Hosts = Hosts,
        Origins = Origins,
        ServesConsole = Console == Toggle.On,
        RequestsPerSecondMax = RequestsPerSecond,
        RequestsAtOnceMax = RequestsAtOnce,
        ConnectionsMax = Connections,
        KeepAlive = TimeSpan.FromSeconds(IdleSeconds),
        BodyBytesMax = BodyKib << 10,
    };

    /// <summary>Whether only the help text is requested.</summary>
    public bool IsHelp { get; init; }

    /// <summary>Whether only the version is requested.</summary>
    public bool IsVersion { get; init; }
}
