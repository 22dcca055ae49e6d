using Csmr.Composition.Plans;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Hosting;

/// <summary>The things that a silo with replicas needs from its host.</summary>
/// <param name="Plan">The running plan.</param>
/// <param name="JournalOf">The journal of a group's replica on this silo. One journal may serve several groups.</param>
/// <param name="SnapshotsOf">The snapshots of a group's replica on this silo, beside that journal.</param>
public sealed record ReplicaPorts(Plan Plan, Func<GroupPlan, IJournal> JournalOf, Func<GroupPlan, ISnapshotStore> SnapshotsOf)
{
    /// <summary>Called when a replica has stopped for good, with the cause. The host decides whether the process ends.</summary>
    public Action<GroupId, Exception>? OnReplicaStopped { get; init; }

    /// <summary>The history of the disk that the journals are on, after the journals are open; null if the host keeps none.</summary>
    public Func<IDiskHistory?>? Disk { get; init; }

    /// <summary>Measures the disk that the journals are on; null if the host cannot.</summary>
    public Func<Routing.Space?>? MeasureDisk { get; init; }

    /// <summary>The level that the silo has agreed to, stored with its journals; null if the host keeps none.</summary>
    public Func<ISiloLevel?>? Level { get; init; }

    /// <summary>The place for the tables of a group's replica; null if its state must stay in memory.</summary>
    public Func<GroupPlan, ITableFolder?>? Tables { get; init; }

    /// <summary>The builds that the host keeps for a group whose plan names a build.</summary>
    public Func<GroupPlan, IBuilds?>? Builds { get; init; }

    /// <summary>The groups that the silo remembers, after the journals are open; null if it remembers them only in memory.</summary>
    public Func<FormedGroups?>? Formed { get; init; }

    /// <summary>The groups that have left the manifest, after the journals are open; null if the host keeps none.</summary>
    public Func<IRemovedGroups?>? Removed { get; init; }

    /// <summary>The moves of services, after the journals are open; null if the host keeps none.</summary>
    public Func<IServiceMoves?>? Moves { get; init; }

    /// <summary>Whether this process runs all nodes. A node that does not answer is starting then, and has this build.</summary>
    public bool HasAllNodes { get; init; }

    /// <summary>Called when a replica that has started belongs to a formed group. Must be quick.</summary>
    public Action<GroupPlan>? OnReplicaFormed { get; init; }
}

/// <summary>Times and limits of the replicas of a silo. They are the same on all silos of a cluster.</summary>
public sealed class ReplicaOptions
{
    internal const int TickMsMax = 1000;

    /// <summary>How long an atomic call may wait for another group before it is overdue. A failover there must fit in.</summary>
    internal int OverdueMs => Math.Max(3_000, 3 * ElectionTicksMax * TickMs);

    /// <summary>The cluster's name. A silo refuses a disk of another cluster.</summary>
    public string Cluster { get; set; } = "csmr";

    /// <summary>Whether the silo starts with an older copy of its disk, although others remember a later state. Answered writes may be lost then.</summary>
    public bool AcceptsOlderData { get; set; }

    /// <summary>Milliseconds between two ticks of a replica's clock.</summary>
    public int TickMs { get; set; } = 25;

    /// <summary>Ticks between two heartbeats of a leader.</summary>
    public int HeartbeatTicks { get; set; } = 2;

    /// <summary>The least number of ticks without a leader after which a replica may stand for election.</summary>
    public int ElectionTicksMin { get; set; } = 20;

    /// <summary>The greatest number of ticks for the same.</summary>
    public int ElectionTicksMax { get; set; } = 40;

    /// <summary>Ticks without progress after which entries are sent to a peer again.</summary>
    public int ResendTicks { get; set; } = 6;

    /// <summary>
    /// The number of groups up to which a silo works with these times. With more groups everything takes longer in proportion, up to <see cref="SlownessMax"/> times as long. Otherwise
    /// ticks and heartbeats of all groups would take the processors that elections need.
    /// </summary>
    public int QuickGroupsMax { get; set; } = 100;

    /// <summary>How many times as long a tick takes at most.</summary>
    public int SlownessMax { get; set; } = 4;

    /// <summary>The most bytes of batches that one replica has taken and not answered. A replica with more answers that it is overloaded.</summary>
    public long OpenBytesMax { get; set; } = 64 << 20;

    /// <summary>
    /// The most memory of long answers that a group keeps for repetitions, in bytes. Beyond that its leader refuses commands whose answers would be kept for long, except atomic calls.
    /// Short answers are limited by their number (<see cref="Csmr.Replication.Machine.SessionLimits"/>).
    /// </summary>
    public long KeptBytesMax { get; set; } = 256 << 20;

    /// <summary>
    /// Milliseconds that a leader without room for long answers waits to learn which commands are repetitions. If it does not learn it in time, it takes all of them: the machine may be
    /// busy, or all of them may wait for other groups.
    /// </summary>
    internal int RepetitionPatienceMs { get; set; } = 400;

    /// <summary>
    /// The least bytes of journal that a replica holds before it takes a snapshot.
    /// </summary>
    public long SnapshotJournalBytes { get; set; } = 64 << 20;

    /// <summary>The same, in percent of all snapshots of its silo. The larger size counts.</summary>
    public int SnapshotJournalPercent { get; set; } = 100;

    /// <summary>The budget for what the services of this server hold, in percent of .NET's limit; 0 for none.</summary>
    public int MemoryFullPercent { get; set; } = 35;

    /// <summary>When a replica of <c>kv</c>, entities, <c>log</c> or workflows moves its state to disk.</summary>
    public StateOnDisk StateOnDisk { get; set; }

    /// <summary>
    /// The most bytes of executed entries that a replica keeps in memory. A replica that is behind by less needs no snapshot.
    /// </summary>
    public long RetainedLogBytes { get; set; } = 8 << 20;

    /// <summary>
    /// The same for all replicas of a silo together, in equal shares. Beyond a 32nd of its memory, they read entries from the journal.
    /// </summary>
    public long RetainedLogsBytes { get; set; } = 256 << 20;

    /// <summary>
    /// The time after which a single call of a user's state machine counts as hanging. The first two tries of a client last 9 s
    /// together. The default is less, so the caller of a read still gets the reason.
    /// </summary>
    public TimeSpan HangLimit { get; set; } = TimeSpan.FromSeconds(8.5);

    /// <summary>Seconds between two heartbeats of an idle group.</summary>
    internal int BeatSeconds { get; set; } = 1;

    /// <summary>Sets the times between two ticks and between two beats by the number of groups.</summary>
    /// <param name="groups">The groups of the silo.</param>
    internal void SlowDown(int groups)
    {
        BeatSeconds = Math.Max(BeatSeconds, groups / Math.Max(1, QuickGroupsMax));
        TickMs = Math.Max(TickMs, Math.Min(TickMsMax, TickMs * Math.Clamp(groups / Math.Max(1, QuickGroupsMax), 1, Math.Max(1, SlownessMax))));
    }
}

/// <summary>Refuses options that cannot work.</summary>
internal sealed class ReplicaOptionsValidator : IValidateOptions<ReplicaOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, ReplicaOptions options)
    {
        var checks = new OptionChecks();
        checks.Require(options.Cluster.Length > 0, "Cluster must not be empty");
        checks.Require(options.TickMs is >= 5 and <= ReplicaOptions.TickMsMax, "TickMs must be between 5 and 1000");
        checks.Require(options.HeartbeatTicks >= 1, "HeartbeatTicks must be at least 1");
        checks.Require(options.ElectionTicksMin >= 4 * options.HeartbeatTicks, "ElectionTicksMin must be at least 4 times HeartbeatTicks");
        checks.Require(options.ElectionTicksMax > options.ElectionTicksMin, "ElectionTicksMax must be larger than ElectionTicksMin");
        checks.Require(options.ResendTicks >= 1, "ResendTicks must be at least 1");
        checks.Require(options.QuickGroupsMax >= 1, "QuickGroupsMax must be at least 1");
        checks.Require(options.SlownessMax >= 1, "SlownessMax must be at least 1");
        checks.Require(options.OpenBytesMax >= 1 << 20, "OpenBytesMax must be at least 1 MiB");
        checks.Require(options.SnapshotJournalBytes >= 64 << 10, "SnapshotJournalBytes must be at least 64 KiB");
        checks.Require(options.SnapshotJournalPercent is >= 1 and <= 1000, "SnapshotJournalPercent must be between 1 and 1000");
        checks.Require(options.RetainedLogBytes >= 0, "RetainedLogBytes must not be negative");
        checks.Require(options.RetainedLogsBytes >= 0, "RetainedLogsBytes must not be negative");
        checks.Require(options.HangLimit >= TimeSpan.FromMilliseconds(100), "HangLimit must be at least 100 ms");
        return checks.Result;
    }
}

/// <summary>Collects the faults of options.</summary>
internal sealed class OptionChecks
{
    private readonly List<string> _failures = [];

    /// <summary>The result.</summary>
    public ValidateOptionsResult Result => _failures.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(_failures);

    /// <summary>Requires a condition.</summary>
    /// <param name="holds">Whether it holds.</param>
    /// <param name="failure">The message if it does not hold.</param>
    public void Require(bool holds, string failure)
    {
        if (!holds)
        {
            _failures.Add(failure);
        }
    }
}
