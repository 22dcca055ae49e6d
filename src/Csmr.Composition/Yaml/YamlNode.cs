using System.Globalization;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;

namespace Csmr.Composition.Yaml;

/// <summary>A node of a YAML text, with its position.</summary>
/// <param name="Position">The start of the node.</param>
public abstract record YamlNode(Position Position)
{
    /// <summary>The kind of node, for messages.</summary>
    public abstract string Kind { get; }
}

/// <summary>A list.</summary>
/// <param name="Position">The start of the list.</param>
/// <param name="Items">The items.</param>
public sealed record YamlList(Position Position, IReadOnlyList<YamlNode> Items) : YamlNode(Position)
{
    /// <inheritdoc/>
    public override string Kind => "a list";
}

/// <summary>A map. Its keys are texts without repetitions.</summary>
/// <param name="Position">The start of the map.</param>
/// <param name="Entries">The entries, in the order of the text.</param>
public sealed record YamlMap(Position Position, IReadOnlyList<YamlEntry> Entries) : YamlNode(Position)
{
    /// <inheritdoc/>
    public override string Kind => "a map";
}

/// <summary>An entry of a map.</summary>
/// <param name="Key">The key.</param>
/// <param name="KeyPosition">The position of the key.</param>
/// <param name="Value">The value.</param>
public sealed record YamlEntry(string Key, Position KeyPosition, YamlNode Value);

/// <summary>A simple value. Without quotes, it is null, a truth value, a number or a text, by the rules of YAML 1.2 (but only with decimal numbers). With quotes, it is a text.</summary>
/// <param name="Position">The start of the value.</param>
/// <param name="Text">The text, without quotes.</param>
/// <param name="IsPlain">Whether it has no quotes.</param>
public sealed partial record YamlScalar(Position Position, string Text, bool IsPlain) : YamlNode(Position)
{
    /// <summary>Whether it is in single quotes. Then its author means it, also if it looks like a pattern or a reference.</summary>
    public bool IsLiteral { get; init; }

    /// <summary>Whether it is null: empty, <c>~</c> or <c>null</c>.</summary>
    public bool IsNull => IsPlain && (Text is "" or "~" or "null" or "Null" or "NULL");

    /// <summary>Whether it is a text.</summary>
    public bool IsText => !IsNull && Bool is null && !IsNumber;

    /// <summary>The truth value; null if the value is something else.</summary>
    public bool? Bool => !IsPlain ? null : Text switch
    {
        "true" or "True" or "TRUE" => true,
        "false" or "False" or "FALSE" => false,
        _ => null,
    };

    /// <summary>The integer; null if the value is not a 64-bit integer.</summary>
    public long? Integer => IsPlain && IntegerPattern().IsMatch(Text)
        && long.TryParse(Text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Whether it is a JSON number, with or without a fraction.</summary>
    public bool IsNumber => IsPlain && NumberPattern().IsMatch(Text);

    /// <inheritdoc/>
    public override string Kind => this switch
    {
        { IsNull: true } => "null",
        { Bool: not null } => "a bool",
        { Integer: not null } => "an integer",
        { IsNumber: true } => "a number",
        _ => "a text",
    };

    [GeneratedRegex("^[-+]?[0-9]+$", RegexOptions.CultureInvariant, 30_000)]
    private static partial Regex IntegerPattern();

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 30_000)]
    private static partial Regex NumberPattern();
}
