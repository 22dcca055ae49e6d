namespace Csmr.Hosting.Options;

/// <summary>
/// Makes a property a setting, with a flag, a variable and a key of the configuration. Its initial value is the default. Its
/// <c>Description</c> is the help: Markdown without a last full stop, in which <c>{range}</c> stands for the bounds.
/// </summary>
/// <param name="name">The flag's name, without the leading hyphens.</param>
/// <param name="value">The word for the value in the help.</param>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class FlagAttribute(string name, string value) : Attribute
{
    public string Name => name;

    public string Value => value;

    public ValueForm Form { get; init; }

    /// <summary>The smallest number.</summary>
    public int Min { get; init; }

    /// <summary>The largest number.</summary>
    public int Max { get; init; } = int.MaxValue;

    /// <summary>The text between the items of a list; null for a single value.</summary>
    public string? Separator { get; init; }

    /// <summary>Whether an empty text is a value. Kubernetes gives one for a label that a host does not have.</summary>
    public bool MayBeEmpty { get; init; }

    /// <summary>Whether it protects the server. A longer variable, such as <c>CSMR_ACCESS_FILE</c>, then counts as misspelt.</summary>
    public bool Protects { get; init; }

    /// <summary>The default in words, if the initial value does not say enough. <c>{value}</c> stands for that value.</summary>
    public string? Default { get; init; }

    /// <summary>The page that says more.</summary>
    public string? Page { get; init; }
}

/// <summary>Begins a part of the help at this setting. The title is a heading of <c>docs/operate/configuration.md</c>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class TopicAttribute(string title) : Attribute
{
    public string Title => title;
}

/// <summary>Marks a property whose object has further settings.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class FlagGroupAttribute : Attribute;
