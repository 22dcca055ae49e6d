using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.Harness;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Text;

namespace Csmr.Mutation;

/// <summary>
/// Compiles one project of the product in memory, with or without a mutant. The sources are read and parsed once; a mutant
/// costs the parsing of what it changes and the emission.
/// </summary>
public sealed class MutantCompiler
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    // The analysis of null references only warns, and changes no code.
    private static readonly CSharpParseOptions Syntax =
        new CSharpParseOptions(LanguageVersion.Latest, DocumentationMode.None).WithFeatures([new("run-nullable-analysis", "never")]);

    private readonly Dictionary<string, SyntaxTree> _sources = new(StringComparer.Ordinal);
    private readonly Func<string, string> _adapt;
    private readonly string _name;
    private readonly CSharpCompilation _unchanged;

    /// <summary>Makes one.</summary>
    /// <param name="built">The project's assembly as the build made it: its name, its friends, and where it stands in the repository.</param>
    /// <param name="adapt">What the build's source generators would do to a file's text, if they have a part in the project.</param>
    public MutantCompiler(Assembly built, Func<string, string>? adapt = null)
    {
        _adapt = adapt ?? (static text => text);
        _name = built.GetName().Name!;
        var friends = built.GetCustomAttributes<InternalsVisibleToAttribute>()
            .Select(friend => $"[assembly: System.Runtime.CompilerServices.InternalsVisibleTo(\"{friend.AssemblyName}\")]\n");
        foreach (var path in Directory.EnumerateFiles(Repository.At("src", _name), "*.cs", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            var file = Path.GetRelativePath(Repository.Root, path);
            _sources[file] = Parse(file, File.ReadAllText(path));
        }

        _unchanged = CSharpCompilation.Create(
            _name,
            [Parse("Adjoined.cs", ImplicitUsings + string.Concat(friends)), .. _sources.OrderBy(source => source.Key, StringComparer.Ordinal).Select(source => source.Value)],
            References(),
            new CSharpCompilationOptions(
                OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release, nullableContextOptions: NullableContextOptions.Enable,
                allowUnsafe: true, deterministic: true));
    }

    /// <summary>Compiles.</summary>
    /// <param name="mutant">The mutant to plant; null for the sources as they are.</param>
    /// <returns>The assembly's bytes.</returns>
    /// <exception cref="MutantException">An edit does not fit, or the result does not compile.</exception>
    public byte[] Compile(Mutant? mutant)
    {
        var compilation = ParseChanges(mutant).Aggregate(
            _unchanged, (changed, file) => changed.ReplaceSyntaxTree(_sources[file.FilePath], file));
        return Emit(compilation, mutant is null ? _name : $"mutant '{mutant.Name}'");
    }

    /// <summary>Compiles the project once with all mutants that can stand behind a switch (<see cref="MutantSwitch"/>).</summary>
    /// <returns>The assembly's bytes, and the numbers of these mutants by name.</returns>
    internal (byte[] Compiled, IReadOnlyDictionary<string, int> Ids) CompileSwitched(IReadOnlyList<Mutant> mutants)
    {
        var switches = mutants.SelectMany(static mutant => mutant.Edits).Select(static edit => edit.File).Distinct().Where(_sources.ContainsKey)
            .ToDictionary(static file => file, file => new MutantSwitch(_sources[file]));
        var ids = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var mutant in mutants)
        {
            var files = ParseChanges(mutant);
            if (files.TrueForAll(file => switches[file.FilePath].Fits(file)))
            {
                ids.Add(mutant.Name, ids.Count + 1);
                files.ForEach(file => switches[file.FilePath].Add(ids[mutant.Name], file));
            }
        }

        var compilation = switches.Aggregate(
            _unchanged.AddSyntaxTrees(Parse("Planted.cs", MutantSwitch.Source)),
            (changed, file) => changed.ReplaceSyntaxTree(_sources[file.Key], Parse(file.Key, file.Value.ToText())));
        return (Emit(compilation, $"a mutant of {_name}"), ids);
    }

    private static byte[] Emit(CSharpCompilation compilation, string what)
    {
        using var assembly = new MemoryStream();
        var result = compilation.Emit(assembly);
        var errors = result.Diagnostics.Where(static diagnostic => diagnostic.Severity == DiagnosticSeverity.Error).Take(5)
            .Select(static error => $"{error}\n    {error.Location.SourceTree?.GetText().Lines.GetLineFromPosition(error.Location.SourceSpan.Start)}");
        return result.Success
            ? assembly.ToArray()
            : throw new MutantException($"{what} does not compile, which catches nothing: {string.Join('\n', errors)}");
    }

    private List<SyntaxTree> ParseChanges(Mutant? mutant) =>
    [
        .. (mutant?.Apply() ?? []).Select(changed => _sources.ContainsKey(changed.File)
            ? Parse(changed.File, changed.Text)
            : throw new MutantException($"mutant '{mutant!.Name}': {changed.File} is no source of {_name}")),
    ];

    private SyntaxTree Parse(string file, string text) => CSharpSyntaxTree.ParseText(SourceText.From(_adapt(text)), Syntax, file);

    /// <summary>The framework and the product's other assemblies.</summary>
    private IEnumerable<MetadataReference> References() => LoadableAssemblies.Where(name => name != _name
        && (name is "YamlDotNet" or "Cronos" or "Mono.Cecil" or "Mono.Cecil.Rocks" or "netstandard"
            or "Google.Protobuf" or "Grpc.Core.Api" or "Microsoft.DurableTask.Grpc" or "Microsoft.Extensions.Logging.Abstractions"
            || name.StartsWith("System", StringComparison.Ordinal)
            || name.StartsWith("Csmr.", StringComparison.Ordinal)));
}
