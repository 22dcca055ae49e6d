using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using System.Security.Cryptography;
using System.Text;
using Csmr.UserCode.Checks;

namespace Csmr.UserCode.Builds;

/// <summary>An assembly with machines, and the assemblies beside it that it needs. Its id is a hash of their contents.</summary>
public sealed class Build
{
    public const int IdLength = 16;

    private static readonly ConditionalWeakTable<Assembly, Build> Known = [];

    // The server gives these to each build, so that they share its types.
    private static readonly string[] Platform =
    [
        "Csmr.Abstractions", "Csmr.Calls", "Csmr.Client", "Csmr.Composition", "Csmr.Entities", "Csmr.Gateway", "Csmr.Grains",
        "Csmr.Hosting", "Csmr.Replication", "Csmr.Services", "Csmr.Storage", "Csmr.UserCode", "Orleans",
    ];

    private Build(string root)
    {
        var (files, open) = (new SortedDictionary<string, byte[]>(StringComparer.Ordinal), new Queue<string>([root]));
        Folder = Path.GetDirectoryName(root)!;
        while (open.TryDequeue(out var path))
        {
            if (!files.ContainsKey(Path.GetFileName(path)) && File.Exists(path))
            {
                files[Path.GetFileName(path)] = SHA256.HashData(File.ReadAllBytes(path));
                ReadReferences(path).Where(static name => !IsOfPlatform(name)).ToList()
                    .ForEach(name => open.Enqueue(Path.Combine(Folder, $"{name}.dll")));
            }
        }

        (Root, Files) = (Path.GetFileName(root), files);
        byte[] listed = [.. files.SelectMany(static file => Encoding.UTF8.GetBytes($"{file.Key}\0").Concat(file.Value))];
        Id = Convert.ToHexStringLower(SHA256.HashData(listed))[..IdLength];
    }

    public string Id { get; }

    public string Folder { get; }

    /// <summary>The name of the file with the machines.</summary>
    public string Root { get; }

    /// <summary>The SHA-256 of each file, by its name.</summary>
    public IReadOnlyDictionary<string, byte[]> Files { get; }

    /// <summary>Reads the build of a machine, once in a process. Null if its assembly has no file.</summary>
    public static Build? Find(IStateMachineType machine) =>
        MachineAssemblies.GetClass(machine).Assembly is { Location.Length: > 0 } assembly
            ? Known.GetValue(assembly, static assembly => new Build(assembly.Location))
            : null;

    /// <summary>Loads a copy of a build beside the running one.</summary>
    /// <param name="root">The copy's file with the machines.</param>
    /// <param name="id">The id that the copy must have.</param>
    /// <param name="otherwise">The folder of the running build. It has the files that are no part of a build, such as native ones.</param>
    /// <exception cref="IOException">The copy is damaged.</exception>
    public static Assembly Load(string root, string id, string otherwise) => new Build(root).Id == id
        ? new KeptContext(Path.GetDirectoryName(root)!, otherwise).LoadFile(root)
        : throw new IOException("A file of it is missing or damaged.");

    /// <summary>Loads another build from its folder, to compare it with the running one.</summary>
    /// <param name="root">Its file with the machines.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="BadImageFormatException">It is no assembly.</exception>
    public static Assembly LoadToCompare(string root)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(root))!;
        return new KeptContext(folder, otherwise: folder).LoadFile(root);
    }

    internal static bool IsOfPlatform(string assembly) => ReachableCode.IsOfDotNet(assembly)
        || Array.Exists(Platform, name => assembly == name || assembly.StartsWith($"{name}.", StringComparison.Ordinal));

    internal static string[] ReadReferences(string path) => AssemblyFiles.ReadReferences(File.OpenRead(path))!;

    private sealed class KeptContext : AssemblyLoadContext
    {
        private readonly string _folder;

        public KeptContext(string folder, string otherwise)
            : base($"build {Path.GetFileName(folder)}")
        {
            _folder = folder;
            Resolving += (_, name) => TryLoad(otherwise, name);
            ResolvingUnmanagedDll += (_, name) => new[] { name, $"{name}.so", $"lib{name}.so" }
                .Select(file => Path.Combine(otherwise, file)).Where(File.Exists).Select(LoadUnmanagedDllFromPath).FirstOrDefault();
        }

        // From memory, so that the file can be deleted on each system.
        public Assembly LoadFile(string path)
        {
            using var file = File.OpenRead(path);
            return LoadFromStream(file);
        }

        // The folder of a program has its own copies of the platform's assemblies.
        protected override Assembly? Load(AssemblyName assemblyName) =>
            IsOfPlatform(assemblyName.Name!) ? null : TryLoad(_folder, assemblyName);

        private Assembly? TryLoad(string folder, AssemblyName name) =>
            Path.Combine(folder, $"{name.Name}.dll") is var path && File.Exists(path) ? LoadFile(path) : null;
    }
}
