using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Machines.Messages;

namespace Csmr.Composition.Compiling;

/// <summary>Chooses the services that get the messages of each service. Code names only the receiver's machine.</summary>
internal sealed class MessageRoutes(Plan plan, CompilationContext context)
{
    private readonly Dictionary<(string Service, string Machine), Router> _routes = [];

    // A service that nothing uses may be there to take moved keys, so it counts only if its machine has no other one.
    private readonly ILookup<string, string> _candidates = plan.Shards.DistinctBy(static group => group.Service)
        .Where(CanReceive)
        .GroupBy(static group => group.Definition.Name)
        .SelectMany(same => same.Where(group => context.IsUsed(group.Service) || !same.Any(other => context.IsUsed(other.Service))))
        .ToLookup(static group => group.Definition.Name, static group => group.Service);

    /// <summary>Returns the plan with its <see cref="Plan.Receivers"/>, and reports those that the code needs in vain.</summary>
    public static Plan Apply(Plan plan, IReadOnlyList<ManifestFile> files, CompilationContext context)
    {
        var routes = new MessageRoutes(plan, context);
        foreach (var service in files.SelectMany(static file => file.Services))
        {
            routes.Add(service, plan.Shards.First(group => group.Service == service.Name.Value).Machine.Definition);
        }

        return plan with { Receivers = routes._routes };
    }

    private static bool CanReceive(ShardPlan group) =>
        group.Machine.Definition is { IsEntity: true } or { Name: Receiver.Queue } || WorkflowCompiler.IsWorkflow(group);

    private void Add(ServiceNode sender, MachineDefinition definition)
    {
        if (definition is { IsEntity: false, Receivers: [] })
        {
            if (sender.SendsTo is [var first, ..])
            {
                Report(first, $"machine '{definition.Name}' sends no messages", "remove 'sendsTo'");
            }

            return;
        }

        // A later call that was refused is a dead message to its own entity.
        if (definition.IsEntity && context.Built(sender.Name.Value) is not null && ListRouters(sender.Name.Value).FirstOrDefault() is { } own)
        {
            _routes[(sender.Name.Value, Receiver.Self)] = own;
        }

        // Messages of an earlier build may wait, so each machine gets a route if it can.
        var chosen = ReadChosen(sender);
        var needed = definition.Receivers.Union(context.Classes!.ListReceivers(sender.Name.Value)).ToArray();
        foreach (var machine in _candidates.Select(static same => same.Key).Union(needed))
        {
            string[] names = [.. chosen.Contains(machine) ? chosen[machine] : _candidates[machine]];
            var flaw = TryAdd(sender.Name.Value, machine, names);
            if (!needed.Contains(machine))
            {
                continue;
            }

            if (flaw is var (reason, advice))
            {
                Report(sender.Name, $"service '{sender.Name.Value}' sends to machine '{machine}', but {reason}", advice);
                continue;
            }

            context.Require(sender.Name with { Value = names[0] });
            WarnOfHiddenQueue(sender.Name, machine, names[0]);
        }
    }

    private ILookup<string, string> ReadChosen(ServiceNode sender)
    {
        var chosen = new List<(string Machine, string Name)>();
        foreach (var name in sender.SendsTo.DistinctBy(static name => name.Value).Where(name => context.Require(name) is not null))
        {
            var machines = ListRouters(name.Value).Select(GetMachine).Distinct().ToArray();
            chosen.AddRange(machines.Select(machine => (machine, name.Value)));
            if (machines.Length == 0)
            {
                Report(name, $"'{name.Value}' cannot get messages", "name a service with entities or queues, or a partition of such");
            }
        }

        return chosen.ToLookup(static one => one.Machine, static one => one.Name);
    }

    private (string Reason, string Advice)? TryAdd(string sender, string machine, string[] names)
    {
        if (names is not [var name])
        {
            return names.Length == 0
                ? ("no service has it", $"add a service: '{machine}: {{machine: {machine}}}'")
                : ($"several services have it: {string.Join(", ", names)}", $"choose one at '{sender}': 'sendsTo: [{names[0]}]'");
        }

        var routers = ListRouters(name).Where(one => GetMachine(one) == machine).DistinctBy(static one => string.Join(' ', one.Groups));
        if (routers.ToArray() is not [var router])
        {
            return ($"'{name}' has no single place for each key", "name a service in 'sendsTo' that is partitioned only by its key");
        }

        var joined = plan.GroupsOf(plan.Shards.Where(shard => shard.Service == sender || router.Groups.Contains(shard.Id)));
        if (!Array.TrueForAll(joined, joined[0].ForgetsWith))
        {
            return ($"its groups and those of '{name}' lose their data at different times", "give both 'durability: fsync'");
        }

        _routes[(sender, machine)] = router;
        return null;
    }

    // The key is the first argument of the operations of entities, queues and workflows.
    private IEnumerable<Router> ListRouters(string service) => context.Built(service)!.Operations
        .Where(static operation => SingleStepPlans.IsPlain(operation) && operation.Steps[0].Operation.KeyParameters.Count == 1)
        .Select(static operation => operation.Steps[0].Router)
        .Where(router => router.Keys is [] or [0] && CanReceive(plan.Shard(router.Groups[0])!));

    private string GetMachine(Router router) => plan.Shard(router.Groups[0])!.Definition.Name;

    private void WarnOfHiddenQueue(Located<string> sender, string machine, string service)
    {
        var taking = plan.Operations.SelectMany(static operation => operation.Steps)
            .Where(static step => step.Operation.Takes != TakenPart.None)
            .SelectMany(static step => step.Router.Groups);
        if (machine == Receiver.Queue && !taking.Intersect(_routes[(sender.Value, machine)].Groups).Any())
        {
            var message = $"service '{sender.Value}' adds jobs to '{service}', but no worker can take them";
            context.Findings.Add(FindingCodes.HiddenQueue, sender.Position, message, $"add '{service}' to 'expose'");
        }
    }

    private void Report(Located<string> name, string message, string advice) =>
        context.Findings.Add(FindingCodes.NoReceiver, name.Position, message, advice);
}
