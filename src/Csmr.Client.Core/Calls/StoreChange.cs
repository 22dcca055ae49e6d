using System.Text.Json;

namespace Csmr.Client;

/// <summary>The type of a <see cref="StoreChange"/>.</summary>
public enum StoreChangeType
{
    /// <summary>Forget all keys. A <see cref="Put"/> for each key follows, and then <see cref="Synced"/>.</summary>
    Reset = 0,

    /// <summary>A key has a value.</summary>
    Put = 1,

    /// <summary>A client has deleted a key.</summary>
    Delete = 2,

    /// <summary>The time to live of a key has ended.</summary>
    Expire = 3,

    /// <summary>The events since the last <see cref="Reset"/> have brought all keys.</summary>
    Synced = 4,
}

/// <summary>An event of a store that the client follows.</summary>
/// <param name="Id">The position after this event. Give it to any gateway to go on from here.</param>
/// <param name="Type">What has happened.</param>
/// <param name="Key">The key; empty for <see cref="StoreChangeType.Reset"/> and <see cref="StoreChangeType.Synced"/>.</param>
/// <param name="Value">The value of a put. <see cref="As"/> reads it.</param>
/// <param name="Version">The key's new version, or the removed one.</param>
/// <param name="Reason">The reason of a reset: <c>start</c>, <c>history-lost</c> or <c>restored</c>.</param>
public sealed record StoreChange(string Id, StoreChangeType Type, string Key = "", JsonElement Value = default, long Version = 0, string? Reason = null)
{
    /// <summary>
    /// Stands for an id: the events begin with <see cref="StoreChangeType.Synced"/>, without the keys.
    /// </summary>
    public const string Now = "now";

    /// <summary>
    /// Whether this is the last change of a log entry, so the client has all writes of a call to one group. Always false before
    /// <see cref="StoreChangeType.Synced"/>.
    /// </summary>
    public bool IsLast { get; init; }

    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the value of a put as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The value cannot be read as this type.</exception>
    public T? As<T>() => Value.Deserialize<T>(Format);
}
