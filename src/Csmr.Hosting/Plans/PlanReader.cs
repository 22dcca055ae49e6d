using Csmr.Composition.Compiling;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Services;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Hosting.Plans;

/// <summary>Reads a manifest's files and compiles them.</summary>
internal static class PlanReader
{
    private const string Samples = "samples/compositions/";
    private const string Sample = $"{Samples}audited-store.yaml";

    /// <summary>Reads and compiles a manifest.</summary>
    /// <param name="path">The manifest's file; null for the entities of the program, or else for the sample in the repository.</param>
    /// <param name="warnings">Receives the warnings.</param>
    /// <param name="program">The user's program; null for the server that ships with CSMR.</param>
    /// <param name="data">The value of <c>--data</c>; null for a server without replicas.</param>
    /// <param name="hasAllNodes">Whether all replicas have their data there.</param>
    /// <param name="classes">The groups of the classes, if there is no manifest; null to take all classes for new.</param>
    /// <exception cref="StartException">There is no manifest, or it has errors. The message contains one error in each line.</exception>
    public static Plan Read(
        string? path, TextWriter warnings, UserProgram? program, string? data, bool hasAllNodes, ClassGroups? classes = null)
    {
        // The check may have become stricter since a build has first run. Its group must go on. A gateway cannot know of that, and
        // a replica with a new disk learns it from its group.
        bool Excuses(EntityType entity) => data is null || (!hasAllNodes && BuildStore.IsNew(data))
            || (Build.Find(entity) is { } build && BuildStore.HasStarted(data, build));

        path ??= program is null ? null : UserProgram.Manifest;
        var isOfClasses = path is null && program is not null;
        var (source, what) = isOfClasses ? Describe(program!, classes, Excuses) : Open(FindFile(path), program, Excuses);
        var result = ManifestCompiler.Compile(source, ShippedMachines.Catalog);
        if (result.Plan is not { } plan)
        {
            var findings = string.Join(Environment.NewLine, result.Findings);
            throw new StartException(StartException.Usage, $"{what} cannot be used:{Environment.NewLine}{findings}");
        }

        foreach (var finding in result.Findings.Where(static finding => finding.Severity == Severity.Warning))
        {
            warnings.WriteLine(finding);
        }

        var groups = plan.Groups.Select(group => GroupBuilds.Add(group, data) with
        {
            Shards = [.. group.Shards.Select(shard => shard with { IsCalledByWorkflows = plan.IsCalledByWorkflows(shard.Service) })],
        });
        plan = plan with { Groups = [.. groups], IsOfClasses = isOfClasses };
        if (!isOfClasses || classes is null)
        {
            return plan;
        }

        ClassGroups.WarnOfWishes(plan, warnings);
        return classes.MarkAssumed(plan);
    }

    /// <summary>The installed server has the samples beside its program.</summary>
    private static string FindFile(string? path) =>
        path is null ? FindSample()
        : !File.Exists(path) && path.StartsWith(Samples, StringComparison.Ordinal)
            && Path.Combine(AppContext.BaseDirectory, path) is var shipped && File.Exists(shipped) ? shipped
        : path;

    private static (ManifestSource Source, string What) Open(string file, UserProgram? program, Excuse excuses) => File.Exists(file)
        ? (ManifestSources.FromFile(file, () => program?.Assemblies ?? [], excuses), $"the manifest '{file}'")
        : throw new StartException(StartException.Usage, $"there is no manifest '{file}'. Set another one with --manifest");

    private static (ManifestSource Source, string What) Describe(UserProgram program, ClassGroups? classes, Excuse excuses)
    {
        var entities = program.Assemblies.SelectMany(MachineAssemblies.ListEntities).ToArray();
        if (entities.Length == 0)
        {
            throw new StartException(StartException.Usage, $"{program.Name} has no class with [Entity]. Add one, or give --manifest");
        }

        try
        {
            // The author has no manifest whose lines a finding could name.
            _ = ShippedMachines.Catalog.With(entities.Select(entity => MachineAssemblies.GetEntity(entity, excuses)));
            var stored = classes?.Read([.. entities.Select(EntityType.GetName)]);
            var text = ManifestSources.WriteDefault(program.Name, entities, program.Assemblies, stored);
            return (ManifestSources.FromText(program.Name, text, () => program.Assemblies, excuses), $"the entities of {program.Name}");
        }
        catch (MachineCatalogException flaw)
        {
            throw new StartException(StartException.Usage, flaw.Message, flaw);
        }
    }

    /// <summary>
    /// Finds the sample in the repository of the working directory, or in the repository in which this program was built.
    /// </summary>
    private static string FindSample()
    {
        foreach (var start in new[] { Directory.GetCurrentDirectory(), AppContext.BaseDirectory })
        {
            for (var at = new DirectoryInfo(start); at is not null; at = at.Parent)
            {
                var file = Path.Combine(at.FullName, Sample);
                if (File.Exists(file))
                {
                    return file;
                }
            }
        }

        throw new StartException(StartException.Usage, $"{Sample} was not found. Set a manifest with --manifest");
    }
}
