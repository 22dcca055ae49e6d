using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Csmr.Machines;

namespace Csmr.UserCode.Builds;

/// <summary>Tells whose an assembly is. A name alone does not say that: anyone may call a library <c>Microsoft.Fees</c>.</summary>
internal static class Libraries
{
    // The tokens of the keys with which .NET, ASP.NET Core and their packages are signed.
    private static readonly string[] KeysOfDotNet =
        ["7cec85d7bea7798e", "b03f5f7f11d50a3a", "b77a5c561934e089", "cc7b13ffcd2ddd51", "31bf3856ad364e35", "adb9793829ddae60"];

    private static readonly string[] Platform =
    [
        "Csmr.Abstractions", "Csmr.Administration", "Csmr.Calls", "Csmr.Client", "Csmr.Client.Core", "Csmr.Client.InMemory",
        "Csmr.Client.Rest", "Csmr.Composition", "Csmr.Entities", "Csmr.Gateway", "Csmr.Grains", "Csmr.Hosting", "Csmr.Machines",
        "Csmr.Replication", "Csmr.Services", "Csmr.Storage", "Csmr.TaskHub", "Csmr.UserCode", "Csmr.Values", "Csmr.Workflows",
    ];

    private static readonly ConditionalWeakTable<Assembly, object> Signed = [];

    /// <summary>The files of this program and of its frameworks, by the names of their assemblies.</summary>
    public static IReadOnlyDictionary<string, string> OfServer { get; } =
        (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "").Split(Path.PathSeparator)
            .DistinctBy(Path.GetFileNameWithoutExtension, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static path => Path.GetFileNameWithoutExtension(path), StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether it is a part of .NET, or one of its packages. The check has a list of their members.</summary>
    public static bool IsOfDotNet(Assembly assembly) => (bool)Signed.GetValue(assembly, static one => IsOfDotNet(one.GetName()));

    public static bool IsOfDotNet(AssemblyName name) => KeysOfDotNet.Contains(Convert.ToHexStringLower(name.GetPublicKeyToken() ?? []));

    /// <summary>Whether the server gives this file's assembly to each build, so that they share its types.</summary>
    public static bool IsShared(string path)
    {
        var name = Path.GetFileNameWithoutExtension(path);
        var ofRuntime = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), Path.GetFileName(path));

        // A self-contained program has its own files in the runtime's folder.
        return Platform.Contains(name)
            || (File.Exists(ofRuntime) && IsOfDotNet(AssemblyName.GetAssemblyName(ofRuntime)))
            || (IsIn("Orleans", name) && FileVersionInfo.GetVersionInfo(path).ProductName == "Microsoft Orleans");
    }

    /// <summary>Whether it has a name like that of a shared assembly. Below <see cref="Replay.OwnLibraries"/>, that decides.</summary>
    public static bool HasSharedName(string name) => name is "mscorlib" or "netstandard"
        || name.StartsWith("Microsoft.", StringComparison.Ordinal) || IsIn("System", name) || IsIn("Orleans", name)
        || Array.Exists(Platform, family => IsIn(family, name));

    /// <summary>Lists the assemblies of the installed ASP.NET Core. Each server has them, but a tool may run without them.</summary>
    public static IEnumerable<string> ListOfAspNetCore()
    {
        var folder = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "Microsoft.AspNetCore.App");
        var files = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.dll", SearchOption.AllDirectories) : [];
        return files.Select(static file => Path.GetFileNameWithoutExtension(file));
    }

    /// <summary>Whether this program was started with that very file.</summary>
    public static bool IsOfProgram(string path) => OfServer.GetValueOrDefault(Path.GetFileNameWithoutExtension(path)) == path;

    private static bool IsIn(string family, string name) => name == family || name.StartsWith($"{family}.", StringComparison.Ordinal);
}
