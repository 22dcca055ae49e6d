namespace Csmr.Hosting.Options;

/// <summary>All flags of the server. The help and the tables of <c>docs/operate/configuration.md</c> are made from this list.</summary>
internal static class ServerFlags
{
    /// <summary>The flags by topic. Each title is a heading of the page.</summary>
    public static IReadOnlyList<(string Title, ServerFlag[] Flags)> Topics { get; } =
    [
        ("Role and names", [
            new("role", "all|replica|gateway", "`all`",
                "`all`: one process has all nodes of the manifest and a gateway. `replica`: the process is one node. `gateway`: the "
                + "process has no replicas and serves REST"),
            new("manifest", "FILE", "the sample `audited-store.yaml`",
                "The manifest of the composition. Your own server takes `csmr.yaml` beside it, or else makes a service of each entity",
                "docs/use/manifest.md"),
            new("name", "NAME", "for a gateway: `gateway-`, the host name and the process id",
                "The server's name, for `replica` and `gateway`. A replica needs it, and it must be a node of the manifest. Each "
                + "server needs a name of its own"),
            new("cluster", "NAME", "the composition's name",
                "The cluster's name, the same at all servers. A data directory belongs to one cluster: never change the name"),
            new("balance", "on|off", "`off`", "Replace and spread replicas, if the manifest has no `balance`", "docs/operate/balance.md"),
            new("verify-minutes", "MINUTES", "0",
                "Compare and repair replicas so often, if the manifest has no `verify`. 0 means never",
                "docs/operate/verify.md"),
            new("zone", "NAME", "unknown",
                "The zone of a replica's server, if the manifest names none for it. An empty name means unknown"),
            new("zone-from-service", "NAME", "none",
                "Without `--zone`, a pod reads its zone from the endpoints of this Kubernetes service. If that fails for 15 s, it "
                + "logs a warning, starts, and keeps asking",
                "docs/operate/kubernetes.md#zones"),
            new("finish-upgrade-hours", "HOURS", "24",
                "The time after which the cluster finishes an upgrade without a command: 0 to 8,760, or `never`. It begins when the "
                + "last old server has stopped",
                "docs/operate/upgrades.md"),
            new("tuning", "on|off", "`on`", "Has no effect. It is accepted because earlier command lines name it"),
        ]),
        ("Network", [
            new("urls", "URLS", "`http://127.0.0.1:8080`; none for a replica",
                "The addresses at which the server serves REST, separated by semicolons. A host is `localhost`, an IP address of the "
                + "machine, or `*` for all interfaces. Port 0 is a free port"),
            new("default-urls", "URLS", "none",
                "The same for the roles `all` and `gateway`, if `--urls` is not given. The container image sets it"),
            new("advertise", "ADDRESS", "`127.0.0.1`",
                "The address at which other servers reach this one: an IP address, a host name, or `auto` for the machine's own "
                + "address. Needed as soon as servers run on several machines or in several containers"),
            new("silo-port", "PORT", "0: a free port", "The port for other servers, for `replica` and `gateway`"),
            new("gateway-port", "PORT", "30000 for `all`, a free port if it is taken; else a free port",
                "The port for Orleans clients, such as the .NET client. The first lines of the log name it"),
        ]),
        ("Data", [
            new("data", "DIR", "`data`", "The directory for logs and snapshots. Each node has a directory of its name below it"),
            new("snapshot-journal-mib", "MIB", "64",
                "The log that a replica keeps, at least, before it writes a snapshot: 1 to 1,048,576 MiB. More makes snapshots rarer "
                + "and restarts slower"),
            new("snapshot-journal-percent", "PERCENT", "100",
                "The same, as a share of all snapshots of the server: 1 to 1,000. The larger size counts. With 25, a restart of a "
                + "large store executes a quarter of the log, and the server writes four times as many snapshots"),
            new("checkpoints", "DIR", "`checkpoints` below `--data` for `all`; else none",
                "The directory for checkpoints. Each server needs one of its own",
                "docs/operate/checkpoints.md"),
            new("checkpoints-kept", "N", "0: all", "The number of checkpoints that the server keeps, the newest ones"),
            new("checkpoint-days", "DAYS", "0: for ever", "The days for which it keeps them"),
            new("backup-to", "PLACE", "none", "A directory or `s3://BUCKET/PREFIX` for backups by schedule", "docs/operate/backups.md"),
            new("backup-schedule", "CRON", "`0 * * * *`", "The times of backups, in UTC"),
            new("backups-kept", "N", "48", "The number of backups that stay, the newest ones. 0: all"),
            new("restore-from", "SOURCE", "none",
                "The backup that a new cluster restores before it takes calls: `latest` or a name in `--backup-to`, "
                + "another folder or file, or `wait` if another server restores it",
                "docs/operate/backups.md#restore-a-new-cluster"),
            new("s3-endpoint", "URL", "Amazon S3", "The address of another S3 service"),
            new("s3-region", "NAME", "`AWS_REGION`; `us-east-1` with `--s3-endpoint`", "The bucket's region"),
            new("s3-credentials", "FILE", "the variables of AWS", "A file with the keys for S3"),
            new("accept-older-data", "on|off", "`off`",
                "`on`: the server starts with an older copy of its data. Acknowledged writes may be missing",
                "docs/operate/members.md#an-older-copy-of-a-disk"),
            new("replace-build", "ID[,ID]", "none",
                "The running build executes the log entries of these builds",
                "docs/operate/builds.md#a-method-hangs-or-crashes-the-server"),
        ]),
        ("Membership", [
            new("clustering", "KIND", "`embedded`",
                "`embedded`: all servers are in this process (role `all`). `seeds`: some of the servers keep the table. `postgres`: a "
                + "database keeps it"),
            new("seeds", "NAME=HOST:PORT[,...]", "none",
                "The 1, 3 or 5 seeds. Give the same list to all servers. A server whose `--name` is in the list listens on its port"),
            new("postgres", "CONNECTION", "none",
                "The database: `Host=db;Username=csmr;Password=...;Database=csmr`, or `postgresql://csmr:...@db/csmr` as in "
                + "`DATABASE_URL`"),
            new("postgres-file", "FILE", "none",
                "A file with the same text, such as a mounted secret. Give one of the two flags. Other users of the machine can read "
                + "the flags of a process, so prefer the file"),
            new("startup-seconds", "SECONDS", "60",
                "The time for which a starting server waits for the seeds or the database: 1 to 86,400. After that it ends with exit "
                + "code 1. A wrong password or a wrong list of seeds ends it at once"),
        ]),
        ("Limits and time-outs", [
            new("requests-at-once", "N", "4096", "The HTTP requests that the server serves at the same time"),
            new("requests-per-second", "N", "0: no limit", "The HTTP requests of one client in a second"),
            new("connections", "N", "10000", "The open HTTP connections"),
            new("idle-seconds", "SECONDS", "620",
                "The time after which the server closes an idle HTTP connection. It must be longer than the idle time of a load "
                + "balancer in front of the server, or the load balancer answers 502 now and then"),
            new("body-kib", "KIB", "1024", "The largest body of a request: 1 to 16,384 KiB"),
            new("drain-seconds", "SECONDS", "0", "The time for which a `replica` or `gateway` goes on after SIGTERM, at most: 0 to 3,600"),
            new("dead-after-seconds", "SECONDS", "8; 50 for `--role all`",
                "The time without a sign of life after which this server votes that another one is dead: 5 to 3,600. Raise it on all "
                + "servers if overloaded ones are declared dead. Elections of leaders do not wait for it"),
        ]),
        ("Security", [
            new("access", "FILE", "none: every caller may do everything", "The file that grants operations to callers"),
            new("hosts", "NAMES", "every name; on loopback without `--access`: names without a dot",
                "The host names by which REST may be called, separated by commas. `*.example.com` stands for all names below one"),
            new("origins", "URLS", "none",
                "The addresses of other web pages that may follow changes, separated by commas",
                "docs/use/changes.md#from-a-browser"),
            new("audit", "FILE", "with `--access`: the log; else none", "The file for administration and refused calls"),
            new("tls", "DIR", "none", "A directory with `tls.crt` and `tls.key`, for `https://` in `--urls`"),
            new("silo-tls", "DIR", "none",
                "A directory with `tls.crt`, `tls.key` and `ca.crt`: mutual TLS between servers, and for Orleans clients. All servers "
                + "have it or none"),
        ]),
        ("Logs, metrics and traces", [
            new("log", "LEVEL", "`quiet`",
                "`quiet` (warnings, and events such as a start or a new leader), `error`, `warning`, `information` or `debug`"),
            new("log-format", "FORMAT", "`line`", "`line`, or `json` for one JSON object a line"),
            new("otlp", "URL", "none", "The collector that gets traces by OTLP over gRPC, such as `http://localhost:4317`"),
            new("trace-percent", "N", "1", "The calls out of a hundred that the server traces, of those that bring no trace of their own"),
            new("console", "on|off", "`on`", "`off`: no console at `/console/`", "docs/operate/console.md"),
            new("orleans-dashboard", "on|off", "`off`", "`on`: Orleans' dashboard at `/orleans`, for the role `all`"),
        ]),
    ];

    /// <summary>The names of all flags, without the leading hyphens.</summary>
    public static string[] Names { get; } = [.. Topics.SelectMany(static topic => topic.Flags).Select(static flag => flag.Name)];
}
