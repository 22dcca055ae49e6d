namespace Csmr.Replication.Machine;

internal static class WireLists
{
    public delegate T ItemReader<out T>(ref WireReader reader);

    public static void List<T>(this WireWriter writer, IReadOnlyCollection<T> items, Action<T> write)
    {
        writer.VarUInt((uint)items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    public static T[] List<T>(this ref WireReader reader, ItemReader<T> read)
    {
        var items = new T[reader.Count(1)];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = read(ref reader);
        }

        return items;
    }

    public static void Groups(this WireWriter writer, IReadOnlyCollection<GroupId> groups) =>
        writer.List(groups, group => writer.String(group.Name));

    public static GroupId[] Groups(this ref WireReader reader) => reader.List(static (ref source) => new GroupId(source.String()));
}
