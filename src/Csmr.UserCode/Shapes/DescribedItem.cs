namespace Csmr.UserCode.Shapes;

/// <summary>In a cut, a mark and the <see cref="ClassDescription"/> stand in front of the body of the item without a key.</summary>
internal static class DescribedItem
{
    // A body begins with a count of later calls, or with one of the two marks below this one.
    private const ulong Mark = 10_002;

    public static StateItem Make(StateItem item, ReadOnlySpan<byte> description)
    {
        var writer = new WireWriter();
        writer.VarUInt(Mark);
        writer.Bytes(description);
        writer.Raw(item.Body.Span);
        return item with { Body = writer.ToArray() };
    }

    /// <summary>Takes the description out of an item. It is empty if the item has none.</summary>
    public static ReadOnlyMemory<byte> TakeDescription(ref StateItem item)
    {
        var reader = new WireReader(item.Body);
        if (item.Key is not null || reader.VarUInt() != Mark)
        {
            return default;
        }

        var description = reader.Bytes();
        item = item with { Body = item.Body[reader.Position..] };
        return description;
    }
}
