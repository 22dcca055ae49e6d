using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Csmr.Machines;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Builds;

/// <summary>
/// An assembly with machines, and the assemblies beside it that it needs. Its id is a hash of all that decides its answers: their contents,
/// and the order of texts if it depends on that.
/// </summary>
public sealed record Build
{
    public const int IdLength = 16;

    private static readonly ConditionalWeakTable<Assembly, Build> Known = [];

    private readonly Lazy<NeededLevel> _needs;

    private Build(string root)
    {
        Folder = Path.GetDirectoryName(root)!;
        Root = Path.GetFileName(root);
        var hashes = new Dictionary<string, byte[]>();
        Files = ListFiles(hashes, Libraries.IsShared);
        EarlierFiles = ListFiles(hashes, static path => Libraries.HasSharedName(Path.GetFileNameWithoutExtension(path)));
        _needs = new Lazy<NeededLevel>(() => MemberLevels.Find(Files.Keys.Select(file => Path.Combine(Folder, file))));
    }

    /// <summary>One file that compares no texts runs alike at each level, so it has one id.</summary>
    public string Id => Files.Count == 1 && TextOrder is null ? EarlierId : Hash($"own libraries\0{TextOrder}\0", Files);

    /// <summary>Its id below <see cref="Replay.OwnLibraries"/>. With that id, it runs with the server's libraries.</summary>
    public string EarlierId => Hash("", EarlierFiles);

    public string Folder { get; }

    /// <summary>The name of the file with the machines.</summary>
    public string Root { get; }

    /// <summary>The SHA-256 of each file, by its name.</summary>
    public IReadOnlyDictionary<string, byte[]> Files { get; }

    /// <summary>The files that count for <see cref="EarlierId"/>.</summary>
    public IReadOnlyDictionary<string, byte[]> EarlierFiles { get; }

    /// <summary>The server's <see cref="TextOrders">order of texts</see>; null if no answer depends on it.</summary>
    public string? TextOrder { get; private init; }

    /// <summary>Whether the server has a library of this build too. Then it may answer differently with its earlier id.</summary>
    public bool HasLibraryOfServer =>
        !IsProgram && Files.Keys.Any(file => file != Root && Libraries.OfServer.ContainsKey(Path.GetFileNameWithoutExtension(file)));

    /// <summary>The level of the oldest release that can load it.</summary>
    public NeededLevel Needs => _needs.Value;

    private bool IsProgram => Libraries.IsOfProgram(Path.Combine(Folder, Root));

    /// <summary>Reads the build of a machine, once in a process. Null if its assembly has no file.</summary>
    public static Build? Find(IStateMachineType machine)
    {
        if (MachineAssemblies.GetClass(machine).Assembly is not { Location.Length: > 0 } assembly)
        {
            return null;
        }

        var build = Known.GetValue(assembly, static assembly => new Build(assembly.Location));
        return machine is EntityType { Code.ComparesTexts: true } ? build with { TextOrder = TextOrders.OfServer } : build;
    }

    /// <summary>Loads another build from its folder, to compare it with the running one.</summary>
    /// <param name="root">Its file with the machines.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="BadImageFormatException">It is no assembly.</exception>
    public static Assembly LoadToCompare(string root)
    {
        var path = Path.GetFullPath(root);
        var folder = Path.GetDirectoryName(path)!;
        return new BuildLoader(new BuildSource(folder, folder) { IsKept = true }).LoadFile(path);
    }

    /// <summary>Whether a machine of this build may have that id at this server. Some of its machines may compare texts.</summary>
    public bool HasId(string id) => id == (this with { TextOrder = null }).Id || id == (this with { TextOrder = TextOrders.OfServer }).Id;

    /// <summary>Loads the copy of a build beside this one, which is the running one.</summary>
    /// <param name="root">The copy's file with the machines.</param>
    /// <param name="id">The id that the copy must have at this server.</param>
    /// <param name="wholeId">The id that covers all its files; null if that is unknown.</param>
    /// <exception cref="IOException">The copy is damaged.</exception>
    public Assembly LoadKept(string root, string id, string? wholeId = null)
    {
        var kept = new Build(root);
        var hasOwnLibraries = kept.HasId(id);
        if (!hasOwnLibraries && (id != kept.EarlierId || (wholeId is not null && !kept.HasId(wholeId))))
        {
            throw new IOException("A file of it is missing or damaged.");
        }

        // The libraries of a user's program were the server's, and the running program may have newer ones.
        var source = new BuildSource(kept.Folder, Folder) { IsKept = true, PrefersServer = !hasOwnLibraries && !IsProgram };
        return new BuildLoader(source).LoadFile(root);
    }

    internal static string[] ReadReferences(string path) => AssemblyFiles.ReadReferences(File.OpenRead(path))!;

    private static string Hash(string head, IReadOnlyDictionary<string, byte[]> files)
    {
        var listed = files.SelectMany(static file => Encoding.UTF8.GetBytes($"{file.Key}\0").Concat(file.Value));
        return Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes(head), .. listed]))[..IdLength];
    }

    private SortedDictionary<string, byte[]> ListFiles(Dictionary<string, byte[]> hashes, Func<string, bool> isShared)
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        var open = new Queue<string>([Root]);
        while (open.TryDequeue(out var name))
        {
            var path = Path.Combine(Folder, name);
            if (!files.ContainsKey(name) && File.Exists(path) && (name == Root || !isShared(path)))
            {
                files[name] = hashes[name] = hashes.GetValueOrDefault(name) ?? SHA256.HashData(File.ReadAllBytes(path));
                Array.ForEach(ReadReferences(path), reference => open.Enqueue($"{reference}.dll"));
            }
        }

        return files;
    }
}
