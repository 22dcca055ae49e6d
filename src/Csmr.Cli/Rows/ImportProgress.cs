using System.Text.Json;
using Csmr.Administration.Status;

namespace Csmr.Cli.Rows;

/// <summary>What the user has said about a file. All of it decides what is stored, so a resumed import needs the same.</summary>
internal sealed record ImportOptions(string Url, string Service, bool IsCsv, bool Replaces)
{
    public const string ExactKeys = "exact";
    public const string TrimmedKeys = "trim";

    /// <summary>Whether a replacement may lack members.</summary>
    public bool Resets { get; init; }

    public string? KeyColumn { get; init; }

    /// <summary>Names with commas between them.</summary>
    public string? SkippedColumns { get; init; }

    public char? DecimalMark { get; init; }

    public string? DateFormat { get; init; }

    /// <summary>The first of the hundred years that two digits can mean.</summary>
    public int? FirstYear { get; init; }

    public string? DurationUnit { get; init; }

    /// <summary>The cell that means null.</summary>
    public string? Null { get; init; }

    /// <summary><see cref="ExactKeys"/>, <see cref="TrimmedKeys"/> or null.</summary>
    public string? Keys { get; init; }

    public char? Separator { get; init; }

    public string? Encoding { get; init; }
}

/// <summary>How far an import is. It is saved beside its file before the first request and after each answer.</summary>
/// <param name="FileHash">The SHA-256 of the file. Rename it when the rows of a request change, so that no other version goes on.</param>
/// <param name="Options">The options.</param>
/// <param name="RowsAtOnce">The most rows of a request.</param>
internal sealed record ImportProgress(string FileHash, ImportOptions Options, int RowsAtOnce)
{
    // The other calls of a group wait while it stores its rows of a request.
    private const int RowsOfAPartition = 250;

    /// <summary>The idempotency key of the next request. So a request whose answer was lost is not executed again.</summary>
    public string NextKey { get; init; } = NewKey();

    public long Stored { get; init; }

    public long Bad { get; init; }

    public static ImportProgress Begin(string hash, ImportOptions options, int partitions) =>
        new(hash, options, Math.Min(partitions * RowsOfAPartition, ImportRequest.RowsMax));

    public static string NewKey() => $"import-{Guid.NewGuid():N}";

    /// <summary>Returns null if no import of the file was begun.</summary>
    /// <exception cref="RowFileException">The file is damaged.</exception>
    public static ImportProgress? Load(string path)
    {
        try
        {
            return !File.Exists(path)
                ? null
                : JsonSerializer.Deserialize<ImportProgress>(File.ReadAllBytes(path)) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new RowFileException($"'{path}' is not the progress of an import. Delete it to begin with the first row");
        }
    }

    public void Save(string path)
    {
        using (var next = File.Create($"{path}.part"))
        {
            JsonSerializer.Serialize(next, this);
            next.Flush(flushToDisk: true);
        }

        File.Move($"{path}.part", path, overwrite: true);
    }
}
