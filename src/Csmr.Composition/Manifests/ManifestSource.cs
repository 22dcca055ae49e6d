using Csmr.Composition.Methods;

namespace Csmr.Composition.Manifests;

/// <summary>Provides the files of a manifest. The compiler itself never reads files, so that the host decides how to read them.</summary>
/// <param name="path">The path of the root file, for findings.</param>
/// <param name="readText">Reads a file; null if it cannot be read. The paths of included files are relative to the including file.</param>
public sealed class ManifestSource(string path, Func<string, string?> readText)
{
    /// <summary>The path of the root file.</summary>
    public string Path { get; } = path;

    /// <summary>Reads a file's text; null if it cannot be read.</summary>
    public Func<string, string?> ReadText { get; } = readText;

    /// <summary>
    /// Adds the machines of an assembly to a catalogue. The argument is the assembly's path. It throws a <see cref="MachineCatalogException"/> if the assembly cannot be used.
    /// Null if the host loads no assemblies.
    /// </summary>
    public Func<MachineCatalog, string, MachineCatalog>? AddAssembly { get; init; }

    /// <summary>Returns the names of the missing assemblies that an assembly refers to. The argument is the assembly's path. Null if the host loads no assemblies.</summary>
    public Func<string, IReadOnlyList<string>>? FindMissing { get; init; }

    /// <summary>
    /// Finds a machine of the host's own program by its name, if neither the catalogue nor an assembly has it. It throws a
    /// <see cref="MachineCatalogException"/> if the machine cannot be used.
    /// </summary>
    public Func<string, IStateMachineType?>? FindMachine { get; init; }

    /// <summary>Returns a sentence for each place in a machine's code at which replicas could differ.</summary>
    public Func<IStateMachineType, IEnumerable<string>>? FindDoubts { get; init; }

    /// <summary>Lists the classes with operations that belong to the machines of a manifest, or to the host's own program.</summary>
    public Func<MachineCatalog, IEnumerable<OperationClass>>? ListClasses { get; init; }

    /// <summary>Creates the source of a manifest with a single file.</summary>
    /// <param name="path">The name for findings.</param>
    /// <param name="text">The text.</param>
    /// <returns>The source.</returns>
    public static ManifestSource FromText(string path, string text) =>
        new(path, asked => string.Equals(asked, path, StringComparison.Ordinal) ? text : null);
}
