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
        Description = "The assembly with the entities of the build that runs now. The command fails if a stored member looks renamed.",
        HelpName = "FILE",
    };

    public static int Check(Screen screen, Plan plan, string file)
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

        var pairs = (
            from next in plan.Groups.Select(static planned => planned.Machine).OfType<EntityType>().Distinct()
            join one in earlier on next.Definition.Name equals one.Definition.Name
            select (Next: next, Earlier: one)).ToArray();
        if (pairs.Length == 0)
        {
            return screen.Refuse($"'{file}' has no entity of the manifest. Give the assembly with the classes that have [Entity].");
        }

        var renames = pairs.Select(static pair => (pair.Next.Definition.Name, Flaw: pair.Next.FindRename(pair.Earlier)))
            .Where(static found => found.Flaw is not null).ToList();
        renames.ForEach(found => screen.Tell($"{found.Name}: {found.Flaw}"));
        screen.Tell(renames.Count == 0
            ? $"{file}: this build keeps the stored names of its entities"
            : $"{file}: the check has failed. The groups of {renames.Count} of {pairs.Length} entities would refuse this build");
        return renames.Count == 0 ? ExitCode.Good : ExitCode.Bad;
    }
}
