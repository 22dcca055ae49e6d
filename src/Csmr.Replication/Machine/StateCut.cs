using Csmr.Machines;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>The state of a group's machine at one entry (R1), in parts, which are the same at every replica.</summary>
public sealed class StateCut
{
    /// <summary>The size at which a part is complete.</summary>
    public const int PartBytes = 128 * 1024;

    // No item starts with this byte: an item starts with the kind of its key.
    private const byte OriginalGroupMark = 0xFF;

    private StateCut(string id, Slot slot, IEnumerable<byte[]> parts, IEnumerable<KnownRequests> requests) =>
        (Id, Slot, Parts, Requests) = (id, slot, parts, requests);

    /// <summary>The id of the checkpoint.</summary>
    public string Id { get; }

    /// <summary>The slot of the entry.</summary>
    public Slot Slot { get; }

    /// <summary>The parts: items of <see cref="StateItem"/>, or pieces of a snapshot. Any single thread may enumerate them.</summary>
    public IEnumerable<byte[]> Parts { get; }

    /// <summary>R11: the requests of callers that have ended before the cut. None below <see cref="Levels.KeepsKeys"/>.</summary>
    public IEnumerable<KnownRequests> Requests { get; }

    /// <summary>Lists what a reader gets: the parts of the state, then an empty part and the packed requests, if there are any.</summary>
    public IEnumerable<byte[]> ListAllParts() =>
        Parts.Concat(KnownRequests.Pack(Requests).SelectMany(static (part, at) => at == 0 ? [[], part] : new[] { part }));

    /// <summary>Cuts the state of a group: first that of its machine, then the received keys. A part with the original group's name comes before the keys of each group.</summary>
    /// <param name="services">The services that are wanted of a shared group; null for all.</param>
    internal static StateCut Make(
        string id, Slot slot, int level, KeyLocations locations, string[]? services, IEnumerable<KnownRequests> requests)
    {
        // The description of a class comes before all its keys.
        var wanted = locations.Machines.Where(one => services?.Contains(one.OriginalGroup.Service.ToString()) != false)
            .OrderBy(one => !locations.Shards.Has(one.OriginalGroup));
        List<IEnumerable<byte[]>> parts = [];
        foreach (var (originalGroup, machine) in wanted)
        {
            if (!ReferenceEquals(machine, locations.OwnMachine))
            {
                parts.Add([PackOriginalGroup(originalGroup)]);
            }

            parts.Add(level >= Levels.DescribesClasses && locations.Shards.Has(originalGroup) && machine is IHeirStateMachine heir
                ? Pack(heir.CaptureDescribedItems(), isDescribed: true)
                : ListParts(machine));
        }

        return new StateCut(id, slot, parts.SelectMany(static one => one), requests);
    }

    /// <summary>Whether two machines have the same state. Items are read only up to the first difference.</summary>
    internal static bool AreEqual(IStateMachine machine, IStateMachine other) =>
        ListParts(machine).SequenceEqual(ListParts(other), EqualityComparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceEqual(b)));

    /// <summary>Whether a part names the original group of the keys in the next parts.</summary>
    /// <param name="part">The part.</param>
    /// <param name="originalGroup">The original group.</param>
    /// <returns>Whether it does.</returns>
    public static bool IsOriginalGroup(ReadOnlyMemory<byte> part, out GroupId originalGroup)
    {
        var isOriginalGroup = part.Span is [OriginalGroupMark, ..];
        var reader = new WireReader(isOriginalGroup ? part[1..] : default);
        originalGroup = isOriginalGroup ? new GroupId(reader.String()) : default;
        return isOriginalGroup;
    }

    /// <summary>Reads the items of a part.</summary>
    /// <param name="part">A part of an itemized machine.</param>
    /// <returns>The items; their bodies are slices of the part.</returns>
    /// <exception cref="WireFormatException">The bytes are no such part.</exception>
    public static IEnumerable<StateItem> ReadItems(ReadOnlyMemory<byte> part)
    {
        for (var read = 0; read < part.Length;)
        {
            yield return ReadItem(part[read..], out var length);
            read += length;
        }
    }

    /// <summary>Reads the first item of some bytes, and tells its length there.</summary>
    /// <exception cref="WireFormatException">They begin with none.</exception>
    public static StateItem ReadItem(ReadOnlyMemory<byte> bytes, out int length)
    {
        var reader = new WireReader(bytes);
        var key = reader.Value();
        SnapshotRules.Require(key.Kind is ValueKind.Null or ValueKind.String, "the key of an item is no text");
        var item = new StateItem(key.IsNull ? null : key.AsString(), reader.Bytes());
        length = reader.Position;
        return item;
    }

    /// <summary>Writes an item of a part.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="item">The item.</param>
    public static void Write(WireWriter writer, in StateItem item)
    {
        writer.Value(Value.Of(item.Key));
        writer.Bytes(item.Body.Span);
    }

    private static IEnumerable<byte[]> ListParts(IStateMachine machine) =>
        machine is IItemizedStateMachine itemized ? Pack(itemized.CaptureItems()) : Slice(machine.Capture());

    private static byte[] PackOriginalGroup(GroupId originalGroup)
    {
        var writer = new WireWriter(64);
        writer.Byte(OriginalGroupMark);
        writer.String(originalGroup.Name);
        return writer.ToArray();
    }

    // A reader may go on at another replica, whose release may write a longer description. So that one ends its part.
    private static IEnumerable<byte[]> Pack(IEnumerable<StateItem> items, bool isDescribed = false)
    {
        var writer = new WireWriter(PartBytes + 1024);
        foreach (var item in items)
        {
            Write(writer, item);
            if (writer.Length >= PartBytes || (isDescribed && item.Key is null))
            {
                yield return writer.ToArray();
                writer.Clear();
            }
        }

        if (writer.Length > 0)
        {
            yield return writer.ToArray();
        }
    }

    // A machine without items writes its snapshot as a whole, so all of it is in memory.
    private static IEnumerable<byte[]> Slice(IStateView view)
    {
        var writer = new WireWriter(4096);
        view.Write(writer);
        for (var offset = 0; offset < writer.Length; offset += PartBytes)
        {
            yield return writer.Written.Slice(offset, Math.Min(PartBytes, writer.Length - offset)).ToArray();
        }
    }
}
