using System.CommandLine;
using Csmr.Composition.Plans;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Cli.Commands;

/// <summary>Finds the entities whose groups would refuse to go over from an earlier build to the manifest's.</summary>
internal static class EarlierBuild
{
    public static Option<string?> Option() => new("--earlier")
    {
        Description = "The assembly with the entities of the build that runs now. The command fails if stored or waiting data would not fit.",
        HelpName = "FILE",
    };

    /// <summary>Compares the builds. With <paramref name="hasData"/>, it leaves to the checkpoint what depends on the states.</summary>
    public static int Check(Screen screen, Plan plan, string file, bool hasData)
    {
        EntityType[] earlier;
        try
        {
            earlier = [.. MachineAssemblies.ListEntities(Build.LoadToCompare(file)).Select(MachineAssemblies.ReadEntity)];
        }
        catch (Exception cause) when (cause is IOException or BadImageFormatException or UnauthorizedAccessException or ArgumentException
            or MachineCatalogException)
        {
            return screen.Refuse(File.Exists(file) ? $"'{file}' cannot be loaded: {cause.Message}" : ManifestFiles.Unreadable(file));
        }

        if (FindRenamedClass(plan, earlier) is { } renamed)
        {
            screen.Tell($"{file}: the check has failed. {renamed}");
            return ExitCode.Bad;
        }

        var pairs = (
            from next in plan.Shards.Select(static planned => planned.Machine).OfType<EntityType>().Distinct()
            join one in earlier on next.Definition.Name equals one.Definition.Name
            select (Next: next, Earlier: one)).ToArray();
        if (pairs.Length == 0)
        {
            return screen.Refuse($"'{file}' has no entity of the manifest. Give the assembly with the classes that have [Entity].");
        }

        var misfits = pairs
            .Select(pair => (pair.Next.Definition.Name, Flaw: Compare(pair.Earlier, pair.Next)))
            .Where(static found => found.Flaw is not null)
            .ToList();

        // Each group that runs an operation finds a change of it.
        foreach (var same in misfits.GroupBy(static found => found.Flaw, static found => found.Name))
        {
            screen.Tell($"{string.Join(", ", same)}: {same.Key}");
        }

        screen.Tell(misfits.Count == 0
            ? $"{file}: this build keeps the stored names and types of its entities"
            : $"{file}: the check has failed. The groups of {misfits.Count} of {pairs.Length} entities would refuse this build");
        return misfits.Count == 0 ? ExitCode.Good : ExitCode.Bad;

        string? Compare(EntityType was, EntityType next) =>
            next.FindMisfit(was, IsCalledByWorkflows(plan, next)) ?? (hasData ? null : next.FindDoubt(was));
    }

    private static bool IsCalledByWorkflows(Plan plan, EntityType entity) =>
        plan.Shards.Any(group => group.Machine == entity && plan.IsCalledByWorkflows(group.Service));

    private static string? FindRenamedClass(Plan plan, EntityType[] earlier)
    {
        var planned = plan.Shards.Select(static group => group.Machine).OfType<EntityType>().Distinct().ToList();
        var names = planned.Select(static one => one.Code.Written.Assembly).Distinct().SelectMany(MachineAssemblies.ListEntities)
            .Select(EntityType.GetName);
        var earlierNames = Array.ConvertAll(earlier, static one => one.Definition.Name);
        var assembly = earlier.FirstOrDefault()?.Code.Written.Assembly.GetName().Name;
        var gained = planned.Find(
            one => one.Code.Written.Assembly.GetName().Name == assembly && !earlierNames.Contains(one.Definition.Name));
        return gained is not null && earlierNames.Except(names).FirstOrDefault() is { } lost
            ? $"The entity '{lost}' is gone, and '{gained.Definition.Name}' is new. If you renamed the class, give it its old name: "
                + $"[Entity(\"{lost}\")]. Otherwise roll out the two changes one after the other."
            : null;
    }
}
