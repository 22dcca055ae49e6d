using Csmr.Gateway.Status;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Console;

/// <summary>The state of a replica, as people need to know it.</summary>
internal enum ReplicaState
{
    /// <summary>It takes part.</summary>
    Well = 0,

    /// <summary>It has much less of the log than its leader, or lacks the build that executes it.</summary>
    Behind = 1,

    /// <summary>It starts, or joins its group.</summary>
    Starting = 2,

    /// <summary>It does not answer.</summary>
    Down = 3,

    /// <summary>It has stopped for good: its server has to be restarted.</summary>
    Stopped = 4,

    /// <summary>It hangs in a call. It votes, but executes nothing.</summary>
    Hanging = 5,

    /// <summary>Its server runs, but has lost its data. A restart does not help: it has to be replaced.</summary>
    Emptied = 6,
}

/// <summary>What is wrong with a group.</summary>
internal enum GroupProblem
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>A replica lags behind.</summary>
    Behind = 1,

    /// <summary>A replica is missing, and the group can lose another one.</summary>
    Reduced = 2,

    /// <summary>If one more replica fails, the group stops.</summary>
    AtRisk = 3,

    /// <summary>No leader answers.</summary>
    NoLeader = 4,
}

/// <summary>A replica with its state.</summary>
/// <param name="Entry">The replica.</param>
/// <param name="State">Its state.</param>
/// <param name="Lag">The entries that it lacks.</param>
/// <param name="Votes">Whether it counts for the majority. A learner does not.</param>
internal readonly record struct DiagnosedReplica(ReplicaEntry Entry, ReplicaState State, long Lag, bool Votes)
{
    /// <summary>Whether it gives its vote now.</summary>
    public bool IsVoting => Votes && (State is ReplicaState.Well or ReplicaState.Behind or ReplicaState.Hanging);
}

/// <summary>A group with its problem.</summary>
/// <param name="Status">The group.</param>
/// <param name="Problem">The problem.</param>
/// <param name="Replicas">Its replicas.</param>
internal sealed record DiagnosedGroup(GroupStatus Status, GroupProblem Problem, IReadOnlyList<DiagnosedReplica> Replicas)
{
    // A follower of a busy group is always some entries behind.
    private const long LagMin = 1_000;

    /// <summary>Whether the failure of one more node can stop it. This also holds for a whole group of one or two replicas.</summary>
    public bool IsFragile => Problem != GroupProblem.NoLeader && HasNoSpare(Replicas);

    /// <summary>Examines a group.</summary>
    /// <param name="status">Its status.</param>
    /// <returns>The diagnosis.</returns>
    public static DiagnosedGroup Of(GroupStatus status)
    {
        var chosen = status.Replicas.Max(static replica => replica.Status?.ChosenUpTo ?? 0);
        var members = status.Replicas.FirstOrDefault(static replica => replica.Status is { IsServing: true })?.Status!.Members ?? [];
        DiagnosedReplica[] replicas = [.. status.Replicas.Select(replica => Examine(replica, chosen, members))];
        var lags = Array.Exists(replicas, static replica => replica.State is ReplicaState.Behind or ReplicaState.Hanging);
        var problem = !status.IsServed() ? GroupProblem.NoLeader
            : Array.TrueForAll(replicas, static replica => replica.IsVoting || !replica.Votes)
                ? (lags ? GroupProblem.Behind : GroupProblem.None)
            : HasNoSpare(replicas) ? GroupProblem.AtRisk
            : GroupProblem.Reduced;
        return new DiagnosedGroup(status, problem, replicas);
    }

    private static bool HasNoSpare(IReadOnlyList<DiagnosedReplica> replicas) =>
        replicas.Count(static replica => replica.IsVoting) <= (replicas.Count(static replica => replica.Votes) / 2) + 1;

    private static DiagnosedReplica Examine(ReplicaEntry replica, long chosen, IReadOnlyList<MemberEntry> members)
    {
        // The leader also knows the learners that do not answer.
        var votes = replica.Status?.Role != "learner" && !members.Any(member => member.IsLearner && member.Id == replica.Id.Ordinal);
        if (!replica.IsReachable || replica.Status is not { } status)
        {
            return new DiagnosedReplica(replica, ReplicaState.Down, 0, votes);
        }

        // A witness executes nothing.
        var lag = chosen - (replica.IsWitness ? status.ChosenUpTo : status.AppliedUpTo);
        return new DiagnosedReplica(
            replica,
            status.Stopped is not null || status.Role is "stopped" ? ReplicaState.Stopped
                : status.Role is "outcast" ? ReplicaState.Emptied
                : status.Hang is not null ? ReplicaState.Hanging
                : status.Role is "starting" or "forming" or "learner" ? ReplicaState.Starting
                : lag > LagMin || status.Code?.Missing is not null ? ReplicaState.Behind
                : ReplicaState.Well,
            Math.Max(0, lag),
            votes);
    }
}

/// <summary>The state of the cluster in one word, with what it is about. The page makes a sentence of it.</summary>
/// <param name="Code"><c>group-hangs</c>, <c>lost</c>, <c>no-leader</c>, <c>call-stuck</c>, <c>full</c>, <c>stopped</c>,
/// <c>replica-hangs</c>, <c>emptied</c>, <c>lacks-build</c>, <c>node-down</c>, <c>replica-down</c>, <c>behind</c>, <c>starting</c>,
/// <c>migration-fails</c>, <c>migrating</c> or <c>well</c>.</param>
internal sealed record ClusterDiagnosis(string Code)
{
    /// <summary>The groups, the worst first.</summary>
    public required IReadOnlyList<DiagnosedGroup> Groups { get; init; }

    /// <summary>The group that it is about.</summary>
    public string? Group { get; init; }

    /// <summary>The nodes that it is about.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>Why, and what to do, as the server says it.</summary>
    public string? Detail { get; init; }

    /// <summary>The entries that are missing.</summary>
    public long Lag { get; init; }

    /// <summary>The number of groups with the same problem.</summary>
    public int Count { get; init; }

    /// <summary>The groups that the failure of one more node can stop.</summary>
    public IEnumerable<string> Fragile => Groups.Where(static group => group.IsFragile).Select(static group => group.Status.Id.Name);

    /// <summary>The groups that miss a replica, and stop if one more fails.</summary>
    public int AtRisk => Groups.Count(static group => group.Problem == GroupProblem.AtRisk);

    /// <summary>The hanging call that it is about.</summary>
    private LongCall? Hang { get; init; }

    private MigrationStatus? Migration { get; init; }

    /// <summary>The same for a caller that may see keys.</summary>
    public ClusterDiagnosis WithKey() =>
        this with { Detail = Hang?.Describe(showsKey: true) ?? Migration?.Describe(showsKey: true) ?? Detail };

    /// <summary>Examines a cluster.</summary>
    /// <param name="status">Its status.</param>
    /// <returns>The diagnosis: the worst problem.</returns>
    public static ClusterDiagnosis Of(ClusterStatus status)
    {
        DiagnosedGroup[] groups = [.. status.Groups.Select(DiagnosedGroup.Of).OrderByDescending(static group => group.Problem).ThenBy(static group => group.Status.Id.Name, StringComparer.Ordinal)];
        var replicas = groups.SelectMany(static group => group.Replicas.Select(replica => (Group: group.Status.Id.Name, Replica: replica))).ToArray();
        var silent = replicas.GroupBy(static one => one.Replica.Entry.Node, StringComparer.Ordinal)
            .Where(static node => node.All(static one => one.Replica.State == ReplicaState.Down))
            .Select(static node => node.Key).Order(StringComparer.Ordinal).ToArray();
        if ((FindFailingCalls(groups, silent) ?? FindFull(groups)) is { } failing)
        {
            return failing;
        }

        if (Find(ReplicaState.Stopped) is { } stopped)
        {
            return Create("stopped", stopped) with { Detail = stopped.Replica.Entry.Status?.Stopped };
        }

        if (Find(ReplicaState.Emptied) is { } emptied)
        {
            return Create("emptied", emptied);
        }

        if (Array.Find(groups, static group => group.Replicas.Any(Hangs)) is { } hanging)
        {
            return NameHang("replica-hangs", hanging, groups);
        }

        if (Array.Find(groups, static group => group.Replicas.Any(LacksBuild)) is { } lacking)
        {
            return NameBuild(lacking, groups);
        }

        return silent.Length > 0 ? new ClusterDiagnosis("node-down") { Groups = groups, Nodes = silent, Count = silent.Length }
            : Find(ReplicaState.Down) is { } down ? Create("replica-down", down)
            : Find(ReplicaState.Behind) is { } behind ? Create("behind", behind) with { Lag = behind.Replica.Lag }
            : Find(ReplicaState.Starting) is { } starting ? Create("starting", starting) with { Lag = starting.Replica.Lag }
            : FindMigration(groups) ?? new ClusterDiagnosis("well") { Groups = groups };

        (string Group, DiagnosedReplica Replica)? Find(ReplicaState state) =>
            replicas.Where(one => one.Replica.State == state).OrderByDescending(static one => one.Replica.Lag).Select(static one => ((string, DiagnosedReplica)?)one).FirstOrDefault();

        ClusterDiagnosis Create(string code, (string Group, DiagnosedReplica Replica) about) => new(code)
        {
            Groups = groups,
            Group = about.Group,
            Nodes = [about.Replica.Entry.Node],
            Count = replicas.Count(one => one.Replica.State == about.Replica.State),
        };
    }

    /// <summary>Finds a problem that makes calls fail; null if there is none.</summary>
    private static ClusterDiagnosis? FindFailingCalls(DiagnosedGroup[] groups, string[] silent)
    {
        if (groups is [{ Problem: GroupProblem.NoLeader } first, ..] && first.Replicas.Any(Hangs))
        {
            return NameHang("group-hangs", first, groups);
        }

        var stuck = Array.FindAll(groups, static group => ClusterAnswers.FindStuck(group.Status) is not null);
        var wait = stuck is [{ Status: var waiting }, ..] ? $"{waiting.Id}: {ClusterAnswers.FindStuck(waiting)!.DescribeWait()}" : null;
        if (groups.Where(static group => group.Problem == GroupProblem.NoLeader).MaxBy(static group => group.Status.IsLost) is { } worst)
        {
            return new ClusterDiagnosis(worst.Status.IsLost ? "lost" : "no-leader")
            {
                Groups = groups,
                Group = worst.Status.Id.Name,
                Nodes = silent,
                Detail = wait is null ? worst.Status.Trouble : $"{worst.Status.Trouble} {wait}",
                Count = groups.Count(static group => group.Problem == GroupProblem.NoLeader),
            };
        }

        return wait is null ? null : new ClusterDiagnosis("call-stuck") { Groups = groups, Group = stuck[0].Status.Id.Name, Detail = wait };
    }

    private static ClusterDiagnosis? FindFull(DiagnosedGroup[] groups)
    {
        var full = Array.FindAll(groups, static group => ClusterAnswers.FindShortage(group.Status) is not null);
        if (full is not [{ Status: var first }, ..])
        {
            return null;
        }

        return new ClusterDiagnosis("full")
        {
            Groups = groups,
            Group = first.Id.Name,
            Detail = ClusterAnswers.FindShortage(first),
            Count = full.Length,
        };
    }

    private static ClusterDiagnosis? FindMigration(DiagnosedGroup[] groups)
    {
        var migrating = (
            from one in groups
            from replica in one.Status.Replicas
            where replica.Status is { IsServing: true, Code.Migration: not null }
            let migration = replica.Status!.Code!.Migration!
            orderby migration.Failed descending, migration.Left descending
            select (one.Status.Id.Name, migration)).ToArray();
        return migrating is not [var (name, worst), ..] ? null : new ClusterDiagnosis(worst.Failed > 0 ? "migration-fails" : "migrating")
        {
            Groups = groups,
            Group = name,
            Migration = worst,
            Detail = worst.Describe(showsKey: false),
            Count = migrating.Length,
        };
    }

    private static bool LacksBuild(DiagnosedReplica replica) => replica.Entry.Status?.Code?.Missing is not null;

    private static ClusterDiagnosis NameBuild(DiagnosedGroup group, DiagnosedGroup[] groups)
    {
        var lacking = group.Replicas.Where(LacksBuild).Select(static replica => replica.Entry).ToArray();
        return new ClusterDiagnosis("lacks-build")
        {
            Groups = groups,
            Group = group.Status.Id.Name,
            Nodes = [.. lacking.Select(static replica => replica.Node)],
            Detail = $"Start {lacking[0].Node} once with build {lacking[0].Status!.Code!.Missing}, "
                + "or finish the rollout and keep the disks of the other servers.",
            Count = lacking.Length,
        };
    }

    private static bool Hangs(DiagnosedReplica replica) => replica.State == ReplicaState.Hanging;

    private static ClusterDiagnosis NameHang(string code, DiagnosedGroup group, DiagnosedGroup[] groups)
    {
        var hangs = group.Replicas.Where(Hangs).Select(static replica => replica.Entry.Status!.Hang!).ToArray();
        return new ClusterDiagnosis(code)
        {
            Groups = groups,
            Group = group.Status.Id.Name,
            Nodes = [.. hangs.Select(static hang => hang.Node)],
            Hang = hangs[0],
            Detail = hangs[0].Describe(showsKey: false),
            Count = hangs.Length,
        };
    }
}
