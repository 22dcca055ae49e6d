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
internal sealed class BuildContext : AssemblyLoadContext
{
    private const string ImplicitUsings = "global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;";

    private static readonly string Folder = Repository.At("tests", "Csmr.Simulation.Tests", "Released");
    private static readonly string[] Projects =
    [
        "Csmr.Abstractions", "Csmr.Administration", "Csmr.Calls", "Csmr.Composition", "Csmr.Entities", "Csmr.Grains", "Csmr.Machines",
        "Csmr.Replication", "Csmr.Services", "Csmr.UserCode", "Csmr.Values", "Csmr.Workflows",
    ];

    private static readonly Dictionary<ReleasedFiles, Lazy<BuildContext>> Releases = ReleasedFiles.All.ToDictionary(
        static files => files,
        static files => new Lazy<BuildContext>(() => new($"RELEASED_{files.Commit.ToUpperInvariant()}", files.ReadAssemblies())));

    private static readonly Lazy<byte[]> TodaysBuild = new(static () => CompileBuild("TODAY", ReadToday()));

    private readonly Dictionary<string, Assembly> _apart = new(StringComparer.Ordinal);

    private BuildContext(string name, IReadOnlyDictionary<string, byte[]> assemblies, byte[]? build = null)
        : base(name)
    {
        foreach (var (project, bytes) in assemblies.Append(new("Csmr.Build", build ?? CompileBuild(name, assemblies))))
        {
            using var stream = new MemoryStream(bytes);
            _apart.Add(project, LoadFromStream(stream));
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
    /// <param name="project">The assembly's name.</param>
    /// <param name="mutant">Its bytes.</param>
    /// <returns>The build.</returns>
    public static IBuild OfToday(string project, byte[] mutant) =>
        new BuildContext("TODAY", new Dictionary<string, byte[]>(ReadToday()) { [project] = mutant }, TodaysBuild.Value).Build;

    /// <inheritdoc/>
    protected override Assembly? Load(AssemblyName assemblyName) => _apart.GetValueOrDefault(assemblyName.Name!);

    private static Dictionary<string, byte[]> ReadToday() =>
        Projects.ToDictionary(static name => name, static name => File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, $"{name}.dll")));

    private static byte[] CompileBuild(string name, IReadOnlyDictionary<string, byte[]> assemblies)
    {
        var syntax = new CSharpParseOptions(LanguageVersion.Latest, DocumentationMode.None, preprocessorSymbols: [name]);
        var others = LoadableAssemblies.Where(project => !assemblies.ContainsKey(project) && !Projects.Contains(project));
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
