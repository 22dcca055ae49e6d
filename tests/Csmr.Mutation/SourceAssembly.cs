using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Csmr.Mutation;

/// <summary>Compiles a user's library from a text.</summary>
public static class SourceAssembly
{
    /// <summary>Replaces the file at once, so that a running server keeps the one that it has loaded.</summary>
    public static void Write(string path, string source)
    {
        var references = LoadableAssemblies.Where(static name => name is "Csmr.Abstractions" or "Csmr.Entities"
            or "System.Private.CoreLib" or "System.Runtime" or "System.Memory" or "System.Collections");
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, deterministic: true);
        var compilation = CSharpCompilation.Create(
            Path.GetFileNameWithoutExtension(path), [CSharpSyntaxTree.ParseText(source)], references, options);
        using (var file = File.Create($"{path}.new"))
        {
            if (compilation.Emit(file) is { Success: false } result)
            {
                throw new InvalidOperationException(string.Join('\n', result.Diagnostics));
            }
        }

        File.Move($"{path}.new", path, overwrite: true);
    }
}
