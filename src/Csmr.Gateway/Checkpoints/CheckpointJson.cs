using System.Globalization;
using System.Text.Json;
using Csmr.Grains.Checkpoints;
using Csmr.Replication.Ports;

namespace Csmr.Gateway.Checkpoints;

/// <summary>Writes checkpoints and jobs as JSON.</summary>
internal static class CheckpointJson
{
    // Callers must know this after a restore. Without it, they may lose writes whose result was unknown.
    private const string AfterRestore =
        "If a call was made before the restore, its repetition gets 409 with the code superseded: make it again with a new idempotency key. See 'After a restore' in docs/operate/checkpoints.md.";

    public static void Write(Utf8JsonWriter json, ClusterList<KeptCheckpoint> checkpoints) => WriteList(json, "checkpoints", checkpoints, Write);

    public static void Write(Utf8JsonWriter json, ClusterList<JobStatus> jobs) => WriteList(json, "jobs", jobs, Write);

    public static void Write(Utf8JsonWriter json, KeptCheckpoint kept) => Write(json, kept.Checkpoint, kept.Silo);

    public static void Write(Utf8JsonWriter json, StoredCheckpoint checkpoint, string? silo = null)
    {
        json.WriteStartObject();
        json.WriteString("checkpoint"u8, checkpoint.Id);
        if (silo is not null)
        {
            json.WriteString("silo"u8, silo);
        }

        json.WriteNumber("bytes"u8, checkpoint.FileBytes);
        json.WriteString("damage"u8, checkpoint.Damage);
        if (checkpoint.Head is { } head)
        {
            json.WriteString("createdAt"u8, Text(head.CreatedAtMs));
            json.WriteString("composition"u8, head.Composition);
            json.WriteNumber("version"u8, head.ManifestVersion);
            json.WriteString("sha256"u8, checkpoint.Sha256);
            json.WriteStartArray("groups"u8);
            foreach (var (group, total) in head.Groups.Zip(checkpoint.Totals))
            {
                Write(json, group, total);
            }

            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, JobStatus job)
    {
        json.WriteStartObject();
        json.WriteString("job"u8, job.Id);
        json.WriteString("kind"u8, job.Kind);
        if (job.Checkpoint is not null)
        {
            json.WriteString("checkpoint"u8, job.Checkpoint);
        }

        if (job.SavedAs is not null)
        {
            json.WriteString("savedAs"u8, job.SavedAs);
        }

        if (job.Keys is not null)
        {
            json.WriteString("keys"u8, job.Keys);
        }

        json.WriteString("state"u8, Text(job.State));
        json.WriteString("phase"u8, job.Phase);
        json.WriteNumber("bytesDone"u8, job.BytesDone);
        if (job.BytesTotal is { } total)
        {
            json.WriteNumber("bytesTotal"u8, total);
        }

        json.WriteString("startedAt"u8, Text(job.StartedAtMs));
        json.WriteString("endedAt"u8, job.EndedAtMs is { } endedAtMs ? Text(endedAtMs) : null);
        json.WriteString("error"u8, job.Error);
        if (job.Slots is { } slots)
        {
            json.WriteStartObject("slots"u8);
            foreach (var (group, slot) in slots.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
            {
                json.WriteNumber(group, slot);
            }

            json.WriteEndObject();
            json.WriteString("note"u8, AfterRestore);
        }

        json.WriteEndObject();
    }

    public static string Text(JobState state) => state switch
    {
        JobState.Running => "running",
        JobState.Done => "done",
        JobState.Failed => "failed",
        _ => "unknown",
    };

    private static void Write(Utf8JsonWriter json, CheckpointGroup group, CheckpointTotal total)
    {
        json.WriteStartObject();
        json.WriteString("group"u8, group.Group);
        json.WriteString("service"u8, group.Service);
        json.WriteString("machine"u8, group.Machine);
        json.WriteNumber("slot"u8, group.Slot.Number);
        json.WriteNumber("parts"u8, total.Parts);
        json.WriteNumber("bytes"u8, total.Bytes);
        json.WriteEndObject();
    }

    private static void WriteList<T>(Utf8JsonWriter json, string name, ClusterList<T> list, Action<Utf8JsonWriter, T> write)
    {
        json.WriteStartObject();
        json.WriteStartArray(name);
        foreach (var item in list.Items)
        {
            write(json, item);
        }

        json.WriteEndArray();
        if (list.Silent.Count > 0)
        {
            json.WriteStartArray("unreachable"u8);
            foreach (var silo in list.Silent)
            {
                json.WriteStringValue(silo);
            }

            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    private static string Text(long timeMs) => DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
}
