namespace Csmr.Machines;

/// <summary>The shards of a store whose keys can be in several groups, and the groups in which they begin.</summary>
/// <param name="originals">The shards that the manifest assigns the keys to, sorted by name.</param>
/// <param name="spares">The shards of the other groups that the keys can be moved to.</param>
/// <param name="findGroup">Finds the group of a shard; null if each has the name of its group.</param>
public sealed class StoreGroups(IReadOnlyList<GroupId> originals, IReadOnlyList<GroupId> spares, Func<GroupId, GroupId>? findGroup = null)
{
    /// <summary>The shards that the manifest assigns the keys to.</summary>
    public IReadOnlyList<GroupId> Originals { get; } = originals;

    /// <summary>The original shards, and then the spare ones.</summary>
    public IReadOnlyList<GroupId> Shards { get; } = [.. originals, .. spares];

    /// <summary>The groups that can have keys: that of each of <see cref="Shards"/>.</summary>
    public IReadOnlyList<GroupId> Holders { get; private init; } = [.. originals.Concat(spares).Select(findGroup ?? (static own => own))];

    /// <summary>Whether a shard has another name than its group.</summary>
    public bool IsShared => !Shards.SequenceEqual(Holders);

    public static StoreGroups Read(ref WireReader reader)
    {
        var originals = ReadNames(ref reader);
        var spares = ReadNames(ref reader);
        if (originals.Length > 0)
        {
            return new StoreGroups(originals, spares);
        }

        var store = new StoreGroups(ReadNames(ref reader), ReadNames(ref reader)) { Holders = spares };
        return store.Originals.Count > 0 && store.Shards.Count == spares.Length
            ? store
            : throw new WireFormatException("the shards of a store do not fit its groups");
    }

    /// <summary>Finds the position of a group in <see cref="Holders"/>; -1 if it is not there.</summary>
    public int IndexOf(string group) => IndexOf(Holders, group);

    /// <summary>Finds the group of one of its shards.</summary>
    public GroupId GroupOf(GroupId shard) => Holders[IndexOf(Shards, shard.Name)];

    /// <summary>Finds the position of a shard in <see cref="Originals"/>; -1 if it is not there.</summary>
    public int IndexOfOriginal(string shard) => IndexOf(Originals, shard);

    /// <summary>
    /// Writes the originals and the spares. If the groups have other names, an empty list and these names stand in front.
    /// </summary>
    public void Write(WireWriter writer)
    {
        if (IsShared)
        {
            WriteNames([], writer);
            WriteNames([.. Holders], writer);
        }

        WriteNames([.. Originals], writer);
        WriteNames([.. Shards.Skip(Originals.Count)], writer);
    }

    private static int IndexOf(IReadOnlyList<GroupId> all, string name)
    {
        var index = all.Count - 1;
        while (index >= 0 && all[index].Name != name)
        {
            index--;
        }

        return index;
    }

    private static void WriteNames(GroupId[] groups, WireWriter writer)
    {
        writer.VarUInt((uint)groups.Length);
        Array.ForEach(groups, group => writer.String(group.Name));
    }

    private static GroupId[] ReadNames(ref WireReader reader)
    {
        var groups = new GroupId[reader.Count(1)];
        for (var i = 0; i < groups.Length; i++)
        {
            groups[i] = new GroupId(reader.String());
        }

        return groups;
    }
}
