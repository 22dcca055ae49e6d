using System.Text.Json;

namespace Csmr.Services;

/// <summary>Reads arguments that are lists. The gateway has checked their types.</summary>
internal static class ListArguments
{
    /// <summary>Reads all items, so that a wrong one throws before the state is changed.</summary>
    public static T[] Read<T>(Value list, Func<JsonElement, T> read)
    {
        using var json = JsonDocument.Parse(list.AsJson());
        return [.. json.RootElement.EnumerateArray().Select(read)];
    }
}
