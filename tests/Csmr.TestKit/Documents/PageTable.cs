namespace Csmr.TestKit.Documents;

/// <summary>Tables of pages whose rows come from the product.</summary>
public static class PageTable
{
    /// <summary>Replaces the rows of a table.</summary>
    /// <param name="text">The page.</param>
    /// <param name="header">The first line of the table.</param>
    /// <param name="rows">The new rows.</param>
    /// <param name="below">A line above the table, if the page has several with this header.</param>
    /// <returns>The page with these rows.</returns>
    /// <exception cref="InvalidOperationException">The page has no such table.</exception>
    public static string WithRows(string text, string header, IEnumerable<string> rows, string? below = null)
    {
        ArgumentNullException.ThrowIfNull(text);
        var lines = text.Split('\n');
        var start = below is null ? 0 : Array.IndexOf(lines, below);
        var first = (start < 0 ? -1 : Array.IndexOf(lines, header, start)) + 2;
        return first < 2
            ? throw new InvalidOperationException($"The page '{lines[0]}' lacks the table '{header}' {below}")
            : string.Join('\n', [.. lines[..first], .. rows, .. lines[first..].SkipWhile(static line => line.StartsWith('|'))]);
    }
}
