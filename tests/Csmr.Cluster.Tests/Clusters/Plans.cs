using Csmr.Composition.Plans;
using Csmr.Services;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>Plans made by hand, so that these tests say what they need.</summary>
internal static class Plans
{
    public static readonly string[] Nodes = ["n1", "n2", "n3"];

    /// <summary>One kv group and one log group; kv's operations by their names, <c>record</c> (put, then append; independent), <c>record-atomic</c> and a removed one.</summary>
    public static Plan Store(int witnesses = 0, int lanes = 1)
    {
        var kv = GroupOf("kv", "kv", witnesses) with { Lanes = lanes };
        var log = GroupOf("events", "log", witnesses) with { Lanes = lanes };
        return new Plan
        {
            Name = "store",
            Version = 1,
            Nodes = Nodes,
            Groups = [log, kv],
            Operations =
            [
                .. kv.Definition.Operations.Select(operation => Simple(kv, operation)),
                .. log.Definition.Operations.Select(operation => Simple(log, operation)),
                Record(kv, log, "record", Consistency.Independent),
                Record(kv, log, "record-atomic", Consistency.Atomic),
                Removed("wipe", "nothing is wiped here"),
            ],
        };
    }

    /// <summary>The same plan with its replicas on other nodes.</summary>
    public static Plan OnNodes(Plan plan, params string[] nodes) => plan with
    {
        Nodes = nodes,
        Groups = [.. plan.Groups.Select(group => group with { Replicas = [.. group.Replicas.Select((replica, index) => replica with { Node = nodes[index] })] })],
    };

    /// <summary>The same plan with the replicas of one group on other nodes, as many as are named.</summary>
    public static Plan Place(Plan plan, string group, params string[] nodes) => plan with
    {
        Groups =
        [
            .. plan.Groups.Select(planned => planned.Id.Name != group ? planned : planned with
            {
                F = nodes.Length / 2,
                Replicas = [.. nodes.Select(static (node, index) => new ReplicaPlan(new ReplicaId(index), node, IsWitness: false))],
            }),
        ],
    };

    /// <summary>
    /// <see cref="Store"/> with <c>look-atomic</c>, which gets a key twice at one moment, <c>query</c> of a lock, which is an update that changes nothing, and <c>fenced</c>, which checks a lock
    /// and puts a value.
    /// </summary>
    public static Plan WithLook()
    {
        var plan = Store();
        var (kv, get) = (plan.Group(new GroupId("kv"))!, plan.Operations.Single(static operation => operation.Name == "get"));
        var look = get with
        {
            Name = "look-atomic",
            Consistency = Consistency.Atomic,
            Steps = [.. new[] { "first", "second" }.Select(step => StepOf(step, kv, get.Steps[0].Operation, get.Steps[0].Arguments))],
            Return = [.. get.Fields.Select((field, index) => new FieldExpression(0, index, field.Type))],
        };
        var locks = ShippedMachines.Catalog.Find("lock")!.Definition;
        var (put, check) = (plan.Operations.Single(static operation => operation.Name == "put"), locks.Find("check")!);
        var fenced = put with
        {
            Name = "fenced",
            Steps = [StepOf("check", kv, check, [new ArgumentExpression(0, check.Parameters[0].Type), new ConstantExpression(Value.Of(1), check.Parameters[1].Type)]), .. put.Steps],
        };
        return plan with { Operations = [.. plan.Operations, look, Simple(kv, locks.Find("query")!), fenced] };
    }

    private static GroupPlan GroupOf(string id, string machine, int witnesses)
    {
        var type = ShippedMachines.Catalog.Find(machine)!;
        return new GroupPlan
        {
            Id = new GroupId(id),
            Shards = [ChangedGroups.MakeShard(id, id, type)],
            Replicas = [.. Nodes.Select((node, index) => new ReplicaPlan(new ReplicaId(index), node, index >= Nodes.Length - witnesses))],
            F = 1,
            Durability = Durability.Fsync,
        };
    }

    private static OperationPlan Simple(GroupPlan group, OperationDefinition operation) => new()
    {
        Name = operation.Name,
        Service = group.Shards[0].Service,
        Summary = operation.Summary,
        Access = operation.Access,
        Parameters = operation.Parameters,
        Fields = operation.Fields,
        Consistency = Consistency.Independent,
        Steps = [StepOf("call", group, operation, [.. operation.Parameters.Select((parameter, index) => new ArgumentExpression(index, parameter.Type))])],
    };

    private static OperationPlan Record(GroupPlan kv, GroupPlan log, string name, Consistency consistency)
    {
        var put = kv.Definition.Find("put")!;
        var append = log.Definition.Find("append")!;
        var parameters = put.Parameters;
        return new OperationPlan
        {
            Name = name,
            Service = "store",
            Summary = "Puts and appends.",
            Access = OperationAccess.Update,
            Parameters = parameters,
            Fields = put.Fields,
            Consistency = consistency,
            Steps =
            [
                StepOf("put", kv, put, [.. parameters.Select((parameter, index) => new ArgumentExpression(index, parameter.Type))]),
                StepOf("event", log, append, [.. append.Parameters.Select((parameter, index) => index == 0
                    ? (Expression)new ArgumentExpression(put.IndexOf("value"), parameter.Type)
                    : ConstantExpression.Null)]),
            ],
            Return = [.. put.Fields.Select((field, index) => new FieldExpression(0, index, field.Type))],
        };
    }

    private static OperationPlan Removed(string name, string reason) => new()
    {
        Name = name,
        Service = "store",
        Summary = "Gone.",
        RemovedReason = reason,
        Access = OperationAccess.Update,
        Parameters = [],
        Fields = [],
        Consistency = Consistency.Independent,
        Steps = [],
    };

    private static StepPlan StepOf(string id, GroupPlan group, OperationDefinition operation, IReadOnlyList<Expression> arguments) => new()
    {
        Id = id,
        Service = group.Shards[0].Service,
        Operation = operation,
        Arguments = arguments,
        Router = new SingleRouter(group.Id),
    };
}
