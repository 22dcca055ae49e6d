using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Composition.Plans;
using Csmr.Hosting.Options;
using Csmr.Storage.Files;

namespace Csmr.Hosting.Silos;

/// <summary>
/// The properties of a shard that can never change, because all its replicas must execute the log in the same way. Operations are not among
/// them: silos compare them separately, and a later program may have more.
/// </summary>
/// <param name="Machine">The machine's name.</param>
/// <param name="Durability">The durability of acknowledged writes.</param>
/// <param name="Settings">The settings by their names. An additional setting in a later program is no change.</param>
/// <param name="Keys">All keys so far (<see cref="ShardPlan.Keys"/>). Null in files of earlier programs.</param>
/// <param name="Operations">The operations that reached the group at the last start; empty if the manifest did not contain it. They may change. Null in files of earlier programs.</param>
internal sealed record GroupProperties(string Machine, string Durability, Dictionary<string, string> Settings, string[]? Keys, string[]? Operations = null)
{
    /// <summary>The number of lanes; null for one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Lanes { get; init; }

    /// <summary>The group that has the shard; null if that has the shard's name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Group { get; init; }

    /// <summary>Whether the data are lost when the processes stop.</summary>
    [JsonIgnore]
    public bool IsInMemory => Durability == nameof(Composition.Plans.Durability.Memory);

    /// <summary>Reads the properties of a shard in a plan.</summary>
    public static GroupProperties FromPlan(GroupPlan group, ShardPlan shard) => new(
        shard.Definition.Name,
        group.Durability.ToString(),
        shard.Definition.Settings.ToDictionary(static setting => setting.Name, setting => shard.Settings[setting.Name].ToString()!),
        [.. shard.Keys])
    {
        Group = shard.Id == group.Id ? null : group.Id.Name,
        Lanes = group.Lanes > 1 ? group.Lanes : null,
    };

    /// <summary>Describes the first difference; null if there is none.</summary>
    public string? FindDifference(GroupProperties now) =>
        Machine != now.Machine ? $"machine {Machine}, but now has {now.Machine}"
        : Durability != now.Durability ? $"durability {Durability}, but now has {now.Durability}"
        : Lanes != now.Lanes ? $"lanes {Lanes ?? 1}, but now has {now.Lanes ?? 1}"
        : Settings.Where(setting => now.Settings.TryGetValue(setting.Key, out var value) && value != setting.Value)
            .Select(setting => $"{setting.Key} {setting.Value}, but now has {now.Settings[setting.Key]}").FirstOrDefault();

    /// <summary>Says what to do about a difference.</summary>
    public string Advise(GroupProperties now)
    {
        const string Restore = "Restore the old value in the manifest";
        if (Machine != "queue" || FindDifference(now with { Settings = Settings }) is not null)
        {
            return $"{Restore}, or add a service under a new name and copy the data into it";
        }

        var changes = now.Settings.Except(Settings).Select(static setting => $"{setting.Key}={setting.Value}");
        return $"{Restore}, and change each queue while the cluster runs: "
            + $"csmr call configure-queue queue=NAME {string.Join(' ', changes)}";
    }
}

/// <summary>
/// The file <c>groups.json</c> in a silo's data directory, with the fixed properties of its groups. Running silos refuse a silo with other properties (see <c>Handshake</c>).
/// This file detects a change while all silos were stopped. Thread-safe.
/// </summary>
internal sealed class GroupPropertiesFile
{
    private const string Name = "groups.json";

    private static readonly JsonSerializerOptions Readable = new() { WriteIndented = true };

    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly Dictionary<string, GroupProperties> _kept;

    /// <summary>Reads the file.</summary>
    /// <param name="directory">The silo's data directory.</param>
    /// <exception cref="StartException">The file is damaged.</exception>
    public GroupPropertiesFile(string directory)
    {
        _path = Path.Combine(directory, Name);
        Moves = new ServiceMovesFile(directory);
        try
        {
            _kept = File.Exists(_path) ? JsonSerializer.Deserialize<Dictionary<string, GroupProperties>>(File.ReadAllBytes(_path)) ?? [] : [];
        }
        catch (JsonException cause)
        {
            throw new StartException(StartException.Trouble, $"{_path} is damaged: {cause.Message} If you have never changed the settings of a service, delete the file", cause);
        }
    }

    /// <summary>Only such a move lets a shard change its group.</summary>
    public ServiceMovesFile Moves { get; }

    /// <summary>Lists the stored shards with their groups.</summary>
    public (GroupId Shard, GroupId Group)[] ListShards()
    {
        lock (_lock)
        {
            return [.. _kept.Select(static kept => (new GroupId(kept.Key), new GroupId(kept.Value.Group ?? kept.Key)))];
        }
    }

    /// <summary>Whether a directory is the data directory of a silo.</summary>
    /// <param name="directory">The directory.</param>
    /// <returns>Whether it is one.</returns>
    public static bool IsDataDirectory(string directory) =>
        Path.Combine(directory, "identity") is var identity && File.Exists(identity) && File.ReadLines(identity).FirstOrDefault()?.StartsWith("csmr-data ", StringComparison.Ordinal) == true;

    /// <summary>Whether a directory contains data of a cluster.</summary>
    /// <param name="directory">A silo's data directory.</param>
    /// <param name="cluster">The cluster's name.</param>
    /// <returns>Whether it does.</returns>
    public static bool BelongsTo(string directory, string cluster) =>
        Path.Combine(directory, "identity") is var identity && File.Exists(identity) && File.ReadLines(identity).Contains($"cluster {cluster}");

    /// <summary>Compares a plan with the file.</summary>
    /// <param name="plan">The plan.</param>
    /// <exception cref="StartException">A fixed property of a group has changed.</exception>
    public void Check(Plan plan)
    {
        Moves.Check(plan, TimeProvider.System.GetUtcNow());
        foreach (var group in plan.Groups.Where(static group => !group.IsRetired))
        {
            CheckKind(group);
            foreach (var shard in group.Shards.Where(shard => _kept.ContainsKey(shard.Id.Name)))
            {
                Check(shard, _kept[shard.Id.Name], GroupProperties.FromPlan(group, shard));
            }
        }
    }

    /// <summary>Finds stored keys that callers would now look for in another group, for example because a service was renamed.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="hasData">Whether this silo has data of a group.</param>
    /// <param name="warn">Receives a warning for each stored group that is not in the plan.</param>
    /// <exception cref="StartException">There are such keys.</exception>
    public void CheckData(Plan plan, Func<GroupId, bool> hasData, Action<string> warn)
    {
        Moves.WarnOfFormerGroups(plan, warn);
        foreach (var (name, begun) in _kept.Where(static kept => !kept.Value.IsInMemory).OrderBy(static kept => kept.Key, StringComparer.Ordinal))
        {
            var id = new GroupId(name);
            if (plan.ListShards(ShardPlan.GetService(name)) is [var moved, ..] && Moves.HasArrived(moved))
            {
                continue;
            }

            var holder = new GroupId(begun.Group ?? name);
            var successor = plan.Shards.FirstOrDefault(shard => shard.Id != id && !shard.IsGuest && TakesKeysFrom(begun, shard, plan));
            if (plan.Shard(id) is { } current)
            {
                // All keys were looked up in this group. Now only those of a partition are.
                if (begun is { Keys: [], Operations.Length: > 0 } && current.Keys.Count > 0 && successor is not null
                    && !GroupOperations.HasAllKeys(plan, id) && hasData(holder))
                {
                    throw new StartException(
                        StartException.Usage, $"group '{name}' has all keys here, but the manifest assigns only "
                            + $"{string.Join(", ", current.Keys)} to it, and others to '{successor.Id}'. {ShardPlan.KeysStay}");
                }
            }
            else if (successor is not null && hasData(holder))
            {
                throw new StartException(
                    StartException.Usage,
                    $"group '{name}' has data in {Path.GetDirectoryName(_path)}, but the manifest assigns its keys to '{successor.Id}'. Callers would not find the data. " +
                    $"If you renamed the service, restore its old name. If '{successor.Id}' should start empty, keep the old service in the manifest too, without exposing it");
            }
            else if (FindNewClass(begun, plan) is { } renamed && hasData(holder))
            {
                throw new StartException(
                    StartException.Usage,
                    $"the entity '{name}' has data in {Path.GetDirectoryName(_path)}, but its class is gone, and '{renamed.Id}' is new. "
                    + $"If you renamed the class, give it its old name: [Entity(\"{name}\")]. "
                    + "If it is another entity, start once without the new class");
            }
            else
            {
                var gone = plan.Group(holder) is null ? holder.Name : name;
                var family = ShardPlan.GetService(gone);
                var dropped = plan.Group(holder) is null && plan.Groups.Any(group => group.Family == family) ? gone : family;
                var effect = plan.Group(holder) is null
                    ? "Unfinished atomic calls to the group block their keys"
                    : "Its messages and later calls wait";
                warn($"group '{name}' has data in {Path.GetDirectoryName(_path)}, but is not in the manifest. The data are kept, but no "
                    + $"call can read them. {effect} until you add it again, or delete its data: csmr drop-service {dropped}");
            }
        }
    }

    /// <summary>Stores the properties of a group when it is formed. An earlier time would be wrong, because the manifest may still have an error.</summary>
    /// <param name="group">The group.</param>
    /// <param name="plan">The current plan.</param>
    public void Keep(GroupPlan group, Plan plan)
    {
        lock (_lock)
        {
            // With the current manifest, no caller looks for the keys of groups that are not in it. A service that is added later takes nothing from them.
            string[] left = [.. _kept.Where(kept => kept.Value.Operations is not [] && plan.Shard(new GroupId(kept.Key)) is null)
                .Select(static kept => kept.Key)];
            Array.ForEach(left, name => _kept[name] = _kept[name] with { Operations = [] });
            var added = group.IsRetired ? 0 : group.Shards.Count(shard => !shard.IsGuest && TryKeep(group, shard, plan));
            if (left.Length + added > 0)
            {
                Save();
            }
        }
    }

    /// <summary>Forgets a dropped group. The next one of its name may have other properties.</summary>
    public void Remove(GroupId group)
    {
        lock (_lock)
        {
            _kept.Where(kept => (kept.Value.Group ?? kept.Key) == group.Name).ToList().ForEach(kept => _kept.Remove(kept.Key));
            Save();

            // The note of a move excuses the records of the former groups, so it goes after the last one.
            var service = ShardPlan.GetService(group.Name);
            if (!_kept.Any(kept => kept.Value.Group is null && ShardPlan.GetService(kept.Key) == service))
            {
                Moves.Remove(service);
            }
        }
    }

    /// <summary>Forgets the shards of a dropped service. Their group stays.</summary>
    public void RemoveShards(string service)
    {
        lock (_lock)
        {
            _kept.Keys.Where(name => ShardPlan.GetService(name) == service).ToList().ForEach(name => _kept.Remove(name));
            Save();
        }
    }

    /// <summary>Returns whether there is news.</summary>
    private bool TryKeep(GroupPlan group, ShardPlan shard, Plan plan)
    {
        var terms = GroupProperties.FromPlan(group, shard) with { Operations = GroupOperations.FindOperations(plan, shard.Id) };
        if (_kept.TryGetValue(shard.Id.Name, out var known))
        {
            terms = terms with { Keys = [.. terms.Keys!.Union(known.Keys ?? [])] };
            if (terms.Settings.Keys.All(known.Settings.ContainsKey) && terms.Keys.Length == known.Keys?.Length
                && terms.Group == known.Group && known.Operations is { } before && terms.Operations.SequenceEqual(before))
            {
                return false;
            }
        }

        _kept[shard.Id.Name] = terms;
        return true;
    }

    private void Check(ShardPlan shard, GroupProperties begun, GroupProperties now)
    {
        // SH3
        if (begun.Group != now.Group && !(begun.Group is null && Moves.HasArrived(shard)))
        {
            throw new StartException(
                StartException.Usage,
                $"'{shard.Id}' has its data in group '{begun.Group ?? shard.Id.Name}', but is in group '{shard.Group}' now. "
                + Moves.Advise(shard, begun.Group));
        }

        if (begun.FindDifference(now) is { } difference)
        {
            throw new StartException(
                StartException.Usage,
                $"group '{shard.Id}' was created with {difference}. This cannot change, because the replicas would execute the same log "
                + $"in different ways. {begun.Advise(now)}");
        }

        if (!now.IsInMemory && ShardPlan.HasOtherKeys(begun.Keys ?? [], shard.Keys))
        {
            throw new StartException(
                StartException.Usage,
                $"group '{shard.Id}' has the keys {string.Join(", ", begun.Keys!)} here, but {string.Join(", ", shard.Keys)} in the "
                + $"manifest. {ShardPlan.KeysStay}. If the group never stored data with the old keys, for example after a quick "
                + $"rollback, delete {_path}. The server creates it again");
        }
    }

    /// <summary>A stored group whose services are all gone may have a log that the planned ones cannot execute.</summary>
    private void CheckKind(GroupPlan group)
    {
        var stored = _kept.Where(kept => (kept.Value.Group ?? kept.Key) == group.Id.Name).ToArray();
        var wasShared = Array.Exists(stored, static kept => kept.Value.Group is not null);
        var canBeShared = group is { Definition.IsEntity: true, Durability: Durability.Fsync, Lanes: 1 };
        if (stored is [var (name, _), ..] && !group.Shards.Any(shard => _kept.ContainsKey(shard.Id.Name)) && !(wasShared && canBeShared))
        {
            throw new StartException(
                StartException.Usage,
                $"group '{group.Id}' has the data of '{name}', which is not in the manifest, and cannot take '{group.Shards[0].Id}'. "
                + $"Choose another name, or first delete the data: csmr drop-service {group.Family}");
        }
    }

    private void Save() => DurableFile.Replace(_path, file => JsonSerializer.Serialize(file, _kept, Readable));

    /// <summary>Without a manifest, finds an entity that has come at the same start at which a stored one has gone.</summary>
    private ShardPlan? FindNewClass(GroupProperties gone, Plan plan) =>
        plan.IsOfClasses && gone is { Operations: not [], Machine: not ("queue" or "workflow") }
            ? plan.Shards.FirstOrDefault(group => group.Definition.IsEntity && !_kept.ContainsKey(group.Id.Name))
            : null;

    /// <summary>
    /// Whether callers may look in a group for the keys of a stored one: the group is new or has additional keys, and is reached by an operation that reached the stored one.
    /// </summary>
    private bool TakesKeysFrom(GroupProperties begun, ShardPlan group, Plan plan)
    {
        var before = _kept.GetValueOrDefault(group.Id.Name)?.Keys;
        var takesMore = before is null || group.Keys.Except(before).Any() || (group.Keys.Count == 0 && before.Length > 0);
        return takesMore && group.Definition.Name == begun.Machine
            && (begun.Operations is null ? group.Keys.Intersect(begun.Keys ?? []).Any() : GroupOperations.FindOperations(plan, group.Id).Intersect(begun.Operations).Any());
    }
}
