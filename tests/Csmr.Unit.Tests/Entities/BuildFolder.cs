using Csmr.Mutation;

namespace Csmr.Unit.Tests.Entities;

/// <summary>A temporary folder with a user's compiled files.</summary>
internal sealed class BuildFolder : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("csmr-build-");

    /// <summary>Returns the path of the new assembly.</summary>
    public string Compile(string name, string source, bool isOptimized = false, params string[] libraries)
    {
        var path = Path.Combine(_folder.FullName, $"{name}.dll");
        SourceAssembly.Write(path, source, isOptimized, libraries);
        return path;
    }

    /// <summary>Returns the path of the new file.</summary>
    public string Write(string name, byte[] bytes)
    {
        var path = Path.Combine(_folder.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, bytes);
        return path;
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
