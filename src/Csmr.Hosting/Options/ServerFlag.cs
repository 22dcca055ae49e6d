using System.ComponentModel;
using System.Globalization;
using System.Reflection;

namespace Csmr.Hosting.Options;

/// <summary>A setting of the server. Its texts mark code as Markdown does. They are made only for the help, not at each start.</summary>
/// <param name="declared">The property's attribute.</param>
/// <param name="property">The property.</param>
/// <param name="group">The property of <see cref="ServerOptions"/> whose object has it; null if the options have it themselves.</param>
internal sealed class ServerFlag(FlagAttribute declared, PropertyInfo property, PropertyInfo? group)
{
    public FlagAttribute Declared => declared;

    /// <summary>The name, without the leading hyphens.</summary>
    public string Name => declared.Name;

    /// <summary>The name in the configuration: <c>BodyKib</c> for <c>--body-kib</c>.</summary>
    public string Key => string.Concat(Name.Split('-').Select(static word => char.ToUpperInvariant(word[0]) + word[1..]));

    public Type Type => Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    /// <summary>The title of the topic that begins with this setting; null for none.</summary>
    public string? Topic => property.GetCustomAttribute<TopicAttribute>()?.Title;

    public string Meaning => property.GetCustomAttribute<DescriptionAttribute>()!.Description
        .Replace("{range}", FormattableString.Invariant($"{declared.Min:N0} to {declared.Max:N0}"), StringComparison.Ordinal);

    public string Default => declared.Default?.Replace("{value}", InitialValue, StringComparison.Ordinal) ?? InitialValue;

    private string InitialValue => Get(new ServerOptions()) switch
    {
        int number => number.ToString(CultureInfo.InvariantCulture),
        Enum choice => $"`{choice.ToString().ToLowerInvariant()}`",
        string text => $"`{text}`",
        _ => "none",
    };

    public object? Get(ServerOptions options) => property.GetValue(GetOwner(options));

    /// <summary>Changes options that nobody else has yet.</summary>
    public void Set(ServerOptions options, object? value) => property.SetValue(GetOwner(options), value);

    private object GetOwner(ServerOptions options) => group?.GetValue(options) ?? options;
}
