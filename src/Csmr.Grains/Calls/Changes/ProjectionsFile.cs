using System.Text.Json;

namespace Csmr.Grains.Calls.Changes;

/// <summary>What a server remembers of a projection over a restart. It lacks the problem, whose text may quote a row.</summary>
/// <param name="Name">Its name.</param>
/// <param name="CurrentAtMs">When its table had all changes, in milliseconds since 1970.</param>
/// <param name="IsLagAtLeast">Whether that time is only the one of its first report.</param>
/// <param name="HeardAtMs">When it has reported last.</param>
internal sealed record StoredProjection(string Name, long CurrentAtMs, bool IsLagAtLeast, long HeardAtMs);

/// <summary>
/// The file with the projections that have reported to a server. A program that cannot reach its database has no other place for its lag.
/// No call depends on the file, so it is not flushed, and a damaged one counts as empty.
/// </summary>
internal sealed class ProjectionsFile(string path)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web) { RespectRequiredConstructorParameters = true };

    public IEnumerable<StoredProjection> Read()
    {
        try
        {
            var all = JsonSerializer.Deserialize<StoredProjection?[]>(File.ReadAllBytes(path), Json) ?? [];
            return all.OfType<StoredProjection>().Where(static one => one is { Name: not null, CurrentAtMs: >= 0, HeardAtMs: >= 0 });
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or JsonException)
        {
            return [];
        }
    }

    public void Write(IEnumerable<StoredProjection> all)
    {
        try
        {
            File.WriteAllBytes($"{path}.tmp", JsonSerializer.SerializeToUtf8Bytes(all, Json));
            File.Move($"{path}.tmp", path, overwrite: true);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The journal reports a full or a broken disk. The older file gives a lag that is too long.
        }
    }
}
