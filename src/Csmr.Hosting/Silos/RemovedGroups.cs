using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Replication.Lanes;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.Storage.Parking;

namespace Csmr.Hosting.Silos;

/// <summary>See <see cref="IRemovedGroups"/>. The file <c>dropped.json</c> of the data directory has the drops.</summary>
internal sealed class RemovedGroups : IRemovedGroups
{
    private readonly Lock _lock = new();
    private readonly Lock _dropsLock = new();
    private readonly Plan _plan;
    private readonly ParkedGroups _parked;
    private readonly string _path;
    private readonly ConcurrentDictionary<string, long> _elsewhere = new(StringComparer.Ordinal);

    // The groups, also of the manifest, that had records here at the start, and were not dropped since.
    private volatile ImmutableHashSet<GroupId> _stored;
    private volatile ImmutableDictionary<string, long> _drops;

    /// <summary>Brings the parked groups of the manifest back into the journal.</summary>
    public RemovedGroups(string directory, Plan plan, ParkedGroups parked)
    {
        _plan = plan;
        _parked = parked;
        _path = Path.Combine(directory, "dropped.json");
        _drops = FormedGroupsFile.Read<long>(_path).ToImmutableDictionary(StringComparer.Ordinal);
        _stored = [.. parked.List().Select(LaneRecords.GetGroup)];
        Array.ForEach(ListLanes(group => !IsRemoved(group)), parked.BringBack);
    }

    public required FormedGroups Formed { get; init; }

    public required GroupPropertiesFile Properties { get; init; }

    /// <summary>Deletes the snapshots, tables and builds of a group.</summary>
    public required Action<GroupId> DeleteFiles { get; init; }

    public required Action<string> Warn { get; init; }

    public IReadOnlyDictionary<string, long> Drops => _drops;

    public GroupId[] ListStored() => [.. _stored.Where(IsRemoved)];

    public GroupId[] ListKnown()
    {
        var names = Formed.Names.Concat(Properties.ListShards().Select(static one => one.Group.Name)).Concat(_drops.Keys);
        return [.. names.Select(static name => new GroupId(name)).Union(_stored).Where(IsRemoved)];
    }

    public Dictionary<string, string[]> ListShared() => Properties.ListShards()
        .Where(one => _plan.Shard(one.Shard) is null && _plan.Group(one.Group) is { IsRetired: false })
        .GroupBy(static one => ShardPlan.GetService(one.Shard.Name), static one => one.Group.Name)
        .ToDictionary(static service => service.Key, static service => service.ToArray());

    public void ForgetShards(string service) => Properties.RemoveShards(service);

    /// <summary>Reads the records of a group that has not recovered.</summary>
    public IReadOnlyList<JournalRecord> Read(GroupId group)
    {
        lock (_lock)
        {
            return _parked.Read(group);
        }
    }

    public void Park()
    {
        lock (_lock)
        {
            Array.ForEach(ListLanes(IsRemoved), _parked.Park);
        }
    }

    // The records go after the files and before the number. So a server with remains lists the group, and knows that they are outdated.
    public void Drop(GroupId group, long number)
    {
        lock (_lock)
        {
            DeleteFiles(group);
            Properties.Remove(group);
            Array.ForEach(ListLanes(one => one == group), _parked.Drop);
            _stored = _stored.Remove(group);
            KeepDrop(group, number);
        }
    }

    public void NoteDrops(IReadOnlyDictionary<string, long> drops)
    {
        foreach (var (name, number) in drops)
        {
            _elsewhere.AddOrUpdate(name, number, (_, known) => Math.Max(known, number));
            try
            {
                if (!_stored.Contains(new GroupId(name)))
                {
                    KeepDrop(new GroupId(name), number);
                }
            }
            catch (IOException cause)
            {
                Warn($"{_path} cannot be written: {cause.Message} The server tries again in a minute");
            }
        }
    }

    public bool HasMissedDrop(GroupId group) =>
        _elsewhere.GetValueOrDefault(group.Name) > _drops.GetValueOrDefault(group.Name) && _stored.Contains(group);

    private bool IsRemoved(GroupId group) => _plan.Group(group) is null;

    private GroupId[] ListLanes(Func<GroupId, bool> isWanted) =>
        Array.FindAll(_parked.List(), lane => isWanted(LaneRecords.GetGroup(lane)));

    private void KeepDrop(GroupId group, long number)
    {
        lock (_dropsLock)
        {
            if (number > _drops.GetValueOrDefault(group.Name))
            {
                Formed.Remove(group);
                var next = _drops.SetItem(group.Name, number);
                DurableFile.Replace(_path, file => JsonSerializer.Serialize(file, next));
                _drops = next;
            }
        }
    }
}
