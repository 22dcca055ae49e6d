using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Hosting.Options;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Hosting.Silos;

/// <summary>
/// The folder <c>builds</c> of a data directory: a folder with the files of each build, and <c>groups.json</c>, which says what each group
/// keeps. A build is on the disk before the server executes with it. Thread-safe.
/// </summary>
internal sealed class BuildStore
{
    private const string Index = "groups.json";

    private static readonly JsonSerializerOptions Readable = new() { WriteIndented = true };

    private readonly Lock _lock = new();
    private readonly string _folder;
    private readonly Action<string> _warn;
    private readonly IReadOnlyCollection<string> _replaced;
    private readonly Dictionary<string, GroupRecord> _groups;
    private readonly Dictionary<GroupId, StoredBuilds> _running = [];
    private readonly HashSet<string> _copied = [];
    private readonly Dictionary<(string Root, string Id), System.Reflection.Assembly?> _loaded = [];

    /// <summary>Stores the running builds of a plan.</summary>
    /// <param name="directory">The data directory, locked.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="level">The level that the server has agreed to.</param>
    /// <param name="replaced">The builds in whose place the running ones execute.</param>
    /// <param name="executes">Whether the server may have a state of a group. If not, it needs no earlier builds.</param>
    /// <param name="warn">Takes warnings.</param>
    public BuildStore(
        string directory, Plan plan, int level, IReadOnlyCollection<string> replaced, Func<GroupPlan, bool> executes, Action<string> warn)
    {
        (_folder, _replaced, _warn) = (Path.Combine(directory, "builds"), replaced, warn);
        _groups = ReadIndex(IndexPath);
        var hasNews = false;
        foreach (var group in plan.Groups.Where(static group => group.Build is not null))
        {
            hasNews |= Start(group, level, executes(group));
            _running[group.Id] = new StoredBuilds(this, group);
        }

        try
        {
            if (_running.Count > 0)
            {
                Save();
            }
        }
        catch (IOException cause) when (!hasNews)
        {
            // The disk may be full. The next start concludes the same from the old file.
            warn($"{IndexPath} cannot be written: {cause.Message}");
        }
    }

    private string IndexPath => Path.Combine(_folder, Index);

    /// <summary>Whether no server with this <c>--data</c> has stored a build.</summary>
    public static bool IsNew(string data) => !ReadIndexes(data).Any(static index => index.Count > 0);

    /// <summary>Whether a server with this <c>--data</c> has started with a build before.</summary>
    public static bool HasStarted(string data, Build build) =>
        ReadIndexes(data).SelectMany(static index => index.Values).Any(group => group.Find(build).Any());

    /// <summary>Whether such a server may bring a build into a group, although the check refuses it.</summary>
    public static bool HasRun(string data, Build build, GroupId group) => HasStarted(data, build)
        && !ReadIndexes(data).Any(index => index.GetValueOrDefault(group.Name)?.Find(build).Any(static code => code.IsRefused) == true);

    public IBuilds? Find(GroupPlan group) => _running.GetValueOrDefault(group.Id);

    /// <summary>Forgets a dropped group, and deletes the builds that no other one keeps.</summary>
    public void Remove(GroupId group)
    {
        lock (_lock)
        {
            _groups.Remove(group.Name);
            if (File.Exists(IndexPath))
            {
                Save();
            }
        }
    }

    private static IEnumerable<Dictionary<string, GroupRecord>> ReadIndexes(string data) =>
        Directory.Exists(data) ? Directory.GetDirectories(data).Select(static node => ReadIndex(Path.Combine(node, "builds", Index))) : [];

    private static Dictionary<string, GroupRecord> ReadIndex(string path)
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize<Dictionary<string, GroupRecord>>(File.ReadAllBytes(path))! : [];
        }
        catch (JsonException cause)
        {
            throw new StartException(
                StartException.Trouble, $"{path} is damaged: {cause.Message} Copy the folder 'builds' from another server", cause);
        }
    }

    /// <summary>Returns whether the group gets a build or a setting that must be on the disk before it runs.</summary>
    private bool Start(GroupPlan group, int level, bool executes)
    {
        var before = _groups.GetValueOrDefault(group.Id.Name) ?? new GroupRecord(KeptBuilds.None, []);
        if (executes && before.Kept.Ids is [.., var last] && !IsReplaced(before, last) && before.Code[last].FindOtherOrder() is { } order)
        {
            throw new StartException(
                StartException.Usage,
                $"group {group.Id} has compared texts in the order '{order}', but this server has '{TextOrders.OfServer}'. "
                + $"Its log would give other answers. {TextOrders.Advise(order)}. "
                + $"To change the order of build {last}, see docs/operate/builds.md");
        }

        if (before.Kept is { IsReleased: true, Ids: [_, ..] } or { Ids: [_] })
        {
            before.Code[before.Kept.Ids[^1]].HasRun = true;
        }

        var (id, earlierId) = (group.Build!, group.EarlierBuild!);
        var code = Keep(group) with
        {
            IsRefused = group.BuildRefusal is not null,
            HasRun = before.Code.GetValueOrDefault(id)?.HasRun ?? false,
        };
        var former = executes ? before.Kept : before.Kept.Release();
        var kept = former.Start(id, earlierId, level);
        if (earlierId != id && kept.Ids.Contains(earlierId) && Build.Find(group.Shards[0].Machine) is { } build)
        {
            Copy(build, earlierId, build.EarlierFiles);
        }

        // G9: two builds have one earlier id if they differ in a library that it does not cover. It stays with the first of them.
        var stays = executes && KeptBuilds.MaySwitch(level) && !IsReplaced(before, earlierId);
        var earlier = stays && before.Code.GetValueOrDefault(earlierId) is { } first && first.IsOtherThan(id) ? first : code;
        Set(group.Id, kept, new(before.Code) { [earlierId] = earlier, [id] = code });
        return !kept.Ids.SequenceEqual(former.Ids) || kept.First != former.First
            || JsonSerializer.Serialize(code) != JsonSerializer.Serialize(before.Code.GetValueOrDefault(id));
    }

    /// <summary>Copies the files of a group's running build, and says how to load them.</summary>
    private CodeRecord Keep(GroupPlan group)
    {
        var shards = group.Shards.ToDictionary(static shard => shard.Id.Name, Keep);
        var order = shards.Values.Select(static code => code.TextOrder).FirstOrDefault(static one => one is not null);
        return group.IsShared ? new CodeRecord(Root: "", Settings: [], order, group.Build) { Shards = shards } : shards[group.Id.Name];
    }

    private CodeRecord Keep(ShardPlan shard)
    {
        var build = Build.Find(shard.Machine)!;
        (shard.Machine as EntityType)?.Warn = _warn;
        if (_copied.Add(build.Id))
        {
            Copy(build, build.Id, build.Files);
        }

        var settings = shard.Definition.Settings.ToDictionary(static one => one.Name, one => shard.Settings[one.Name].ToString());
        return new CodeRecord(build.Root, settings, build.TextOrder, build.Id) { Machine = shard.Definition.Name };
    }

    private bool IsReplaced(GroupRecord group, string id) =>
        _replaced.Contains(id) || _replaced.Contains(group.Code.GetValueOrDefault(id)?.PrintedId);

    private void Copy(Build build, string id, IReadOnlyDictionary<string, byte[]> files)
    {
        foreach (var (name, hash) in files)
        {
            var target = Path.Combine(_folder, id, name);
            if (File.Exists(target) && SHA256.HashData(File.ReadAllBytes(target)).SequenceEqual(hash))
            {
                continue;
            }

            var bytes = File.ReadAllBytes(Path.Combine(build.Folder, name));
            if (!SHA256.HashData(bytes).SequenceEqual(hash))
            {
                throw new StartException(StartException.Trouble, $"{name} has changed while the server started. Start it again");
            }

            DurableFile.CreateDirectory(Path.GetDirectoryName(target)!);
            DurableFile.Replace(target, file => file.Write(bytes));
        }
    }

    private void Set(GroupId group, KeptBuilds kept, Dictionary<string, CodeRecord> code) =>
        _groups[group.Name] = new GroupRecord(kept, code.Where(one => kept.Ids.Contains(one.Key)).ToDictionary());

    // Groups that are not in the manifest keep their builds, as they keep their data.
    private void Save()
    {
        DurableFile.Replace(IndexPath, file => JsonSerializer.Serialize(file, _groups, Readable));
        var kept = _groups.Values
            .SelectMany(static group => group.Code.Values.SelectMany(static code => code.Parts).Select(static code => code.PrintedId)
                .Concat(group.Kept.Ids))
            .ToHashSet();
        foreach (var folder in Directory.GetDirectories(_folder).Where(folder => !kept.Contains(Path.GetFileName(folder))))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private MachineBuild? Load(GroupPlan group, string id)
    {
        var record = _groups[group.Id.Name];
        var code = record.Code.GetValueOrDefault(id);
        var isReplaced = IsReplaced(record, id);
        var isEarlierId = id == group.EarlierBuild && !Build.Find(group.Shards[0].Machine)!.HasLibraryOfServer
            && code?.IsOtherThan(group.Build!) != true;
        if (id == group.Build || isEarlierId || (isReplaced && code is null))
        {
            return GroupCode.Of(group) with { Id = id };
        }

        if (code is null)
        {
            return null;
        }

        // A replaced build keeps its shards, because they are replicated state.
        var stored = code.Shards ?? new() { [group.Id.Name] = code };
        var shards = stored.Select(
            one => Load(group, new GroupId(one.Key), one.Value, code.Shards is null ? id : one.Value.PrintedId!, isReplaced))
            .OfType<ShardCode>().ToArray();
        return shards.Length < stored.Count ? null
            : new MachineBuild(id, shards[0].Type, shards[0].Settings) { Shards = code.Shards is null ? [] : shards };
    }

    private ShardCode? Load(GroupPlan group, GroupId shard, CodeRecord code, string id, bool isReplaced)
    {
        var planned = group.Shards.FirstOrDefault(one => one.Service == ShardPlan.GetService(shard.Name));
        var running = Build.Find((planned ?? group.Shards[0]).Machine)!;
        if (planned is not null && (isReplaced || _replaced.Contains(id) || id == running.Id))
        {
            return new ShardCode(shard, planned.Machine, planned.Settings);
        }

        if (code.FindOtherOrder() is { } order)
        {
            _warn($"Build {id} of group {group.Id} compares texts in the order '{order}'. {TextOrders.Advise(order)}");
            return null;
        }

        var root = Path.Combine(_folder, code.PrintedId ?? id, code.Root);
        try
        {
            var assembly = _loaded[(root, id)] = _loaded.GetValueOrDefault((root, id)) ?? running.LoadKept(root, id, code.PrintedId);
            var type = MachineAssemblies.Find([assembly], code.Machine ?? planned?.Definition.Name ?? shard.Name, excuses: static _ => true)
                ?? throw new MachineCatalogException("It lacks the machine.");
            (type as EntityType)?.Warn = _warn;
            var given = type.Definition.Settings.ToDictionary(static one => one.Name, one => Parse(one.Type, code.Settings[one.Name]));
            return new ShardCode(shard, type, new MachineSettings(type.Definition, given));
        }
        catch (Exception cause)
            when (cause is IOException or BadImageFormatException or MachineCatalogException or UnauthorizedAccessException)
        {
            _warn($"{root} cannot be loaded: {cause.Message} Copy its folder from another server");
            return null;
        }
    }

    private static Value Parse(ValueType type, string text) => type.Carrier switch
    {
        ValueKind.Long => Value.Of(long.Parse(text)),
        ValueKind.Bool => Value.Of(bool.Parse(text)),
        _ => Value.Of(text),
    };

    /// <summary>How a group loads a build.</summary>
    /// <param name="Root">The file with the machine.</param>
    /// <param name="Settings">The settings that the build ran with. A later manifest may lack some.</param>
    /// <param name="TextOrder">The order of texts that it ran with; null if it compares none, or if that is unknown.</param>
    /// <param name="PrintedId">The id that the server has printed for it, and the folder with all its files.</param>
    private sealed record CodeRecord(string Root, Dictionary<string, string> Settings, string? TextOrder, string? PrintedId)
    {
        /// <summary>Whether the check refuses the build, and this server has no snapshot that shows that the group runs it.</summary>
        public bool IsRefused { get; set; }

        /// <summary>Whether the group is known to have run it.</summary>
        public bool HasRun { get; set; }

        /// <summary>The name of the machine; null in the records of earlier releases.</summary>
        public string? Machine { get; init; }

        /// <summary>For a shared group: the code of each shard, in their order. The record itself then has no files.</summary>
        public Dictionary<string, CodeRecord>? Shards { get; init; }

        [JsonIgnore]
        public IEnumerable<CodeRecord> Parts => Shards?.Values ?? (IEnumerable<CodeRecord>)[this];

        public bool IsOtherThan(string id) => PrintedId is not null && PrintedId != id;

        public string? FindOtherOrder() => TextOrder == TextOrders.OfServer ? null : TextOrder;
    }

    private sealed record GroupRecord(KeptBuilds Kept, Dictionary<string, CodeRecord> Code)
    {
        // The earlier id does not cover each library. If this release has stored it, the other id tells whether the files are the same.
        public IEnumerable<CodeRecord> Find(Build build) => Code
            .Where(one => one.Value.Parts.Any(part => part.PrintedId is { } id ? build.HasId(id) : one.Key == build.EarlierId))
            .Select(static one => one.Value);
    }

    private sealed class StoredBuilds(BuildStore store, GroupPlan group) : IBuilds
    {
        private readonly Dictionary<string, MachineBuild?> _found = [];
        private volatile KeptBuilds _kept = store._groups[group.Id.Name].Kept;
        private volatile bool _awaitsSnapshot = store._replaced.Count > 0 || group.BuildRefusal is not null;

        // Without that build, the replica finds out at the first switch that its state does not count. An entity has none by then.
        public string First =>
            !group.Definition.IsEntity && _kept.First is { } first && Find(first) is not null ? first : group.Build!;

        public bool HasEarlier => _awaitsSnapshot || _kept is { Ids.Length: > 1, IsReleased: false };

        public bool IsWayBack { get; } = store._groups[group.Id.Name].Code[group.Build!].HasRun;

        public bool Has(string build) => _kept.Ids.Contains(build) || store._replaced.Contains(build);

        public MachineBuild? Find(string build)
        {
            lock (store._lock)
            {
                return _found.TryGetValue(build, out var found) ? found : _found[build] = store.Load(group, build);
            }
        }

        public void Release()
        {
            lock (store._lock)
            {
                try
                {
                    _kept = _kept.Release();
                    _awaitsSnapshot = false;
                    var record = store._groups[group.Id.Name];
                    group.Shards.SelectMany(shard => record.Find(Build.Find(shard.Machine)!)).ToList()
                        .ForEach(static code => code.IsRefused = false);
                    store.Set(group.Id, _kept, store._groups[group.Id.Name].Code);
                    store.Save();
                }
                catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
                {
                    store._warn($"{store._folder}: earlier builds cannot be deleted: {cause.Message}");
                }
            }
        }
    }
}
