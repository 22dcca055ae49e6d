using System.Text.Json;

namespace Csmr.Machines.Rows;

/// <summary>The type of a machine whose keys can be exported and imported as rows.</summary>
public interface IRowStore
{
    /// <summary>The members of a row; null if its value is any JSON.</summary>
    IEnumerable<RowColumn>? Columns { get; }

    /// <summary>Reads the items of a checkpoint.</summary>
    /// <param name="items">The items.</param>
    /// <param name="atMs">The time of the checkpoint.</param>
    IEnumerable<Row> ReadRows(IEnumerable<StateItem> items, long atMs);

    /// <summary>Makes a reader for one export. It may keep what one part says about the next ones.</summary>
    RowReader BeginExport(long atMs) => items => ReadRows(items, atMs);

    /// <summary>G14: tells why no row of an export with this <see cref="Row.Class"/> can be stored; null if they may.</summary>
    string? FindMisfit(string described) => null;

    /// <summary>Makes the update that stores a row. Its result is false if the key exists and stays. Any thread may call it.</summary>
    /// <returns>Null, or why the row cannot be stored.</returns>
    string? TryMakeUpdate(Row row, bool replaces, MachineSettings settings, out Invocation? update);
}

/// <summary>Makes rows of the next part of a checkpoint.</summary>
public delegate IEnumerable<Row> RowReader(IEnumerable<StateItem> items);

/// <summary>A member of an entity, for a file that has only texts.</summary>
/// <param name="Name">Its stored name.</param>
/// <param name="Kind"><c>text</c>, <c>number</c>, <c>bool</c>, <c>time</c>, <c>date</c> or <c>json</c>.</param>
/// <param name="IsNullable">Whether it can be null.</param>
/// <param name="Before">It is a parameter of this migration; null for a member of the class.</param>
/// <param name="Type">The name of its type, such as <c>TimeSpan</c>, or <see cref="Removed"/>.</param>
public sealed record RowColumn(string Name, string Kind, bool IsNullable, int? Before, string Type)
{
    /// <summary>The type of a member that the class has given up. Stored states and their exports may still have it.</summary>
    public const string Removed = "removed";
}

/// <summary>A key with its value.</summary>
public sealed record Row(string Key, ReadOnlyMemory<byte> Json)
{
    /// <summary>For an entity: the last migration that it has passed; null if it has the members of the present class.</summary>
    public int? Migration { get; init; }

    /// <summary>For an entity: what its JSON cannot say, such as shared objects and comparers. It is JSON too, or empty.</summary>
    public ReadOnlyMemory<byte> Notes { get; init; }

    /// <summary>For an entity: the packed description of the class that has written it. An export has it once for all following rows.</summary>
    public string? Class { get; init; }

    /// <summary>For a value that expires: its remaining time.</summary>
    public long? TtlSeconds { get; init; }

    public JsonElement Value => JsonElement.Parse(Json.Span);

    /// <summary>Writes it as one of JSON Lines, with its end.</summary>
    public byte[] ToLine()
    {
        var line = new JsonBuilder(Json.Length + 64).BeginObject().Member("key").Text(Key).Member("value").Raw(Json.Span);
        if (Migration is { } migration)
        {
            line.Member("migration").Number(migration);
        }

        if (!Notes.IsEmpty)
        {
            line.Member("notes").Raw(Notes.Span);
        }

        if (Class is not null)
        {
            line.Member("class").Text(Class);
        }

        if (TtlSeconds is { } seconds)
        {
            line.Member("ttlSeconds").Number(seconds);
        }

        return [.. line.EndObject().ToUtf8(), (byte)'\n'];
    }
}
