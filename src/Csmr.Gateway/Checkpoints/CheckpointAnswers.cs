using System.Globalization;
using Csmr.Administration.Status;
using Csmr.Grains.Checkpoints;
using Csmr.Replication.Ports;

namespace Csmr.Gateway.Checkpoints;

/// <summary>Makes the answers about checkpoints and jobs.</summary>
internal static class CheckpointAnswers
{
    // Callers must know this after a restore. Without it, they may lose writes whose result was unknown.
    private const string AfterRestore = "If a call was made before the restore, its retry gets 409 with the code superseded. The "
        + "checkpoint may have its effect: look at the data before you use a new idempotency key. "
        + "See 'After a restore' in docs/operate/checkpoints.md.";

    public static CheckpointsAnswer Of(ClusterList<KeptCheckpoint> all) =>
        new([.. all.Items.Select(static kept => Of(kept.Checkpoint, kept.Silo))], all.Silent.Count > 0 ? all.Silent : null);

    public static BackupsAnswer Of(BackupList all) => new(
        all.Place,
        all.Identity,
        all.NextAt is { } next ? Text(next.ToUnixTimeMilliseconds()) : null,
        all.Failure,
        [.. all.Backups.Select(static backup => new BackupAnswer(
            backup.Id,
            backup.Identity,
            Text(backup.VerifiedAt.ToUnixTimeMilliseconds()),
            backup.Bytes,
            Text(backup.DueAt.ToUnixTimeMilliseconds()))
        {
            Base = backup.Base,
        })],
        all.ListedAt is { } listed ? Text(listed.ToUnixTimeMilliseconds()) : null);

    public static JobsAnswer Of(ClusterList<JobStatus> all) => new([.. all.Items.Select(Of)], all.Silent.Count > 0 ? all.Silent : null);

    public static CheckpointAnswer Of(StoredCheckpoint checkpoint, string? silo) => new(
        checkpoint.Id,
        silo,
        checkpoint.FileBytes,
        checkpoint.Damage,
        checkpoint.Head is { } head ? Text(head.CreatedAtMs) : null,
        checkpoint.Head?.Composition,
        checkpoint.Head?.ManifestVersion,
        checkpoint.Head is null ? null : checkpoint.Sha256,
        checkpoint.Head?.Groups.Zip(checkpoint.Totals, Of).ToArray());

    public static JobAnswer Of(JobStatus job) => new(
        job.Id,
        job.Kind,
        job.Checkpoint,
        job.SavedAs,
        job.Keys,
        Text(job.State),
        job.Phase,
        job.BytesDone,
        job.BytesTotal,
        Text(job.StartedAtMs),
        job.EndedAtMs is { } endedAtMs ? Text(endedAtMs) : null,
        job.Error,
        job.Slots is { } slots ? new SortedDictionary<string, long>(slots.ToDictionary(), StringComparer.Ordinal) : null,
        job is { Kind: "restore" or "restore-backup", Slots: not null } ? AfterRestore : null,
        job.Skipped);

    public static string Text(JobState state) => state switch
    {
        JobState.Running => "running",
        JobState.Done => "done",
        JobState.Failed => "failed",
        _ => "unknown",
    };

    private static SavedGroup Of(CheckpointGroup group, CheckpointTotal total) =>
        new(group.Group, group.Service, group.Machine, group.Slot.Number, total.Parts, total.Bytes);

    private static string Text(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
}
