using System.Reflection;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode;

/// <summary>The assemblies of the running program that may have entities or state machines.</summary>
public static class ProgramAssemblies
{
    private static readonly Lazy<Assembly[]> Found = new(static () =>
    [
        .. Libraries.OfServer.Values
            .Where(static path => !Libraries.HasSharedName(Path.GetFileNameWithoutExtension(path)) && File.Exists(path))
            .Where(static path => Build.ReadReferences(path).Any(static name => name is "Csmr.Entities" or "Csmr.Abstractions"))
            .Select(static path => Assembly.Load(AssemblyName.GetAssemblyName(path)))
            .UnionBy(Assembly.GetEntryAssembly() is { } entry ? [entry] : [], static assembly => assembly.FullName),
    ]);

    /// <summary>The compiler drops references that the code does not use, so the list of the runtime is read.</summary>
    public static IReadOnlyList<Assembly> All => Found.Value;
}
