using System.Net;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Replication.Ports;
using Csmr.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;

namespace Csmr.Hosting.Silos;

/// <summary>The settings of one silo of this process.</summary>
internal sealed record SiloSettings
{
    /// <summary>The silo's name in the cluster.</summary>
    public required string Name { get; init; }

    /// <summary>The cluster's name.</summary>
    public required string Cluster { get; init; }

    /// <summary>The current plan.</summary>
    public required Plan Plan { get; init; }

    /// <summary>Configures how the silo finds the others.</summary>
    public required Action<ISiloBuilder> Clustering { get; init; }

    /// <summary>The address that other silos connect to.</summary>
    public IPAddress Advertised { get; init; } = IPAddress.Loopback;

    /// <summary>The port for other silos; 0 for a free one.</summary>
    public int SiloPort { get; init; }

    /// <summary>The port for Orleans clients; 0 for a free one.</summary>
    public int GatewayPort { get; init; }

    /// <summary>The preferred port for Orleans clients if <see cref="GatewayPort"/> is 0; 0 for none. If it is in use, a free port is chosen.</summary>
    public int UsualGatewayPort { get; init; }

    /// <summary>Whether the port for Orleans clients serves any.</summary>
    public bool ServesClients { get; init; } = true;

    /// <summary>The URLs of REST; null if the silo serves none.</summary>
    public string? Urls { get; init; }

    /// <summary>The port for workflows, at the hosts of <see cref="Urls"/>; null for none.</summary>
    public int? WorkflowPort { get; init; }

    /// <summary>The limits and access rules of REST.</summary>
    public RestOptions Rest { get; init; } = new();

    /// <summary>Adds the exporter for traces; null if there is none, or if another silo of the process has it.</summary>
    public Action<IServiceCollection>? Traces { get; init; }

    /// <summary>Whether Orleans can listen on a port that is still reserved. Only Linux allows that.</summary>
    public bool KeepsPortsReserved { get; init; } = OperatingSystem.IsLinux();

    /// <summary>Whether the silo takes part in Orleans' dashboard. If it also serves HTTP, it serves the dashboard's page.</summary>
    public bool HasOrleansDashboard { get; init; }

    /// <summary>The directory with the certificate for HTTPS; null if there is none.</summary>
    public string? TlsDirectory { get; init; }

    /// <summary>The directory with the certificate and the authority for connections of Orleans; null for connections without TLS.</summary>
    public string? SiloTlsDirectory { get; init; }

    /// <summary>The data directory of the replicas; null for a silo without replicas.</summary>
    public string? Directory { get; init; }

    /// <summary>Where a silo without replicas may keep small files; null if its process has no disk.</summary>
    public string? GatewayDirectory { get; init; }

    /// <summary>Whether the silo starts with an older copy of its data, although other silos remember a later state.</summary>
    public bool AcceptsOlderData { get; init; }

    /// <summary>Gives the zone of the server; null while it is not known.</summary>
    public Func<string?> FindZone { get; init; } = static () => null;

    /// <inheritdoc cref="ReplicaPorts.HasAllNodes"/>
    public bool HasAllNodes { get; init; }

    /// <summary>The builds whose log entries the running build executes, because they crash or are lost.</summary>
    public IReadOnlyList<string> ReplacedBuilds { get; init; } = [];

    /// <summary>The time after which an upgrade is finished automatically, counted from the end of the last process of the old version; null for never.</summary>
    public TimeSpan? FinishUpgradeAfter { get; init; } = TimeSpan.FromHours(24);

    /// <summary>The directory for checkpoints; null if the silo keeps none.</summary>
    public string? CheckpointDirectory { get; init; }

    /// <summary>Sets the number and age of the checkpoints that are kept.</summary>
    public Action<CheckpointOptions> Retention { get; init; } = static _ => { };

    /// <summary>The silo's part in backups.</summary>
    public BackupOptions Backups { get; init; } = new();

    /// <summary>The minimum size of a replica's journal, in bytes, before it takes a snapshot.</summary>
    public long SnapshotJournalBytes { get; init; } = (long)ServerOptions.DefaultSnapshotJournalMib << 20;

    /// <summary>The same, in percent of all snapshots of the server. The larger size counts.</summary>
    public int SnapshotJournalPercent { get; init; } = ServerOptions.DefaultSnapshotJournalPercent;

    public int MemoryFullPercent { get; init; } = ServerOptions.DefaultMemoryFullPercent;

    public StateOnDisk StateOnDisk { get; init; }

    /// <summary>Sets up the silo's log.</summary>
    public Action<ILoggingBuilder> Logging { get; init; } = static logging => ConsoleLogging.Configure(logging, null);

    /// <summary>Wraps the journal of the replicas, for tests.</summary>
    public Func<IJournal, IJournal> Journal { get; init; } = static journal => journal;

    /// <summary>The size of the journal's files. Tests use smaller ones, because they start many silos.</summary>
    public int SegmentBytes { get; init; } = JournalOptions.SegmentBytesUsual;

    /// <summary>Further configuration of Orleans.</summary>
    public Action<ISiloBuilder>? Further { get; init; }

    /// <summary>Adds services that start after the silo and stop before it.</summary>
    public Action<IServiceCollection>? Services { get; init; }

    /// <summary>Whether a user's services run in the silo. They may ask for a normal stop.</summary>
    public bool HasProgramServices { get; init; }

    public static string? GetProjectionsFile(string? directory) => directory is null ? null : Path.Combine(directory, "projections.json");
}
