using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Csmr.Extensions;

/// <summary>Converts stored keys and their JSON values to settings, as <c>appsettings.json</c> would give them.</summary>
internal static class SettingNames
{
    /// <summary>Converts keys without their prefix. A later key replaces the settings of an earlier one.</summary>
    public static Dictionary<string, string?> Flatten(IEnumerable<KeyValuePair<string, JsonElement>> values)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in values)
        {
            Add(settings, key.Trim('/').Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal), value);
        }

        return settings;
    }

    private static void Add(Dictionary<string, string?> settings, string name, JsonElement value)
    {
        var parts = value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().Select(static member => (member.Name, member.Value)).ToArray(),
            JsonValueKind.Array => [.. value.EnumerateArray().Select(static (item, i) => (i.ToString(CultureInfo.InvariantCulture), item))],
            _ => [],
        };
        foreach (var (part, inner) in parts)
        {
            Add(settings, name.Length == 0 ? part : ConfigurationPath.Combine(name, part), inner);
        }

        if (parts.Length == 0 && name.Length > 0)
        {
            settings[name] = value.ValueKind switch
            {
                JsonValueKind.Null or JsonValueKind.Object => null,
                JsonValueKind.Array => "",
                _ => value.ToString(),
            };
        }
    }
}
