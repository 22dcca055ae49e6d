using Csmr.Administration.Status;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Replication.Verifying;

namespace Csmr.Gateway.Status;

/// <summary>Makes the answers of the routes for the cluster and its groups.</summary>
internal static class ClusterAnswers
{
    private const string HiddenKey = "…";

    public static ClusterAnswer Of(Plan plan, ClusterStatus status) => new(
        plan.Name,
        plan.Version,
        status.Silo,
        status.IsReady,
        plan.Nodes,
        [.. status.Silos.Select(static silo => new SiloAnswer(silo.Name, silo.Address, silo.Status))],
        [.. plan.Groups.Select(group => Summarize<GroupSummary>(group, status.Groups.FirstOrDefault(now => now.Id == group.Id)))]);

    public static GroupAnswer Of(Plan plan, GroupStatus group, bool showsKeys, bool showsBorders)
    {
        // The unfinished calls are those of the leader, or else of the replica that has executed the most slots.
        var pending = group.Replicas
            .Select(static replica => replica.Status)
            .Where(static status => status?.Pending is not null)
            .MaxBy(static status => (status!.IsServing, status.AppliedUpTo))?.Pending;
        return Summarize<GroupAnswer>(plan.Group(group.Id)!, group) with
        {
            Trouble = group.Trouble,
            Lost = group.IsLost ? true : null,
            Stuck = FindStuck(group),
            Full = FindShortage(group),
            Configuration = group.Configuration,
            GroupTimeMs = group.TimeMs > 0 ? group.TimeMs : null,
            Pending = pending is null ? null : Of(pending),
            Moved = pending is { Moved.Count: > 0 } ? [.. pending.Moved.Select(keys => Of(keys, showsBorders))] : null,
            Replicas = [.. group.Replicas.Select(replica => Of(replica) with
            {
                Hang = replica.Status?.Hang?.Describe(showsKeys),
                Verdict = group.Suspicion.GetTrust(replica.Id) switch { Trust.Wrong => "wrong", Trust.Doubted => "doubted", _ => null },
                TableBytes = replica.Status?.TableBytes,
            })],
        };
    }

    public static MovedKeys Of(MovedEntry keys, bool showsBorders) => showsBorders
        ? new(keys.Home, keys.From, keys.To, keys.Group, keys.Moves)
        : new(keys.Home, keys.From.Length == 0 ? "" : HiddenKey, keys.To is null ? null : HiddenKey, keys.Group, keys.Moves);

    public static PendingCall? FindStuck(GroupStatus group) => group.FindLeader()?.Stuck is { } call ? Of(call) : null;

    public static string? FindShortage(GroupStatus group) => group.FindLeader()?.WhyFull;

    private static T Summarize<T>(GroupPlan group, GroupStatus? status)
        where T : GroupSummary, new() => new()
        {
            Group = group.Id.Name,
            Service = group.Family,
            Machine = group.MachineNames,
            F = status?.F ?? group.F,
            Durability = group.Durability == Durability.Fsync ? "fsync" : "memory",
            Promise = group.Durability == Durability.Fsync
                ? "A write is acknowledged when it is flushed to disk at a quorum."
                : "In memory only, for experiments: the data are lost when the replicas restart.",
            Leader = status?.Leader,
            Serving = status is not null && status.IsServed(),
            LaneLeaders = group.Lanes > 1 ? status?.FindLaneLeaders(group.Lanes) : null,
            Shards = group.IsShared ? [.. group.Shards.Select(Of)] : null,
        };

    private static ShardAnswer Of(ShardPlan shard) => new(shard.Id.Name, shard.Service, shard.Definition.Name);

    private static PendingAnswer Of(PendingStatus pending) => new(
        pending.Count,
        pending.OldestAgeMs,
        [.. pending.Calls.Select(Of)]);

    private static PendingCall Of(PendingEntry call) => new(call.RequestId, call.State, call.Groups)
    {
        Operation = call.Operation,
        AgeMs = call.Operation is null ? null : call.AgeMs,
        WaitsFor = call.WaitsFor,
        Lacks = call.Lacks,
    };

    private static ReplicaAnswer Of(ReplicaEntry replica) => new(
        replica.Id.ToString(),
        replica.Node,
        replica.IsWitness,
        replica.IsReachable,
        replica.Status?.Role,
        replica.Status?.Promised,
        replica.Status?.LastSlot,
        replica.Status?.ChosenUpTo,
        replica.Status?.AppliedUpTo,
        replica.Status?.SnapshotSlot,
        replica.Status?.JournalBytes,
        replica.Status?.Digest,
        replica.Status?.Stopped);
}
