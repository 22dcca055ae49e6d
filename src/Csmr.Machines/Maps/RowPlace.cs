namespace Csmr.Machines.Maps;

/// <summary>The place of a key in <see cref="RowPages"/>. It is valid only until the rows change.</summary>
/// <param name="Key">The key.</param>
/// <param name="PageKey">The key of the page.</param>
/// <param name="Page">The page.</param>
/// <param name="HasRow">Whether the key has a row.</param>
/// <param name="Position">The row's position, or the position for inserting it.</param>
public readonly record struct RowPlace(byte[] Key, ByteKey PageKey, RowPage Page, bool HasRow, int Position);

/// <summary>A row that a <see cref="StoredMap"/> is about to replace. It is valid only until the map changes or is frozen.</summary>
/// <param name="Place">The place of its key among the changes.</param>
/// <param name="Row">The row. If there is none, it is deleted and has an empty value.</param>
public readonly record struct FoundRow(RowPlace Place, MapRow Row);
