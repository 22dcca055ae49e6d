using Csmr.Administration.Status;
using Csmr.Machines.Rows;

namespace Csmr.Cli.Rows;

/// <summary>Finds the member of a class that a name in a file means. A store has no class, and takes each name as it is.</summary>
internal sealed class ClassColumns
{
    // Most lines of JSON repeat the same names, but each could have new ones.
    private const int KeptMax = 1000;

    private readonly Dictionary<string, string?> _found = [];
    private readonly Dictionary<string, ListedColumn[]> _byName;
    private readonly HashSet<string> _skipped;

    /// <summary>Takes the columns, or null for a store, and the names of <c>--skip-columns</c>.</summary>
    public ClassColumns(IReadOnlyList<ListedColumn>? columns, string? skipped)
    {
        IsStore = columns is null;
        columns ??= [];
        _byName = columns.OrderBy(static one => one.Before ?? int.MaxValue).GroupBy(static one => one.Name)
            .ToDictionary(static same => same.Key, static same => same.ToArray());
        _skipped = [.. (skipped?.Split(',') ?? []).Select(RowNames.Simplify)];
        Own = [.. columns.Where(static one => one is { Before: null, Type: not RowColumn.Removed }).Select(static one => one.Name)];
    }

    public bool IsStore { get; }

    /// <summary>The members that the class has at present.</summary>
    public HashSet<string> Own { get; }

    /// <summary>Whether the file describes its class. The gateway then knows which of its unknown members were stored.</summary>
    public bool IsDescribed { get; set; }

    public bool IsSkipped(string name) => _skipped.Count > 0 && _skipped.Contains(RowNames.Simplify(name));

    /// <summary>Returns the stored name of a member, of a removed one or of a migration's parameter; null if there is none.</summary>
    public string? FindName(string name)
    {
        if (_byName.ContainsKey(name))
        {
            return name;
        }

        if (!_found.TryGetValue(name, out var stored))
        {
            stored = RowNames.Find(name, Own) ?? RowNames.Find(name, _byName.Keys);
            if (_found.Count < KeptMax && name.Length < KeptMax)
            {
                _found[name] = stored;
            }
        }

        return stored;
    }

    /// <summary>Finds a member for a row that has passed a migration. The first later migration that takes it says its type.</summary>
    public ListedColumn? Find(string name, int? passed)
    {
        if (_byName.Count == 0)
        {
            return new ListedColumn(name, "json", IsNullable: false, Before: null);
        }

        var known = FindName(name) is { } stored ? Array.Find(_byName[stored], Fits) : null;
        return known is null && IsDescribed ? new ListedColumn(name, "json", IsNullable: true, Before: null, RowColumn.Removed) : known;

        // Only an export has rows that are older than the class.
        bool Fits(ListedColumn one) => one.Type == RowColumn.Removed ? passed is not null : one.Before is null || one.Before > passed;
    }

    public string DescribeUnknown(string name) =>
        $"no member '{RowNames.Shorten(name)}'. Rename it, or give it to --skip-columns. They have: {string.Join(", ", Own)}";
}
