using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>
/// Compiles and checks a manifest. The result depends only on the texts that the source returns. Errors in the texts are findings, never
/// exceptions.
/// </summary>
public static class ManifestCompiler
{
    /// <summary>Compiles and checks a manifest.</summary>
    /// <param name="source">The source of the manifest's files.</param>
    /// <param name="catalog">The available state machines, without those of the manifest's assemblies.</param>
    /// <returns>The plan, if there is no error, and all findings.</returns>
    public static CompilationResult Compile(ManifestSource source, MachineCatalog catalog)
    {
        var findings = new FindingList();
        var loader = new ManifestLoader(source, catalog, findings);
        loader.Load();
        if (loader.Files.Count == 0 || loader.Files[0].Position.File != source.Path)
        {
            return new CompilationResult(null, findings.Sorted(source.Path));
        }

        var root = loader.Files[0];
        var context = new CompilationContext(findings) { MayLackNames = loader.IsPartial };
        var (groups, nodes, operations) = Compose(loader, context);
        var followed = findings.HasError ? [] : FollowedStores.Compile(root, context, operations);
        if (findings.HasError)
        {
            return new CompilationResult(null, findings.Sorted(source.Path));
        }

        var plan = new Plan
        {
            Name = root.Name!.Value,
            Version = root.Version,
            Nodes = nodes,
            Groups = [.. groups.Select(group => group with { Shards = [.. group.Shards.Select(Complete)] })],
            Followed = followed,
            Compositions = ShapeReader.Read(loader.Files),
            Exposed = [.. root.Expose.Select(static name => name.Value)],
            AllowsTransactions = root.Transactions != false,
            Operations = [.. StateReads.AddTo(operations, context).Select(static operation => operation.Expose())],
        };
        plan = WorkflowCompiler.Apply(plan, loader.Files, context);
        plan = MessageRoutes.Apply(plan, loader.Files, context);
        plan = UpkeepCompiler.Apply(plan, loader.Files, findings);
        PlanChecks.CheckStores(plan, loader.Files, findings);
        if (findings.HasError)
        {
            return new CompilationResult(null, findings.Sorted(source.Path));
        }

        PlanChecks.CheckReplication(plan);
        PlanChecks.WarnOfUnused(loader.Files, context, findings);
        PlanChecks.WarnOfShares(plan, root, findings);
        PlanChecks.WarnOfWholeStates(plan, loader.Files, findings);
        PlanChecks.WarnOfIdleThreads(plan, loader.Files, findings);
        return new CompilationResult(plan, findings.Sorted(source.Path));

        ShardPlan Complete(ShardPlan shard) =>
            shard with
            {
                Keys = context.GetKeys(shard.Id),
                IsFollowed = followed.Any(store => store.All.Shards.Any(one => one.Service.SequenceEqual(shard.Service))),
            };
    }

    /// <summary>Compiles the loaded files to groups and operations.</summary>
    private static (IReadOnlyList<GroupPlan> Groups, IReadOnlyList<string> Nodes, IReadOnlyList<OperationPlan> Operations) Compose(
        ManifestLoader loader, CompilationContext context)
    {
        var (root, findings) = (loader.Files[0], context.Findings);
        var services = new ServiceBuilder(context, loader);
        foreach (var file in Distinct(loader.Files, findings))
        {
            services.Take(file, file.Defaults.Over(root.Defaults));
        }

        var groups = services.Build(root, out var nodes);
        context.Groups = groups;
        context.Classes = new ClassServices(context, loader.Classes);
        var operations = Compose(loader.Files, root, context);
        context.Classes.CheckUse(loader.Files);
        if (!findings.HasError)
        {
            PlanChecks.CheckDurability(groups, operations, loader.Files, findings);
        }

        return (groups, nodes, operations);
    }

    /// <summary>Returns the files without repeated definitions, which are reported.</summary>
    private static IEnumerable<ManifestFile> Distinct(IReadOnlyList<ManifestFile> files, FindingList findings)
    {
        var places = new Dictionary<string, Position>(StringComparer.Ordinal);
        foreach (var file in files)
        {
            var names = file.Services.Select(static service => service.Name).Concat(file.Compositions.Select(static composition => composition.Name));
            foreach (var name in names)
            {
                if (!places.TryAdd(name.Value, name.Position))
                {
                    findings.Add(
                        FindingCodes.DefinedTwice,
                        name.Position,
                        $"'{name.Value}' is defined twice, first at {places[name.Value]}",
                        "services and compositions share their names: rename one");
                }
            }

            yield return file with { Services = [.. file.Services.Where(service => places[service.Name.Value] == service.Name.Position)] };
        }
    }

    private static IReadOnlyList<OperationPlan> Compose(IReadOnlyList<ManifestFile> files, ManifestFile root, CompilationContext context)
    {
        var compositions = files
            .SelectMany(file => file.Compositions.Select(node => (node, defaults: file.Defaults.Over(root.Defaults))))
            .DistinctBy(static entry => entry.node.Name.Value)
            .Where(entry => context.Built(entry.node.Name.Value) is null)
            .ToArray();
        foreach (var (node, defaults) in compositions)
        {
            context.Add(node, new OperationPromise(defaults.Consistency ?? Consistency.Atomic, defaults.OnRefusal ?? UndoRule.Undo));
        }

        _ = new CompositionBuilder(context);
        var exposed = root.Expose.Select(name => (name, service: context.Require(name))).ToArray();
        foreach (var (node, _) in compositions)
        {
            context.EnsureBuilt(node);
        }

        return ExposedOperations.Collect(exposed, context);
    }
}
