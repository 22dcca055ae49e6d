using System.Text.Json;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.Replication.Multicast;

namespace Csmr.Gateway.Console;

/// <summary>Writes the answers of the console's routes.</summary>
internal static class ConsoleJson
{
    private const int WaitersMax = 100;
    private const int FragileNamedMax = 4;

    public static void WriteOverview(Utf8JsonWriter json, Plan plan, ClusterDiagnosis now, string silo, TimeSpan age, int skip, int limit)
    {
        json.WriteStartObject();
        json.WriteString("composition"u8, plan.Name);
        json.WriteNumber("version"u8, plan.Version);
        json.WriteString("gateway"u8, silo);
        json.WriteNumber("ageMs"u8, (long)age.TotalMilliseconds);
        json.WriteStartObject("state"u8);
        json.WriteString("code"u8, now.Code);
        json.WriteString("group"u8, now.Group);
        WriteNames(json, "nodes", now.Nodes);
        json.WriteString("detail"u8, now.Detail);
        json.WriteNumber("lag"u8, now.Lag);
        json.WriteNumber("count"u8, now.Count);
        json.WriteNumber("atRisk"u8, now.AtRisk);
        json.WriteNumber("fragileCount"u8, now.Fragile.Count());
        WriteNames(json, "fragile", now.Fragile.Take(FragileNamedMax));
        json.WriteEndObject();
        json.WriteStartArray("nodes"u8);
        foreach (var (node, leads, replicas) in CountByNode(now).OrderBy(static node => node.Node, StringComparer.Ordinal))
        {
            json.WriteStartObject();
            json.WriteString("node"u8, node);
            json.WriteNumber("leads"u8, leads);
            json.WriteNumber("replicas"u8, replicas);
            json.WriteBoolean("answers"u8, !now.Groups.All(group => group.Replicas.All(replica => replica.Entry.Node != node || replica.State == ReplicaState.Down)));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteNumber("groupCount"u8, now.Groups.Count);
        json.WriteStartArray("groups"u8);
        foreach (var group in now.Groups.Skip(skip).Take(limit))
        {
            Write(json, plan, group);
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    public static void WriteComposition(Utf8JsonWriter json, Plan plan)
    {
        json.WriteStartObject();
        json.WriteString("composition"u8, plan.Name);
        WriteNames(json, "exposed", plan.Exposed);
        json.WriteNumber("checkpointGroupsMax"u8, MulticastCall.DestinationsMax);
        json.WriteStartArray("compositions"u8);
        foreach (var (name, kind, parts) in plan.Compositions)
        {
            json.WriteStartObject();
            json.WriteString("name"u8, name);
            json.WriteString("kind"u8, kind);
            json.WriteStartArray("parts"u8);
            foreach (var (service, share) in parts)
            {
                json.WriteStartObject();
                json.WriteString("service"u8, service);
                json.WriteString("share"u8, share);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("services"u8);
        foreach (var service in plan.Groups.GroupBy(static group => group.Service, StringComparer.Ordinal))
        {
            json.WriteStartObject();
            json.WriteString("name"u8, service.Key);
            json.WriteString("machine"u8, service.First().Machine.Definition.Name);
            json.WriteBoolean("isInMemory"u8, service.First().Durability == Durability.Memory);
            WriteNames(json, "groups", service.Select(static group => group.Id.Name));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    public static void WriteCalls(Utf8JsonWriter json, CallFigures calls)
    {
        json.WriteStartObject();
        json.WriteNumber("stepMs"u8, calls.StepMs);
        json.WriteNumber("endsAtMs"u8, calls.EndsAtMs);
        Write("perSecond", static step => Math.Round(step.PerSecond, 2));
        Write("failed", static step => step.Failed);
        Write("medianMs", static step => step.MedianMs);
        Write("p99Ms", static step => step.P99Ms);
        WriteNames(json, "silent", calls.Silent);
        json.WriteEndObject();

        void Write(string name, Func<CallStep, double?> get)
        {
            json.WriteStartArray(name);
            foreach (var step in calls.Steps)
            {
                if (get(step) is { } value)
                {
                    json.WriteNumberValue(Math.Round(value, 3));
                }
                else
                {
                    json.WriteNullValue();
                }
            }

            json.WriteEndArray();
        }
    }

    public static void WriteEvents(Utf8JsonWriter json, IReadOnlyList<ClusterEvent> events, IEnumerable<JobStatus> jobs, bool showsNames)
    {
        json.WriteStartObject();
        json.WriteStartArray("events"u8);
        foreach (var happened in events)
        {
            json.WriteStartObject();
            json.WriteNumber("atMs"u8, happened.AtMs);
            json.WriteString("kind"u8, happened.Kind switch
            {
                ClusterEventKind.Leader => "leader",
                ClusterEventKind.NoLeader => "no-leader",
                ClusterEventKind.SiloUp => "silo-up",
                _ => "silo-down",
            });
            json.WriteString("node"u8, happened.Node);
            json.WriteString("group"u8, happened.Group);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("jobs"u8);
        foreach (var job in jobs)
        {
            json.WriteStartObject();
            json.WriteNumber("atMs"u8, job.EndedAtMs ?? 0);
            json.WriteString("kind"u8, job.Kind);
            json.WriteString("state"u8, CheckpointJson.Text(job.State));
            json.WriteString("checkpoint"u8, showsNames ? job.Checkpoint : null);
            json.WriteString("keys"u8, showsNames ? job.Keys : null);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    public static void WriteMoves(Utf8JsonWriter json, IReadOnlyList<MoveSet> sets, IReadOnlyList<MovedEntry> moved)
    {
        json.WriteStartObject();
        json.WriteStartArray("sets"u8);
        foreach (var set in sets)
        {
            json.WriteStartObject();
            WriteNames(json, "groups", set.Groups.Select(static group => group.Name));
            WriteNames(json, "homes", set.Homes.Select(static group => group.Name));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("moved"u8);
        foreach (var keys in moved)
        {
            json.WriteStartObject();
            json.WriteString("home"u8, keys.Home);
            json.WriteString("from"u8, keys.From);
            json.WriteString("to"u8, keys.To);
            json.WriteString("group"u8, keys.Group);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    public static void WriteWaiters(Utf8JsonWriter json, IReadOnlyList<WaitingClient> waiters)
    {
        json.WriteStartObject();
        json.WriteNumber("count"u8, waiters.Count);
        json.WriteStartArray("waiters"u8);
        foreach (var (owner, waitedMs) in waiters.Take(WaitersMax))
        {
            json.WriteStartObject();
            json.WriteString("owner"u8, owner);
            json.WriteNumber("waitedMs"u8, waitedMs);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    public static void WriteCaller(Utf8JsonWriter json, Plan plan, Principal? principal, bool hasAccessControl)
    {
        json.WriteStartObject();
        json.WriteString("name"u8, principal?.Name);
        json.WriteBoolean("accessControl"u8, hasAccessControl);
        WriteNames(json, "areas", AdministrationArea.All.Where(area => principal?.MayAdminister(area) != false));
        OperationPlan[] allowed = [.. plan.Operations.Where(operation => operation.RemovedReason is null && principal?.MayCall(operation.Name) != false)];
        WriteNames(json, "operations", allowed.Select(static operation => operation.Name));
        WriteNames(json, "direct", allowed.Where(IsDirect).Select(static operation => operation.Name));
        json.WriteBoolean("transactions"u8, plan.AllowsTransactions);
        json.WriteEndObject();
    }

    /// <summary>
    /// Whether the console may call an operation in place of its first step: the step gets the caller's arguments under their own names. An operation with further steps must have the
    /// step's name, as a put with an audit entry has.
    /// </summary>
    private static bool IsDirect(OperationPlan operation) =>
        operation.Steps is [{ When: null } step, ..] && (operation.Steps.Count == 1 || operation.Name == step.Operation.OfferedName)
        && operation.Parameters.Select(static parameter => parameter.Name).SequenceEqual(step.Operation.Parameters.Select(static parameter => parameter.Name), StringComparer.Ordinal)
        && step.Arguments.Index().All(static argument => argument.Item is ArgumentExpression given && given.Index == argument.Index);

    private static void Write(Utf8JsonWriter json, Plan plan, DiagnosedGroup group)
    {
        json.WriteStartObject();
        json.WriteString("group"u8, group.Status.Id.Name);
        json.WriteString("service"u8, plan.Group(group.Status.Id)?.Service);
        json.WriteString("machine"u8, plan.Group(group.Status.Id)?.Machine.Definition.Name);
        json.WriteString("leader"u8, group.Status.Leader);
        json.WriteString("problem"u8, group.Problem switch
        {
            GroupProblem.NoLeader => "no-leader",
            GroupProblem.AtRisk => "at-risk",
            GroupProblem.Reduced => "reduced",
            GroupProblem.Behind => "behind",
            _ => null,
        });
        json.WriteNumber("lastSlot"u8, group.Replicas.Max(static replica => replica.Entry.Status?.ChosenUpTo ?? 0));
        json.WriteStartArray("replicas"u8);
        foreach (var (entry, state, lag, votes) in group.Replicas)
        {
            json.WriteStartObject();
            json.WriteString("replica"u8, entry.Id.ToString());
            json.WriteString("node"u8, entry.Node);
            json.WriteString("state"u8, state switch
            {
                ReplicaState.Well => entry.Node == group.Status.Leader ? "leader" : entry.IsWitness ? "witness" : "follower",
                ReplicaState.Behind => "behind",
                ReplicaState.Starting => "starting",
                ReplicaState.Stopped => "stopped",
                _ => "down",
            });
            json.WriteNumber("lag"u8, lag);
            json.WriteBoolean("votes"u8, votes);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static IEnumerable<(string Node, int Leads, int Replicas)> CountByNode(ClusterDiagnosis now) => now.Groups
        .SelectMany(static group => group.Replicas.Select(replica => (replica.Entry.Node, Leads: replica.Entry.Node == group.Status.Leader)))
        .GroupBy(static replica => replica.Node, StringComparer.Ordinal)
        .Select(static node => (node.Key, node.Count(static replica => replica.Leads), node.Count()));

    private static void WriteNames(Utf8JsonWriter json, string property, IEnumerable<string> names)
    {
        json.WriteStartArray(property);
        foreach (var name in names)
        {
            json.WriteStringValue(name);
        }

        json.WriteEndArray();
    }
}
