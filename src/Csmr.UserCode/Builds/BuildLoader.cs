using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Csmr.Machines;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Net10;

namespace Csmr.UserCode.Builds;

/// <summary>Where the files of a build come from.</summary>
/// <param name="Folder">The folder with its assemblies.</param>
/// <param name="Otherwise">The folder of the running build. It has the files that are no part of a build, such as native ones.</param>
internal sealed record BuildSource(string Folder, string Otherwise)
{
    /// <summary>Whether the server's libraries come before its own, as they did below <see cref="Replay.OwnLibraries"/>.</summary>
    public bool PrefersServer { get; init; }

    /// <summary>Whether its files are read into memory, so that each system can delete them.</summary>
    public bool IsKept { get; init; }
}

/// <summary>G9: loads a build with its own libraries, apart from the server's and from those of other builds.</summary>
internal sealed class BuildLoader : AssemblyLoadContext
{
    private static readonly AssemblyLoadContext Server = GetLoadContext(typeof(BuildLoader).Assembly)!;
    private static readonly ConcurrentDictionary<string, BuildLoader> Running = new();
    private static readonly ConditionalWeakTable<Assembly, ConcurrentDictionary<string, BuildLoader>> Copies = [];
    private static readonly ConditionalWeakTable<Assembly, Assembly> Written = [];
    private static readonly ConditionalWeakTable<Assembly, string> Files = [];
    private static readonly string NativeEnding = OperatingSystem.IsWindows() ? ".dll" : OperatingSystem.IsMacOS() ? ".dylib" : ".so";

    private readonly ConcurrentDictionary<string, Lazy<Assembly>> _loaded = new();
    private readonly BuildSource _source;
    private readonly CopyRules? _rules;

    public BuildLoader(BuildSource source, CopyRules? rules = null)
        : base($"build {Path.GetFileName(source.Folder)}")
    {
        _source = source;
        _rules = rules;
        ResolvingUnmanagedDll += (_, name) => new[] { name, $"{name}{NativeEnding}", $"lib{name}{NativeEnding}" }
            .Select(file => Path.Combine(source.Otherwise, file)).Where(File.Exists).Select(LoadUnmanagedDllFromPath).FirstOrDefault();
    }

    /// <summary>Loads a file that a manifest or a flag names. The program may have that assembly itself.</summary>
    public static Assembly LoadRunning(string path) => Libraries.OfServer.ContainsKey(Path.GetFileNameWithoutExtension(path))
        ? Assembly.LoadFrom(path)
        : Running.GetOrAdd(Path.GetDirectoryName(path)!, static folder => new BuildLoader(new BuildSource(folder, folder))).LoadFile(path);

    /// <summary>Returns the file that an assembly was read from; empty if it has none.</summary>
    public static string FindFile(Assembly assembly) => Files.TryGetValue(assembly, out var path) ? path : assembly.Location;

    /// <summary>Loads the code of an entity again, and lets it count its steps. Null if it has no file.</summary>
    public static BuildLoader? Count(Type entity, MethodBase[] initializers)
    {
        if (FindFile(entity.Assembly) is not { Length: > 0 } path)
        {
            return null;
        }

        var trusted = CodeRules.Of(entity).TrustedAssemblies;
        return Copy(entity.Assembly, path, new CopyRules(path, trusted, [.. initializers.Select(static method => method.MetadataToken)]));
    }

    /// <summary>Returns the assembly from which the state machines of a user's assembly run: a copy, if it is for .NET 10.</summary>
    public static Assembly PrepareMachines(Assembly written)
    {
        if (FindFile(written) is not { Length: > 0 } path || !Net10Code.IsOld(path))
        {
            return written;
        }

        var copy = Copy(written, path, new CopyRules(path, trusted: [], initializers: []) { IsOfEntity = false }).LoadFile(path);
        Written.TryAdd(copy, written);
        return copy;
    }

    /// <summary>Finds a class of <see cref="PrepareMachines"/> in the assembly that its author has written.</summary>
    public static Type FindWritten(Type type) =>
        Written.TryGetValue(type.Assembly, out var written) ? written.GetType(type.FullName!)! : type;

    public Assembly LoadFile(string path) => _loaded.GetOrAdd(File.Exists(path) ? path : throw Missing(path), Prepare).Value;

    /// <summary>Finds this loader's copy of a type.</summary>
    public Type Find(Type written) => Type.GetType(written.AssemblyQualifiedName!, Find, null, throwOnError: true)!;

    /// <summary>Finds this loader's copy of an assembly, in the version that its folder has.</summary>
    public Assembly Find(AssemblyName written) => LoadFromAssemblyName(new AssemblyName { Name = written.Name });

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        var file = Path.Combine(assemblyName.CultureName ?? "", $"{assemblyName.Name}.dll");
        var own = Path.Combine(_source.Folder, file);
        if (Libraries.OfServer.ContainsKey(assemblyName.Name!) && (_source.PrefersServer || !File.Exists(own) || Libraries.IsShared(own)))
        {
            return Server.LoadFromAssemblyName(assemblyName);
        }

        return Array.Find([own, Path.Combine(_source.Otherwise, file)], File.Exists) is { } path ? LoadFile(path) : null;
    }

    private static BuildLoader Copy(Assembly written, string path, CopyRules rules)
    {
        var folder = Path.GetDirectoryName(path)!;
        var source = (GetLoadContext(written) as BuildLoader)?._source ?? new BuildSource(folder, folder);
        var loader = Copies.GetOrCreateValue(written).GetOrAdd(rules.Key, _ => new BuildLoader(source, rules));
        loader.LoadFile(path);
        return loader;
    }

    private static FileNotFoundException Missing(string path) => new($"There is no file '{path}'.", path);

    private Lazy<Assembly> Prepare(string path) => new(() =>
    {
        var assembly = Read(path);
        Files.TryAdd(assembly, path);
        return assembly;
    });

    private Assembly Read(string path)
    {
        if (_rules?.Rewrites(path) == true)
        {
            var counted = CountedAssembly.Of(path, _rules, _source.Folder, _source.Otherwise);
            return Read(counted.Code, counted.Symbols);
        }

        return _source.IsKept ? Read(File.ReadAllBytes(path), symbols: null) : LoadFromAssemblyPath(path);
    }

    private Assembly Read(byte[] code, byte[]? symbols)
    {
        using var codeStream = new MemoryStream(code);
        using var symbolStream = symbols is null ? null : new MemoryStream(symbols);
        return LoadFromStream(codeStream, symbolStream);
    }
}
