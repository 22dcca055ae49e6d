using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Client.InMemory;

/// <summary>Compiles manifests.</summary>
internal static class PlanFile
{
    /// <summary>Compiles a file.</summary>
    public static Plan Read(string path) => File.Exists(path)
        ? Compile(ManifestSources.FromFile(path.Replace('\\', '/'), static () => ProgramAssemblies.All))
        : throw new InvalidOperationException(
            $"The manifest cannot be read: there is no file {Path.GetFullPath(path)}. To copy it beside the tests, add this to their project: "
            + $"<None Include=\"{Path.GetFileName(path)}\" CopyToOutputDirectory=\"PreserveNewest\" />");

    /// <summary>Compiles a text.</summary>
    public static Plan Parse(string yaml) => Compile(ManifestSources.FromText("manifest.yaml", yaml, static () => ProgramAssemblies.All));

    /// <summary>Makes the plan in which each entity is one service.</summary>
    public static Plan Describe(Type[] entities)
    {
        try
        {
            var catalog = ShippedMachines.Catalog.With(entities.Select(MachineAssemblies.GetEntity));
            var yaml = ManifestSources.WriteDefault("entities", entities);
            return Compile(ManifestSources.FromText("entities", yaml, static () => []), catalog);
        }
        catch (MachineCatalogException flaw)
        {
            throw new InvalidOperationException(flaw.Message, flaw);
        }
    }

    private static Plan Compile(ManifestSource source, MachineCatalog? catalog = null)
    {
        var result = ManifestCompiler.Compile(source, catalog ?? ShippedMachines.Catalog);
        return result.Plan ?? throw new InvalidOperationException(
            $"The manifest cannot be used:{Environment.NewLine}{string.Join(Environment.NewLine, result.Findings)}");
    }
}
