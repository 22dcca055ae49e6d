namespace Csmr.Machines;

/// <summary>The groups of a store whose keys can be in several groups.</summary>
/// <param name="originals">The groups that the manifest assigns the keys to, sorted by name.</param>
/// <param name="spares">The other groups that the keys can be moved to.</param>
public sealed class StoreGroups(IReadOnlyList<GroupId> originals, IReadOnlyList<GroupId> spares)
{
    /// <summary>The groups that the manifest assigns the keys to.</summary>
    public IReadOnlyList<GroupId> Originals { get; } = originals;

    /// <summary>The groups that can have keys: the original ones, and then the spare ones.</summary>
    public IReadOnlyList<GroupId> Holders { get; } = [.. originals, .. spares];

    public static StoreGroups Read(ref WireReader reader) => new(ReadNames(ref reader), ReadNames(ref reader));

    /// <summary>Finds the position of a group in <see cref="Holders"/>; -1 if it is not there.</summary>
    public int IndexOf(string group)
    {
        var index = Holders.Count - 1;
        while (index >= 0 && Holders[index].Name != group)
        {
            index--;
        }

        return index;
    }

    public void Write(WireWriter writer)
    {
        foreach (var groups in (GroupId[][])[[.. Originals], [.. Holders.Skip(Originals.Count)]])
        {
            writer.VarUInt((uint)groups.Length);
            Array.ForEach(groups, group => writer.String(group.Name));
        }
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
