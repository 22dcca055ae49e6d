using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Csmr.Mutation;

/// <summary>Compiles a user's library from a text.</summary>
public static class SourceAssembly
{
    /// <summary>Replaces the file at once, so that a running server keeps the one that it has loaded.</summary>
    public static void Write(string path, string source, bool isOptimized = false, params string[] libraries)
    {
        File.WriteAllBytes($"{path}.new", Compile(Path.GetFileNameWithoutExtension(path), source, isOptimized, libraries));
        File.Move($"{path}.new", path, overwrite: true);
    }

    /// <summary>Lists the libraries with which a text is compiled for the release in a folder, in place of today's.</summary>
    public static string[] ListOfRelease(string? folder) =>
        folder is null ? [] : [Path.Combine(folder, "Csmr.Abstractions.dll"), Path.Combine(folder, "Csmr.Entities.dll")];

    public static byte[] Compile(string name, string source, bool isOptimized = false, params string[] libraries) =>
        Compile(name, source, OutputKind.DynamicallyLinkedLibrary, isOptimized, libraries);

    /// <summary>Compiles a text that has a method <c>Main</c>.</summary>
    public static byte[] CompileProgram(string name, string source, params string[] libraries) =>
        Compile(name, source, OutputKind.ConsoleApplication, isOptimized: false, libraries);

    private static byte[] Compile(string name, string source, OutputKind kind, bool isOptimized, string[] libraries)
    {
        var references = LoadableAssemblies
            .Where(static name => name is "Csmr.Abstractions" or "Csmr.Entities" || name.StartsWith("System.", StringComparison.Ordinal))
            .Where(own => !Array.Exists(libraries, library => Path.GetFileName(library) == Path.GetFileName(own.Display)))
            .Concat(libraries.Select(static library => MetadataReference.CreateFromFile(library)));
        var options = new CSharpCompilationOptions(kind, deterministic: true, allowUnsafe: true)
            .WithOptimizationLevel(isOptimized ? OptimizationLevel.Release : OptimizationLevel.Debug);
        var compilation = CSharpCompilation.Create(name, [CSharpSyntaxTree.ParseText(source)], references, options);
        using var assembly = new MemoryStream();
        var result = compilation.Emit(assembly);
        return result.Success
            ? assembly.ToArray()
            : throw new InvalidOperationException(
                string.Join('\n', result.Diagnostics.Where(static one => one.Severity == DiagnosticSeverity.Error)));
    }
}
