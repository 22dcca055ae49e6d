namespace Csmr.EntityFrameworkCore;

/// <summary>Makes the rows of entities.</summary>
/// <param name="Entity">The class of the entities.</param>
/// <param name="ToRow">The user's function.</param>
/// <param name="ReadEntityAsync">Returns the code that reads the present state of a key; null if it is deleted.</param>
internal sealed record RowSource(
    Type Entity, Func<string, object, object?> ToRow, Func<string, CancellationToken, Task<Func<object>?>> ReadEntityAsync)
{
    /// <summary>Returns null, or the reason why the entity could not be read or the function has failed.</summary>
    public string? TryMake(string key, Func<object>? read, out object? row)
    {
        row = null;
        try
        {
            row = read is null ? null : ToRow(key, read());
            return null;
        }
        catch (Exception cause)
        {
            return RowRefusal.Describe(cause);
        }
    }

    /// <summary>Makes the row of an entity as it is now; null if the function fails. The row keeps its round.</summary>
    public async Task<WantedRow?> TryReadAsync(string key, CancellationToken token)
    {
        var read = await ReadEntityAsync(key, token).ConfigureAwait(false);
        return TryMake(key, read, out var row) is null ? new WantedRow(key, row, Round: null) : null;
    }
}
