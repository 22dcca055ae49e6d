namespace Csmr.Cli.Rows;

/// <summary>How a file gives a value.</summary>
internal enum ValueForm
{
    /// <summary>An export says that the stored state lacks the member.</summary>
    Missing,

    /// <summary>A cell without a value. Its member is null if it can be, and else gets the value of its initializer.</summary>
    Empty,

    /// <summary>A cell of CSV. Only its member tells whether it is a text.</summary>
    Cell,

    /// <summary>A text. Its member may still want a number or a time in it.</summary>
    Text,

    /// <summary>JSON.</summary>
    Json,
}

/// <summary>A cell of CSV with the name of its column, or a member of a line of JSON.</summary>
/// <param name="Name">The name.</param>
/// <param name="Form">How the file gives it.</param>
/// <param name="Text">The cell, the text or the JSON.</param>
/// <param name="IsExact">Whether the file or an option says that it is meant as it is written.</param>
internal readonly record struct NamedValue(string Name, ValueForm Form, string Text, bool IsExact = true);

/// <summary>What the readers of both formats make of a row. <see cref="RowMaker"/> leads its values to the members.</summary>
/// <param name="Line">The line in which it begins, from 1.</param>
internal sealed record NamedRow(long Line)
{
    /// <summary>Why it is bad; null if it is not.</summary>
    public string? Problem { get; init; }

    public NamedValue Key { get; init; }

    public IReadOnlyList<NamedValue> Members { get; init; } = [];

    /// <summary>A value that stands in the place of all members, such as that of a store.</summary>
    public NamedValue? Whole { get; init; }

    /// <summary>Only a row of an export has it.</summary>
    public int? Migration { get; init; }

    /// <summary>Whether it is known to have all members that its entity had.</summary>
    public bool IsComplete { get; init; }

    public int? TtlSeconds { get; init; }

    /// <summary>JSON.</summary>
    public string? Notes { get; init; }

    /// <inheritdoc cref="RowFormat.ClassColumn"/>
    public string? Class { get; init; }
}
