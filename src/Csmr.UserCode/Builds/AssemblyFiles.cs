using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Csmr.UserCode.Builds;

/// <summary>Finds missing assemblies.</summary>
internal static class AssemblyFiles
{
    // The assemblies of this program and of the runtime.
    private static readonly Lazy<HashSet<string>> Provided = new(static () =>
        (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "").Split(Path.PathSeparator)
            .Select(static file => Path.GetFileNameWithoutExtension(file))
            .ToHashSet(StringComparer.OrdinalIgnoreCase));

    /// <summary>
    /// Finds the assemblies that a given one needs, directly or through others, and that are neither beside it nor part of this program. The given
    /// assembly can still be loaded, but code that needs a missing one fails.
    /// </summary>
    /// <param name="path">The assembly's file.</param>
    /// <param name="open">Opens a file; null if the file does not exist or cannot be read.</param>
    /// <returns>The names of the missing assemblies, in order.</returns>
    public static IReadOnlyList<string> FindMissing(string path, Func<string, Stream?> open)
    {
        var missing = new SortedSet<string>(StringComparer.Ordinal);
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var found = new Queue<string[]>([ReadReferences(open(path)) ?? []]);
        while (found.TryDequeue(out var references))
        {
            foreach (var name in references.Where(name => seen.Add(name) && !Provided.Value.Contains(name)))
            {
                var file = $"{name}.dll";
                if (ReadReferences(open(Path.Combine(Path.GetDirectoryName(path) ?? "", file)) ?? open(Path.Combine(AppContext.BaseDirectory, file))) is { } further)
                {
                    found.Enqueue(further);
                }
                else
                {
                    missing.Add(name);
                }
            }
        }

        return [.. missing];
    }

    /// <summary>Reads the names of the assemblies that a file refers to; null if there is no file.</summary>
    public static string[]? ReadReferences(Stream? assembly)
    {
        if (assembly is null)
        {
            return null;
        }

        try
        {
            using var file = new PEReader(assembly);
            var metadata = file.GetMetadataReader();
            return [.. metadata.AssemblyReferences.Select(reference => metadata.GetString(metadata.GetAssemblyReference(reference).Name))];
        }
        catch (Exception error) when (error is IOException or BadImageFormatException or InvalidOperationException)
        {
            return [];
        }
    }
}
