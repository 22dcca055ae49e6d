using Csmr.Composition.Compiling;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Methods;

/// <summary>Offers each <see cref="OperationClass"/> under its name, over the services that the manifest has for its entities.</summary>
internal sealed class ClassServices(CompilationContext context, IReadOnlyList<OperationClass> classes)
{
    private readonly List<(GroupId Sender, string Machine)> _receivers = [];

    public IEnumerable<string> Names => Placed.Select(static one => one.Name);

    /// <summary>The classes whose entities all have services.</summary>
    private IEnumerable<OperationClass> Placed => classes.Where(one => one.Machines.All(machine => ListServices(machine).Length > 0));

    /// <summary>Compiles the class with a name; null if there is none.</summary>
    public CompiledService? Build(Located<string> name)
    {
        if (classes.Where(one => one.Name == name.Value).ToArray() is not [var found, .. var namesakes])
        {
            return null;
        }

        var service = new CompiledService(name.Value) { Title = $"class '{name.Value}'" };
        context.Add(service);
        service.IsBroken = !CheckName(name, isUnique: namesakes.Length == 0) || !AddMethods(service, found, name.Position);
        return service;
    }

    /// <summary>Lists the machines to which the used operations may send in the name of a service's entities.</summary>
    public IEnumerable<string> ListReceivers(string service) =>
        from own in context.Shards
        where own.Service == service
        join receiver in _receivers on own.Id equals receiver.Sender
        select receiver.Machine;

    /// <summary>Reports classes whose operations no caller could reach.</summary>
    public void CheckUse(IReadOnlyList<ManifestFile> files)
    {
        var defined = files.SelectMany(static file =>
            file.Services.Select(static one => one.Name).Concat(file.Compositions.Select(static one => one.Name)));
        foreach (var name in Names)
        {
            if (defined.FirstOrDefault(one => one.Value == name) is { } hiding)
            {
                CheckName(hiding, isUnique: false);
            }
            else if (!context.IsUsed(name) && files[0].Expose is [var first, ..])
            {
                context.Findings.Add(
                    FindingCodes.UnusedComposition, first.Position, $"the operations of class '{name}' are not used", $"expose '{name}'");
            }
        }
    }

    private bool CheckName(Located<string> name, bool isUnique)
    {
        if (!isUnique)
        {
            context.Findings.Add(
                FindingCodes.DefinedTwice,
                name.Position,
                $"a class with [Operations] shares the name '{name.Value}' with a service, a composition or another class",
                "give it another name: [Operations(\"name\")]");
        }

        return isUnique;
    }

    private bool AddMethods(CompiledService service, OperationClass found, Position position)
    {
        MethodDefinition[] methods;
        try
        {
            methods = [.. found.Load()];
        }
        catch (MachineCatalogException flaw)
        {
            context.Findings.Add(FindingCodes.BadAssembly, position, flaw.Message.ReplaceLineEndings(" "));
            return false;
        }

        var reads = methods.SelectMany(static method => method.Entities).DistinctBy(GetStore)
            .ToDictionary(GetStore, argument => FindRead(found.Name, argument, position));
        if (reads.ContainsValue(null))
        {
            return false;
        }

        foreach (var method in methods)
        {
            StepPlan[] ofMethod = [.. method.Entities.Select(argument => reads[GetStore(argument)]!)];
            CheckApart(method, ofMethod, position);
            var senders = ofMethod.SelectMany(static read => read.Router.Groups).Distinct();
            _receivers.AddRange(senders.SelectMany(_ => method.Receivers, static (sender, machine) => (sender, machine)));
            service.Set(new MethodPlan(method, ofMethod).Compile(found.Name));
        }

        return true;

        static (string, string?) GetStore(EntityArgument argument) => (argument.Machine, argument.Service);
    }

    // OP1: the method tells its entities apart by service and key.
    private void CheckApart(MethodDefinition method, StepPlan[] reads, Position position)
    {
        var names = method.Entities.Zip(reads)
            .SelectMany(static one => one.Second.Router.Groups.Select(group => (group, one.First.Service)));
        if (names.Distinct().CountBy(static one => one.group).FirstOrDefault(static one => one.Value > 1) is { Value: > 1 } shared)
        {
            context.Findings.Add(
                FindingCodes.NoServiceOfEntity,
                position,
                $"operation '{method.Offered.Name}' reaches group '{shared.Key}' under two names",
                "give its parameters of that class the same [InService]");
        }
    }

    /// <summary>Finds the step that reads an entity by its key; null if there is an error, which is reported.</summary>
    private StepPlan? FindRead(string owner, EntityArgument argument, Position position)
    {
        var services = argument.Service is { } named ? [named] : ListServices(argument.Machine);
        var needs = $"'{owner}' takes a '{argument.Machine}' as '{argument.Parameter}'";
        if (services is not [var name])
        {
            return services.Length > 0
                ? Report($"{needs}, and several services have that machine", $"choose one at the parameter: [InService(\"{services[0]}\")]")
                : context.Findings.HasError ? null
                : Report($"{needs}, but no service has that machine", $"add a service with 'machine: {argument.Machine}'");
        }

        if (context.Require(new Located<string>(name, position)) is not { IsBroken: false } service)
        {
            return null;
        }

        var read = $"read-{argument.Machine}";
        return service.Find(read) is { } plan && SingleStepPlans.IsPlain(plan) && plan.Steps[0].Operation.Name == read
            ? plan.Steps[0]
            : Report($"{needs}, but '{name}' does not find these by their keys alone", $"name a service that offers '{read}' unchanged");

        StepPlan? Report(string message, string remedy)
        {
            context.Findings.Add(FindingCodes.NoServiceOfEntity, position, message, remedy);
            return null;
        }
    }

    private string[] ListServices(string machine) =>
        [.. context.Shards.Where(group => group.Definition is { IsEntity: true } its && its.Name == machine)
            .Select(static group => group.Service).Distinct()];
}
