using System.Globalization;

namespace Csmr.Providers;

/// <summary>
/// What an activation knows of its stored state. Orleans keeps it as the ETag, also when the grain migrates: <c>17</c>, or <c>17?3fa9…</c>
/// after a write with an unknown outcome.
/// </summary>
/// <param name="Version">The version of the key; 0 if there is no key, and -1 for a text that no write has given.</param>
/// <param name="Doubt">The id of a write that expected this version and may have been executed, or may still be.</param>
internal readonly record struct StateTag(long Version, string? Doubt = null)
{
    // A deletion leaves no id in the store. So its id says what it is.
    private const string DeletionMark = "delete-";

    public bool DoubtsDeletion => Doubt?.StartsWith(DeletionMark, StringComparison.Ordinal) == true;

    public string? Text => Doubt is not null ? $"{Backend.ToTag(Version)}?{Doubt}" : Version == 0 ? null : Backend.ToTag(Version);

    public static StateTag Read(string? text) =>
        string.IsNullOrEmpty(text) ? default
        : text.Split('?', 2) is var parts && Backend.ToVersion(parts[0]) is { } version ? new(version, parts.ElementAtOrDefault(1))
        : new(-1);

    public static string NewId() => Random.Shared.NextInt64().ToString("x16", CultureInfo.InvariantCulture);

    public static string NewDeletionId() => DeletionMark + NewId();
}
