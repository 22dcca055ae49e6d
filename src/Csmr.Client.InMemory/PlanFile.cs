using System.Reflection;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Services;

namespace Csmr.Client.InMemory;

/// <summary>Compiles manifests.</summary>
internal static class PlanFile
{
    /// <summary>Compiles a file.</summary>
    public static Plan Read(string path) => File.Exists(path)
        ? Compile(new ManifestSource(path.Replace('\\', '/'), static file => File.Exists(file) ? File.ReadAllText(file) : null) { AddAssembly = AddAssembly })
        : throw new InvalidOperationException(
            $"The manifest cannot be read: there is no file {Path.GetFullPath(path)}. To copy it beside the tests, add this to their project: "
            + $"<None Include=\"{Path.GetFileName(path)}\" CopyToOutputDirectory=\"PreserveNewest\" />");

    /// <summary>Compiles a text.</summary>
    public static Plan Parse(string yaml) => Compile(ManifestSource.FromText("manifest.yaml", yaml));

    private static Plan Compile(ManifestSource source)
    {
        var result = ManifestCompiler.Compile(source, ShippedMachines.Catalog);
        return result.Plan ?? throw new InvalidOperationException($"The manifest cannot be used:{Environment.NewLine}{string.Join(Environment.NewLine, result.Findings)}");
    }

    private static MachineCatalog AddAssembly(MachineCatalog catalog, string path)
    {
        try
        {
            return catalog.With(Assembly.LoadFrom(Path.GetFullPath(path)));
        }
        catch (Exception cause) when (cause is IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            throw new MachineCatalogException($"Assembly '{path}' cannot be loaded: {cause.Message}", cause);
        }
    }
}
