using System.Reflection;
using System.Runtime.Loader;
using Csmr.Harness;
using Csmr.Mutation;
using Csmr.TestKit.Released;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// A build of the product that is loaded apart from the one of the tests: a released one, or today's with a mutant. <c>Build.cs</c> is compiled against it.
/// </summary>
internal sealed class BuildContext : AssemblyLoadContext, IDisposable
{
    private const string ImplicitUsings = "global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;";

    private static readonly string Folder = Repository.At("tests", "Csmr.Simulation.Tests", "Released");
    private static readonly string[] Rooms =
        ["Csmr.Abstractions", "Csmr.Calls", "Csmr.Composition", "Csmr.Grains", "Csmr.Replication", "Csmr.Services"];

    private static readonly Dictionary<ReleasedFiles, Lazy<BuildContext>> Releases = ReleasedFiles.All.ToDictionary(
        static files => files,
        static files => new Lazy<BuildContext>(() => new($"RELEASED_{files.Commit.ToUpperInvariant()}", files.ReadAssemblies(), false)));

    private readonly Dictionary<string, Assembly> _apart = new(StringComparer.Ordinal);

    private BuildContext(string name, IReadOnlyDictionary<string, byte[]> assemblies, bool isCollectible = true)
        : base(name, isCollectible)
    {
        foreach (var (room, bytes) in assemblies.Append(new("Csmr.Build", CompileBuild(name, assemblies))))
        {
            using var stream = new MemoryStream(bytes);
            _apart.Add(room, LoadFromStream(stream));
        }

        Build = (IBuild)Activator.CreateInstance(_apart["Csmr.Build"].GetType(typeof(Build).FullName!, throwOnError: true)!)!;
    }

    /// <summary>The build.</summary>
    public IBuild Build { get; }

    /// <summary>Loads the assemblies of a release, once for all tests.</summary>
    /// <param name="files">What is kept of it.</param>
    /// <returns>The build.</returns>
    public static IBuild OfRelease(ReleasedFiles files) => Releases[files].Value.Build;

    /// <summary>Loads today's build with one assembly in the place of its own.</summary>
    /// <param name="room">The assembly's name.</param>
    /// <param name="mutant">Its bytes.</param>
    /// <returns>The build.</returns>
    public static BuildContext OfToday(string room, byte[] mutant) =>
        new("TODAY", Rooms.ToDictionary(static name => name, name => name == room ? mutant : File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, $"{name}.dll"))));

    /// <inheritdoc/>
    public void Dispose() => Unload();

    /// <inheritdoc/>
    protected override Assembly? Load(AssemblyName assemblyName) => _apart.GetValueOrDefault(assemblyName.Name!);

    private static byte[] CompileBuild(string name, IReadOnlyDictionary<string, byte[]> assemblies)
    {
        var syntax = new CSharpParseOptions(LanguageVersion.Latest, DocumentationMode.None, preprocessorSymbols: [name]);
        var others = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileNameWithoutExtension(path) is var room && !assemblies.ContainsKey(room) && !Rooms.Contains(room))
            .Select(static path => MetadataReference.CreateFromFile(path));
        var compilation = CSharpCompilation.Create(
            "Csmr.Build",
            [CSharpSyntaxTree.ParseText(File.ReadAllText(Path.Combine(Folder, "Build.cs")), syntax), CSharpSyntaxTree.ParseText(ImplicitUsings, syntax)],
            [.. others, .. assemblies.Values.Select(static bytes => MetadataReference.CreateFromImage(bytes))],
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release, nullableContextOptions: NullableContextOptions.Enable));
        using var output = new MemoryStream();
        var result = compilation.Emit(output);
        return result.Success
            ? output.ToArray()
            : throw new InvalidOperationException($"Build.cs does not fit {name}: {string.Join('\n', result.Diagnostics.Where(static problem => problem.Severity == DiagnosticSeverity.Error).Take(5))}");
    }
}
