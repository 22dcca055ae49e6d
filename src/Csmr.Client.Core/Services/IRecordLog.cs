using System.Text.Json;

namespace Csmr.Client;

/// <summary>The built-in service <c>log</c>: entries that are appended at the end, read by index and dropped from the start.</summary>
public interface IRecordLog
{
    /// <summary>Appends an entry.</summary>
    /// <typeparam name="T">The type of the entry, written as JSON.</typeparam>
    /// <param name="entry">The entry; not null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entry's index. The first entry has index 1.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> AppendAsync<T>(T entry, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Reads the entries in a range of indexes.</summary>
    /// <param name="first">The index of the first entry, from 1.</param>
    /// <param name="last">The index of the last entry. It may lie behind the end of the log.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entries, and the start of the next page.</returns>
    /// <exception cref="CsmrException">The call failed. <c>log.truncated</c>: the log does not contain the first entries any more.</exception>
    Task<RecordPage> RetrieveAsync(long first, long last, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Drops all entries below an index.</summary>
    /// <param name="index">The index of the first entry to keep. An index behind the end drops all entries.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the log now starts at that index.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> TruncateAsync(long index, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads the first and the last index.</summary>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The bounds.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<RecordBounds> BoundsAsync(CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>Entries of a log.</summary>
/// <param name="Entries">The entries in order; empty if the first index lies behind the end.</param>
/// <param name="Next">The first index of the next page; null if all requested entries are here.</param>
/// <param name="Bounds">The bounds of the whole log.</param>
public sealed record RecordPage(IReadOnlyList<JsonElement> Entries, long? Next, RecordBounds Bounds)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the entries as values of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The values, in order.</returns>
    /// <exception cref="JsonException">An entry cannot be read as this type.</exception>
    public IReadOnlyList<T?> As<T>() => [.. Entries.Select(entry => entry.Deserialize<T>(Format))];
}

/// <summary>The first and the last index of a log.</summary>
/// <param name="Start">The index of the first entry; if the log is empty, the index of the next entry.</param>
/// <param name="End">The index of the last entry; if the log is empty, one below <paramref name="Start"/>.</param>
public sealed record RecordBounds(long Start, long End);
