using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary><c>Columns</c> are the members of a service's entities; null for a store, whose values are any JSON.</summary>
public sealed record ColumnsAnswer([property: JsonRequired] string Service, IReadOnlyList<ListedColumn>? Columns, int Partitions = 1);

/// <summary>
/// <c>Before</c> is the number of the migration that takes it; null for a member of the class. <c>Type</c> is the name of its type in .NET,
/// or <c>removed</c>. A gateway of 1.3.0 does not say it.
/// </summary>
public sealed record ListedColumn(string Name, string Kind, bool IsNullable, int? Before, string? Type = null);

/// <summary>A line of an export. <c>Class</c> describes the class that has written it, and the rows behind it.</summary>
public sealed record ImportedRow(string? Key, JsonElement Value, int? Migration, long? TtlSeconds, JsonElement? Notes, string? Class = null);

public sealed record ImportRequest([property: JsonRequired] IReadOnlyList<ImportedRow?> Rows, bool Replace)
{
    /// <summary>The most rows of one request.</summary>
    public const int RowsMax = 1000;

    /// <summary>The most bytes of a request.</summary>
    public const int BytesMax = 4 << 20;

    /// <summary>The most lists and objects within each other in the value of a row.</summary>
    public const int DepthMax = 32;
}

/// <summary>The rows that were not stored. All others were.</summary>
public sealed record ImportAnswer([property: JsonRequired] IReadOnlyList<BadRow> Bad);

/// <summary><c>Row</c> is the position in the request, from 0.</summary>
public sealed record BadRow(int Row, string Reason)
{
    /// <summary>The reason of a row that would replace another one.</summary>
    public const string Exists = "The key exists, and stays as it is. To overwrite it, import with --replace.";
}
