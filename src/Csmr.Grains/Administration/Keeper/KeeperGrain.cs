using System.Globalization;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Administration.Erasing;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Silos;
using Orleans.Concurrency;
using Orleans.GrainDirectory;

namespace Csmr.Grains.Administration.Keeper;

/// <summary>
/// The only grain of administration that a server of level 10 knows. This folder translates between it and the grains of the features, in
/// both directions. Add nothing to it, and delete it when <see cref="Levels.Floor"/> rises above 10.
/// </summary>
[Alias("csmr.IKeeperGrain"), GrainInterfaceType("Csmr.Grains.Checkpoints.IKeeperGrain")]
internal interface IKeeperGrain : IGrainWithStringKey
{
    [Alias("Ask"), ResponseTimeout("00:00:05")]
    Task<KeeperAnswer> AskAsync(KeeperQuestion question);
}

/// <summary>The method that a question calls.</summary>
[Alias("Csmr.Grains.Administration.Checkpoints.KeeperSubject")]
internal enum KeeperSubject
{
    Checkpoints = 0,
    Jobs = 1,
    Create = 2,
    Verify = 3,
    Restore = 4,
    Delete = 5,
    Read = 6,
    Calls = 7,
    Waiters = 8,
    SaveAndRestore = 9,
    BackupDuty = 20,
    Backups = 21,
    CreateBackup = 22,
    Report = 30,
    QueueLengths = 31,
    QueueWorkers = 32,
    Erase = 40,
    EraseDuty = 41,
}

/// <summary>A method with its arguments.</summary>
[GenerateSerializer, Immutable, Alias("csmr.KeeperQuestion")]
internal sealed record KeeperQuestion(
    [property: Id(0)] KeeperSubject About,
    [property: Id(1)] string? Id = null,
    [property: Id(2)] string[]? Services = null,
    [property: Id(3)] Dictionary<string, string>? Into = null,
    [property: Id(4)] string? Key = null,
    [property: Id(5)] string? Sha256 = null,
    [property: Id(6)] long Offset = 0);

/// <summary>The result of a method, or its refusal.</summary>
/// <param name="KeepsCheckpoints">Counts only for <see cref="KeeperSubject.Checkpoints"/>.</param>
/// <param name="Content">The bytes that the method returns, or else its results as a JSON array.</param>
[GenerateSerializer, Immutable, Alias("csmr.KeeperAnswer")]
internal sealed record KeeperAnswer(
    [property: Id(0)] bool KeepsCheckpoints,
    [property: Id(1)] byte[] Content,
    [property: Id(2)] JobRefusal? Refusal = null,
    [property: Id(3)] string Message = "");

/// <summary>Forwards the questions of <see cref="IKeeperGrain"/> to the features of this silo.</summary>
[GrainType(ReplicaKey.KeeperGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class KeeperGrain(ICheckpointGrain checkpoints, IBackupGrain backups, IErasureGrain erasure, IHistoryGrain history)
    : SiloOnlyGrain, IKeeperGrain
{
    public async Task<KeeperAnswer> AskAsync(KeeperQuestion question)
    {
        try
        {
            if (question.About != KeeperSubject.Checkpoints)
            {
                return new KeeperAnswer(KeepsCheckpoints: false, await ForwardAsync(question));
            }

            var list = await (question.Id is null ? checkpoints.ListAsync() : checkpoints.FindAsync(question.Id));
            return new KeeperAnswer(list.HasStore, Pack([.. list.Found]));
        }
        catch (JobRefusedException cause)
        {
            return new KeeperAnswer(KeepsCheckpoints: false, [], cause.Reason, cause.Message);
        }
    }

    private static byte[] Pack<T>(T[] results) => SiloJson.Of(results).Bytes;

    private static Dictionary<string, long> ReadSlots(Dictionary<string, string> slots) =>
        slots.ToDictionary(static one => one.Key, static one => long.Parse(one.Value, CultureInfo.InvariantCulture));

    private async Task<byte[]> ForwardAsync(KeeperQuestion asked) => asked.About switch
    {
        KeeperSubject.Jobs => Pack(Array.FindAll(await checkpoints.ListJobsAsync(), job => asked.Id is null || job.Id == asked.Id)),
        KeeperSubject.Create => Pack([await checkpoints.CreateAsync(asked.Id, asked.Services)]),
        KeeperSubject.Verify => Pack([await checkpoints.VerifyAsync(asked.Id!)]),
        KeeperSubject.Restore => Pack([await checkpoints.RestoreAsync(asked.Id!, asked.Into, asked.Key, savesFirst: false)]),
        KeeperSubject.SaveAndRestore => Pack([await checkpoints.RestoreAsync(asked.Id!, asked.Into, asked.Key, savesFirst: true)]),
        KeeperSubject.Delete => await DeleteAsync(asked.Id!),
        KeeperSubject.Read => await checkpoints.ReadAsync(asked.Id!, asked.Sha256!, asked.Offset),
        KeeperSubject.BackupDuty => Pack([await backups.GetDutyAsync()]),
        KeeperSubject.Backups => Pack([await backups.ListBackupsAsync()]),
        KeeperSubject.CreateBackup => Pack([await backups.CreateBackupAsync()]),
        KeeperSubject.Erase => Pack([await erasure.EraseAsync(ReadSlots(asked.Into!), asked.Offset)]),
        KeeperSubject.EraseDuty => Pack([await erasure.HasScheduleAsync()]),
        KeeperSubject.Calls => await history.PackCallsAsync(),
        KeeperSubject.Report => Pack([await history.ReportAsync()]),
        KeeperSubject.Waiters => Pack(await history.ListWaitersAsync(asked.Id!, asked.Key!)),
        KeeperSubject.QueueLengths => Pack(await history.ListLengthsAsync(asked.Id!, asked.Key!)),
        KeeperSubject.QueueWorkers => Pack(await history.ListWorkersAsync(asked.Id!, asked.Key!)),
        _ => throw new ArgumentException($"There is no subject {asked.About}.", nameof(asked)),
    };

    private async Task<byte[]> DeleteAsync(string id)
    {
        await checkpoints.DeleteAsync(id);
        return [];
    }
}
