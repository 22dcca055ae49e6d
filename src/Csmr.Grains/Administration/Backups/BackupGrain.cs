using Csmr.Grains.Checkpoints;
using Csmr.Grains.Silos;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Backups;

/// <summary>The backups of one silo. Each method may throw <see cref="JobRefusedException"/>.</summary>
[Alias("csmr.IBackupGrain"), GrainInterfaceType("csmr.IBackupGrain")]
internal interface IBackupGrain : IAddressable
{
    [Alias("GetDuty"), ResponseTimeout("00:00:05")]
    Task<BackupDuty> GetDutyAsync();

    /// <inheritdoc cref="IClusterBackups.ListAsync"/>
    [Alias("ListBackups"), ResponseTimeout("00:00:05")]
    Task<BackupList> ListBackupsAsync();

    /// <inheritdoc cref="IClusterBackups.CreateAsync"/>
    [Alias("CreateBackup"), ResponseTimeout("00:00:05")]
    Task<JobStatus> CreateBackupAsync();
}

/// <summary>See <see cref="IBackupGrain"/>. Work with files is no turn of the grain.</summary>
[GrainType(ReplicaKey.AdministrationPrefix + "backups"), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class BackupGrain(BackupMaker maker) : SiloOnlyGrain, IGrainWithStringKey, IBackupGrain
{
    public Task<BackupDuty> GetDutyAsync() => Task.FromResult(maker.Duty);

    public Task<BackupList> ListBackupsAsync() => Task.Run(maker.ListAsync);

    public Task<JobStatus> CreateBackupAsync() => Task.Run(maker.Create);
}
