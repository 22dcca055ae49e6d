using Microsoft.CodeAnalysis;

namespace Csmr.Mutation;

/// <summary>The assemblies that this process can load, as references of a compilation. Each is read at most once.</summary>
public static class LoadableAssemblies
{
    private static readonly (string Name, Lazy<MetadataReference> Reference)[] All =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(static path =>
            (Path.GetFileNameWithoutExtension(path), new Lazy<MetadataReference>(() => MetadataReference.CreateFromFile(path)))),
    ];

    /// <summary>Chooses assemblies by their names.</summary>
    public static IEnumerable<MetadataReference> Where(Func<string, bool> isWanted) =>
        All.Where(assembly => isWanted(assembly.Name)).Select(static assembly => assembly.Reference.Value);
}
