using System.Text.Json;

namespace Csmr.Services;

/// <summary>Reads arguments by the names of their parameters. Their types are checked before a machine gets them.</summary>
internal static class Arguments
{
    public static string Text(this Invocation call, string name) => call[name].AsString();

    public static string? TextOrNull(this Invocation call, string name) => call[name] is { IsNull: false } text ? text.AsString() : null;

    public static long Number(this Invocation call, string name) => call[name].AsLong();

    public static long? NumberOrNull(this Invocation call, string name) => call[name] is { IsNull: false } given ? given.AsLong() : null;

    public static long? Limit(this Invocation call, long most) =>
        call.NumberOrNull("limit") is { } limit ? Math.Clamp(limit, 1, most) : null;

    /// <summary>Reads all items of a list, so that a wrong one throws before the state is changed.</summary>
    public static T[] Items<T>(this Invocation call, string name, Func<JsonElement, T> read)
    {
        using var json = JsonDocument.Parse(call[name].AsJson());
        return [.. json.RootElement.EnumerateArray().Select(read)];
    }

    /// <summary>The footprint of a call that lists the keys with its <c>prefix</c>.</summary>
    public static Footprint ReadPrefix(Invocation call)
    {
        var prefix = call.TextOrNull("prefix") ?? "";
        return Footprint.Of(new FootprintItem(prefix, StateItems.GetPrefixEnd(prefix), IsWrite: false));
    }
}
