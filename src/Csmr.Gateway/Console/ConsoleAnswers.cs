using Csmr.Administration.Status;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.OpenApi;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.Replication.Multicast;

namespace Csmr.Gateway.Console;

/// <summary>Makes the answers of the console's routes.</summary>
internal static class ConsoleAnswers
{
    private const int WaitersMax = 100;
    private const int WorkersMax = 100;
    private const int CallsMax = 50;
    private const int FragileNamedMax = 4;
    private const int QueuesNamedMax = 5;
    private const long LateMessageMs = 60_000;

    public static OverviewAnswer Overview(Plan plan, ClusterDiagnosis now, string silo, TimeSpan age, int skip, int limit) => new(
        plan.Name,
        plan.Version,
        silo,
        (long)age.TotalMilliseconds,
        new OverviewState(
            now.Code, now.Group, now.Nodes, now.Detail, now.Lag, now.Count, now.AtRisk,
            now.Fragile.Count(), now.Fragile.Take(FragileNamedMax)),
        CountByNode(now),
        now.Groups.Count,
        now.Groups.Skip(skip).Take(limit).Select(group => Describe(plan.Group(group.Status.Id)!, group)));

    public static CompositionAnswer Composition(Plan plan) => new(
        plan.Name,
        plan.Exposed,
        MulticastCall.DestinationsMax,
        plan.Compositions.Select(static shape =>
            new ComposedService(shape.Name, shape.Kind, shape.Parts.Select(static part => new ComposedPart(part.Service, part.Share)))),
        plan.Shards.GroupBy(static shard => shard.Service, StringComparer.Ordinal).Select(service => new ReplicatedService(
            service.Key,
            service.First().Definition.Name,
            plan.Group(service.First().Group)!.Durability == Durability.Memory,
            service.Select(static shard => shard.Group.Name),
            service.First().Definition.IsEntity ? true : null)
        {
            Shards = service.Any(static shard => shard.Id != shard.Group) ? service.Select(static shard => shard.Id.Name) : null,
        }));

    public static HistoryAnswer History(CallFigures calls)
    {
        return new HistoryAnswer(
            calls.StepMs,
            calls.EndsAtMs,
            Series(static step => Math.Round(step.PerSecond, 2)),
            Series(static step => step.Failed),
            Series(static step => step.MedianMs),
            Series(static step => step.P99Ms),
            calls.Silent);

        double?[] Series(Func<CallStep, double?> get) =>
            [.. calls.Steps.Select(step => get(step) is { } value ? Math.Round(value, 3) : (double?)null)];
    }

    public static EventsAnswer Events(IReadOnlyList<ClusterEvent> events, IEnumerable<JobStatus> jobs, bool showsNames) => new(
        events.Select(static happened => new PastEvent(happened.AtMs, Text(happened.Kind), happened.Node, happened.Group)),
        jobs.Select(job => new PastJob(
            job.EndedAtMs ?? 0, job.Kind, CheckpointAnswers.Text(job.State),
            showsNames ? job.Checkpoint : null, showsNames ? job.Keys : null)));

    /// <summary>The shards of a group move together, so a range has the name of their group, and is listed once.</summary>
    public static MovesAnswer Moves(Plan plan, IReadOnlyList<MoveSet> sets, IReadOnlyList<MovedEntry> moved, bool showsBorders) => new(
        sets.Select(static set => new MovableGroups(set.Groups.Select(static id => id.Name), set.Homes.Select(static id => id.Name))),
        moved.Select(keys => keys with { Home = plan.Shard(new GroupId(keys.Home))?.Group.Name ?? keys.Home, Moves = 0 }).Distinct()
            .Select(keys => ClusterAnswers.Of(keys, showsBorders) with { Moves = null }));

    public static WaitersAnswer Waiters(IReadOnlyList<WaitingClient> waiters) =>
        new(waiters.Count, waiters.Take(WaitersMax).Select(static waiter => new Waiter(waiter.Owner, waiter.WaitedMs)));

    public static ServersAnswer Servers(IReadOnlyList<SiloReport> reports, bool showsNames) => new(
        reports.Select(static one =>
            new ServerLoad(one.Silo, one.Memory.UsedBytes, one.Memory.Bytes, one.Disk?.UsedBytes, one.Disk?.Bytes)),
        NotableCall.SlowMsMin,
        reports.SelectMany(static one => one.Calls, static (one, call) => new PastCall(
                call.AtMs, call.Operation, one.Silo, call.DurationMs, call.Failure))
            .OrderByDescending(static call => call.AtMs)
            .GroupBy(static call => call.Failure is null)
            .SelectMany(static calls => calls.Take(CallsMax)),
        CountDead(reports))
    {
        Jobs = FindTrouble(reports, showsNames),
        Messages = FindMessageTrouble(reports),
        Workflows = WorkflowReport.Join(reports.SelectMany(static one => one.Workflows)),
        Projections = ListProjections(reports, showsNames),
        FormerProjections = ListFormerProjections(reports),
    };

    public static LengthsAnswer Lengths(IReadOnlyList<QueueLength> lengths) =>
        new(lengths.Select(static length => new PastLength(length.AtMs, length.Jobs, length.Dead)));

    public static WorkersAnswer Workers(SeenWorkers seen) => new(
        seen.Workers.Count,
        seen.Workers.Take(WorkersMax).Select(static one => new ListedWorker(one.Name, one.Gateway, one.AskedAgeMs, one.SeenAgeMs)),
        seen.Silent);

    /// <summary>Finds the operations that a caller may call, and that show a service's data as its own operation does.</summary>
    public static OperationPlan[] FindReads(Plan plan, Principal? principal) =>
    [
        .. plan.Operations.Where(operation => operation is { RemovedReason: null, ChangesNothing: true }
            && ((operation is { Return: null, Steps.Count: 1 } && IsDirect(operation)) || operation.IsSpread)
            && principal?.MayCall(operation) != false),
    ];

    public static CallerAnswer Caller(Plan plan, string cluster, Principal? principal, RestOptions options)
    {
        var reads = FindReads(plan, principal);
        var allowed = plan.Operations.Where(operation => operation.RemovedReason is null && principal?.MayCall(operation) != false);
        return new CallerAnswer(
            principal?.Name,
            options.AccessFile is not null,
            AdministrationArea.All.Where(area => principal?.MayAdminister(area) != false),
            allowed.Select(static operation => operation.UniqueName),
            allowed.Where(IsDirect).Select(static operation => operation.UniqueName),
            reads.Select(static operation => operation.UniqueName),
            plan.AllowsTransactions,
            cluster,
            plan.Name,
            plan.Version,
            ApiPage.FindPath(options),
            ConsoleStores.List(plan, principal?.MayAdminister(AdministrationArea.Everything) != false ? null : reads))
        {
            Workflows = plan.Workflows is null ? null : true,
        };
    }

    /// <summary>
    /// Whether the console may call an operation in place of its first step: the step gets the caller's arguments under their own names.
    /// An operation with further steps must have the step's name, as a put with an audit entry has.
    /// </summary>
    private static bool IsDirect(OperationPlan operation) =>
        operation.Steps is [{ When: null } step, ..] && (operation.Steps.Count == 1 || operation.Name == step.Operation.OfferedName)
        && operation.Parameters.Select(static parameter => parameter.Name)
            .SequenceEqual(step.Operation.Parameters.Select(static parameter => parameter.Name), StringComparer.Ordinal)
        && step.Arguments.Index().All(static argument => argument.Item is ArgumentExpression given && given.Index == argument.Index);

    // After a change of the leader, two silos may report on a group.
    private static QueueReport[] FindNewest(IReadOnlyList<SiloReport> reports) =>
    [
        .. reports.SelectMany(static one => one.Queues).OrderByDescending(static group => group.Dead.AtMs)
            .DistinctBy(static group => group.Dead.Group, StringComparer.Ordinal),
    ];

    // If a group has no report of its leader, the newest measurement of a gateway counts.
    private static Dictionary<string, long> CountDead(IReadOnlyList<SiloReport> reports) => FindNewest(reports)
        .Select(static group => group.Dead)
        .Concat(reports.SelectMany(static one => one.Dead).OrderByDescending(static dead => dead.AtMs))
        .DistinctBy(static dead => dead.Group, StringComparer.Ordinal)
        .ToDictionary(static dead => dead.Group, static dead => dead.Count, StringComparer.Ordinal);

    private static string[]? ListFormerProjections(IReadOnlyList<SiloReport> reports)
    {
        var heard = reports.SelectMany(static one => one.Projections).Select(static one => one.Name);
        var former = reports.SelectMany(static one => one.ProjectionNames).Except(heard).Order(StringComparer.Ordinal);
        return former.ToArray() is [_, ..] names ? names : null;
    }

    // The message of a database may quote a row.
    private static ListedProjection[]? ListProjections(IReadOnlyList<SiloReport> reports, bool showsNames)
    {
        var all = ProjectionStatus.Join(reports.SelectMany(static one => one.Projections))
            .Select(one => new ListedProjection(one.Name, one.LagMs, one.FailedRows, Tell(one.Problem), one.IsSilent));
        return all.ToArray() is { Length: > 0 } listed ? listed : null;

        string? Tell(string? problem) => showsNames || problem is null ? problem : "It cannot go on.";
    }

    private static MessageTrouble? FindMessageTrouble(IReadOnlyList<SiloReport> reports)
    {
        var groups = reports.SelectMany(static one => one.Outboxes).GroupBy(static one => one.Group, StringComparer.Ordinal)
            .Select(static same => same.MaxBy(static one => one.AtMs)!).ToArray();
        var dead = groups.Sum(static one => one.Dead);
        var late = groups.Where(static one => one.WaitMs > LateMessageMs).Select(static one => one.Group).ToArray();
        return dead > 0 || late.Length > 0 ? new MessageTrouble(dead, late.Order(StringComparer.Ordinal)) : null;
    }

    private static JobTrouble FindTrouble(IReadOnlyList<SiloReport> reports, bool showsNames)
    {
        var groups = FindNewest(reports);
        var worst = groups.SelectMany(static group => group.Worst)
            .OrderByDescending(static queue => queue.Dead + queue.Untaken).ThenBy(static queue => queue.Group, StringComparer.Ordinal)
            .Take(QueuesNamedMax)
            .Select(queue => new QueueTrouble(queue.Group, showsNames ? queue.Queue : null, queue.Dead, queue.Untaken, queue.IsPaused));
        return new JobTrouble(
            CountDead(reports).Values.Sum(), groups.Sum(static one => one.Untaken), groups.Sum(static one => one.QueueCount), worst);
    }

    private static OverviewGroup Describe(GroupPlan planned, DiagnosedGroup group) => new(
        planned.Id.Name,
        planned.Family,
        planned.MachineNames,
        group.Status.Leader,
        group.Problem switch
        {
            GroupProblem.NoLeader => "no-leader",
            GroupProblem.AtRisk => "at-risk",
            GroupProblem.Reduced => "reduced",
            GroupProblem.Behind => "behind",
            _ => null,
        },
        group.Replicas.Max(static replica => replica.Entry.Status?.ChosenUpTo ?? 0),
        group.Replicas.Max(static replica => replica.Entry.Status?.StateBytes ?? 0),
        group.Replicas.Select(replica => new OverviewReplica(
            replica.Entry.Id.ToString(), replica.Entry.Node, Text(replica, group.Status.Leader), replica.Lag, replica.Votes)
        {
            Lanes = planned.Lanes > 1 ? FindLanes(group.Status.FindLaneLeaders(planned.Lanes), replica.Entry.Node) : null,
        }))
    {
        Lost = group.Status.IsLost ? true : null,
        OnDisk = group.Status.Replicas.Where(static one => one.Status?.TableBytes is not null).Select(static one => one.Node).ToArray()
            is { Length: > 0 } nodes ? nodes : null,
    };

    private static int[]? FindLanes(string[] leaders, string node) =>
        leaders.Contains(node) ? [.. Enumerable.Range(1, leaders.Length).Where(lane => leaders[lane - 1] == node)] : null;

    private static string Text(DiagnosedReplica replica, string? leader) => replica.State switch
    {
        ReplicaState.Well => replica.Entry.Node == leader ? "leader" : replica.Entry.IsWitness ? "witness" : "follower",
        ReplicaState.Behind => "behind",
        ReplicaState.Starting => "starting",
        ReplicaState.Stopped => "stopped",
        ReplicaState.Emptied => "emptied",
        ReplicaState.Hanging => "hanging",
        _ => "down",
    };

    private static string Text(ClusterEventKind kind) => kind switch
    {
        ClusterEventKind.Leader => "leader",
        ClusterEventKind.NoLeader => "no-leader",
        ClusterEventKind.SiloUp => "silo-up",
        _ => "silo-down",
    };

    private static IEnumerable<OverviewNode> CountByNode(ClusterDiagnosis now) => now.Groups
        .SelectMany(static group => group.Replicas.Select(replica => (replica.Entry.Node, group.Status.Leader, replica.State)))
        .GroupBy(static replica => replica.Node, StringComparer.Ordinal)
        .OrderBy(static node => node.Key, StringComparer.Ordinal)
        .Select(static node => new OverviewNode(
            node.Key,
            node.Count(static replica => replica.Node == replica.Leader),
            node.Count(),
            node.Any(static replica => replica.State != ReplicaState.Down)));
}
