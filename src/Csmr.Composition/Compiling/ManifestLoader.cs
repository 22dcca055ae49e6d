using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Methods;

namespace Csmr.Composition.Compiling;

/// <summary>Reads the root file of a manifest, all included files, and the machines of the assemblies.</summary>
internal sealed class ManifestLoader(ManifestSource source, MachineCatalog catalog, FindingList findings)
{
    private const int FilesMax = 64;

    private readonly ManifestReader _reader = new(findings);
    private readonly List<ManifestFile> _files = [];
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private readonly HashSet<string> _assemblies = new(StringComparer.Ordinal);

    /// <summary>The files in the order of their inclusion, with the root first; empty if the root cannot be read.</summary>
    public IReadOnlyList<ManifestFile> Files => _files;

    /// <summary>The available machines, including those of the assemblies.</summary>
    public MachineCatalog Catalog { get; private set; } = catalog;

    /// <summary>Whether a file or a part of one could not be read.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Whether an assembly could not be loaded. An unknown machine may then be one of it.</summary>
    public bool LacksAssembly { get; private set; }

    /// <summary>The classes with operations that the manifest can name.</summary>
    public IReadOnlyList<OperationClass> Classes => field ??= [.. source.ListClasses?.Invoke(Catalog) ?? []];

    public void Load()
    {
        Load(source.Path, null, []);
        var named = _files.SelectMany(static file => file.Services).Select(static service => service.Machine).OfType<Located<string>>();
        foreach (var machine in named.DistinctBy(static machine => machine.Value))
        {
            try
            {
                AddMachine(machine);
            }
            catch (MachineCatalogException error)
            {
                LacksAssembly = true;
                findings.Add(FindingCodes.BadAssembly, machine.Position, error.Message.ReplaceLineEndings(" ").Trim());
            }
        }
    }

    private void AddMachine(Located<string> name)
    {
        if (Catalog.Find(name.Value) is null && source.FindMachine?.Invoke(name.Value) is { } found)
        {
            Catalog = Catalog.With(found);
        }

        var doubts = Catalog.Find(name.Value) is { } machine ? source.FindDoubts?.Invoke(machine) : null;
        foreach (var doubt in doubts ?? [])
        {
            findings.Add(FindingCodes.MayDiffer, name.Position, doubt);
        }
    }

    private void Load(string path, Located<string>? include, IReadOnlyList<string> includers)
    {
        _seen.Add(path);
        var text = source.ReadText(path);
        if (text is null)
        {
            IsPartial = true;
            findings.Add(FindingCodes.Unreadable, include?.Position ?? new Position(path, 1, 1), $"the file '{Suggestion.Shown(path)}' cannot be read");
            return;
        }

        if (_reader.Read(path, text, isRoot: include is null) is not { } file)
        {
            IsPartial = true;
            return;
        }

        IsPartial |= file.IsPartial;
        _files.Add(file);
        foreach (var assembly in file.Assemblies)
        {
            AddAssembly(path, assembly);
        }

        foreach (var included in file.Includes)
        {
            Include(path, included, [.. includers, path]);
        }
    }

    private void Include(string path, Located<string> included, IReadOnlyList<string> includers)
    {
        var target = Resolve(path, included.Value);
        if (includers.Contains(target))
        {
            findings.Add(
                FindingCodes.IncludeCycle,
                included.Position,
                $"'{Suggestion.Shown(target)}' includes this file, or is this file",
                "remove one of the includes");
        }
        else if (_seen.Count >= FilesMax && !_seen.Contains(target))
        {
            findings.Add(FindingCodes.IncludeCycle, included.Position, $"a manifest has at most {FilesMax} files");
        }
        else if (!_seen.Contains(target))
        {
            Load(target, included, includers);
        }
    }

    private void AddAssembly(string path, Located<string> assembly)
    {
        var target = Resolve(path, assembly.Value);
        if (!_assemblies.Add(target))
        {
            return;
        }

        var missing = source.FindMissing?.Invoke(target) ?? [];
        var remedy = missing.Count == 0 ? "" : $"'dotnet publish' copies {string.Join(", ", missing.Select(static name => $"{name}.dll"))} into the same directory, 'dotnet build' does not";
        try
        {
            Catalog = source.AddAssembly is null
                ? throw new MachineCatalogException("This program loads no assemblies.")
                : source.AddAssembly(Catalog, target);
            if (missing.Count > 0)
            {
                findings.Add(FindingCodes.MissingFiles, assembly.Position, $"assembly '{Suggestion.Shown(target)}' refers to missing files, so calls that need them will fail", remedy);
            }
        }
        catch (MachineCatalogException error)
        {
            LacksAssembly = true;
            findings.Add(FindingCodes.BadAssembly, assembly.Position, $"assembly '{Suggestion.Shown(target)}' cannot be used: {error.Message.ReplaceLineEndings(" ").Trim()}", remedy);
        }
    }

    /// <summary>Resolves a path relative to the file that contains it. The result has no <c>.</c> and, if possible, no <c>..</c>.</summary>
    internal static string Resolve(string from, string path)
    {
        // A colon is an ordinary character, except after the letter of a drive and in a URL.
        if (path.StartsWith('/') || path is [_, ':', '/' or '\\', ..] || path.Contains("://", StringComparison.Ordinal))
        {
            return path;
        }

        var folder = from.LastIndexOfAny(['/', '\\']) is var end and >= 0 ? from[..(end + 1)] : "";
        var parts = new List<string>();
        foreach (var part in (folder + path).Split('/', '\\'))
        {
            if (part == ".." && parts.Count > 0 && parts[^1] is not (".." or ""))
            {
                parts.RemoveAt(parts.Count - 1);
            }
            else if (part != ".")
            {
                parts.Add(part);
            }
        }

        return string.Join('/', parts);
    }
}
