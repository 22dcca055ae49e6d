using System.Collections.Concurrent;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Stops a silo whose disk is an older copy, such as a restored snapshot of a volume. Its replicas have forgotten promises and votes, so acknowledged writes
/// could be lost. This silo asks each other silo for the newest mark of this disk that it remembers. Replicas send no message to a silo before it has answered
/// (invariant D1). Each minute, the disk gets a new mark, and the silos exchange their marks.
/// </summary>
/// <param name="ports">The host's part: it has the history of the disk.</param>
/// <param name="options">Tell whether the operator accepts an older copy.</param>
/// <param name="silos">Takes the silos that have answered.</param>
internal sealed partial class StaleDiskCheck(
    ReplicaPorts ports,
    IOptions<ReplicaOptions> options,
    ILocalSiloDetails self,
    IClusterMembershipService membership,
    SiloMap silos,
    IGrainFactory grains,
    IHostApplicationLifetime lifetime,
    StopReason stop,
    TimeProvider clock,
    LoopContext loops,
    ILogger<StaleDiskCheck> logger) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AttemptPause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<SiloAddress, bool> _asked = new();
    private readonly CancellationTokenSource _stopping = new();
    private DiskMarkLoop? _marks;

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (ports.Disk?.Invoke() is { } disk)
        {
            silos.RequireDiskChecks();
            lifecycle.Subscribe(nameof(StaleDiskCheck), ServiceLifecycleStage.Active, _ => StartAsync(disk), _ => _stopping.CancelAsync());
        }
    }

    public void Dispose()
    {
        _marks?.Dispose();
        _stopping.Dispose();
    }

    // If the active silos answer soon, an older copy makes the start fail. Later answers stop the silo.
    private async Task StartAsync(IDiskHistory disk)
    {
        var first = membership.CurrentSnapshot.Members.Values.Where(IsOther).Select(member => AskAsync(disk, member.SiloAddress)).ToArray();
        Task all = Task.WhenAll(first);
        await all.WaitAsync(AnswerLimit, clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var answer in first)
        {
            if (!answer.IsCompleted)
            {
                _ = StopIfStaleAsync(answer);
            }
            else if (await answer is { } reason)
            {
                throw new IncompatibleSiloException(reason);
            }
        }

        _ = CheckNewSilosAsync(disk);
        _marks = new DiskMarkLoop(() => RenewAsync(disk), self.Name, loops, logger);
        await _marks.StartAsync(_stopping.Token);
    }

    private async Task CheckNewSilosAsync(IDiskHistory disk)
    {
        try
        {
            await foreach (var view in membership.MembershipUpdates.WithCancellation(_stopping.Token))
            {
                foreach (var member in view.Members.Values.Where(IsOther))
                {
                    _ = StopIfStaleAsync(AskAsync(disk, member.SiloAddress));
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The silo stops.
        }
    }

    private async Task RenewAsync(IDiskHistory disk)
    {
        disk.Renew();
        foreach (var member in membership.CurrentSnapshot.Members.Values.Where(IsOther))
        {
            Remember(disk, await HelloAsync(member.SiloAddress));
        }
    }

    private bool IsOther(ClusterMember member) =>
        member.Status == SiloStatus.Active && !member.SiloAddress.Equals(self.SiloAddress);

    private async Task StopIfStaleAsync(Task<string?> answer)
    {
        if (await answer is { } reason)
        {
            LogOlder(reason);
            stop.Note("its data are older than the other servers remember. The lines above contain the reason");
            lifetime.StopApplication();
        }
    }

    /// <summary>Asks a silo until it answers or leaves the cluster.</summary>
    /// <returns>The reason why this silo must stop; null if it may go on.</returns>
    private async Task<string?> AskAsync(IDiskHistory disk, SiloAddress silo)
    {
        if (!_asked.TryAdd(silo, value: true))
        {
            return null;
        }

        while (!_stopping.IsCancellationRequested && membership.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active)
        {
            if (await HelloAsync(silo) is not { } hello)
            {
                await Task.Delay(AttemptPause, clock);
                continue;
            }

            if (DiskMark.TryParse(hello.Disks?.GetValueOrDefault(disk.Disk)) is { } mark && !DiskMark.IsKnown(disk.Past, mark))
            {
                if (!options.Value.AcceptsOlderData)
                {
                    return $"The data of server {self.Name} are an older copy: server {silo.Endpoint} remembers a later state of this disk. Writes that were acknowledged since could be lost. " +
                        "Empty the directory and replace the replicas (csmr remove-replica, csmr add-replica). If no newer data are left anywhere, start with --accept-older-data";
                }

                LogAccepted(self.Name, silo);
                disk.Accept(mark);
            }

            Remember(disk, hello);
            silos.MarkDiskChecked(silo);
            return null;
        }

        _asked.TryRemove(silo, out _);
        return null;
    }

    private void Remember(IDiskHistory disk, SiloHello? hello)
    {
        // The handshake reaches only the silos that have started before this one.
        ports.Removed?.Invoke()?.NoteDrops(hello?.Drops ?? []);
        if (hello is { Disk: { } other, Marks: { } marks })
        {
            disk.Remember(other, [.. marks.Select(DiskMark.TryParse).OfType<DiskMark>()]);
        }
    }

    private async Task<SiloHello?> HelloAsync(SiloAddress silo)
    {
        try
        {
            return await grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(silo)).HelloAsync().WaitAsync(AnswerLimit, clock);
        }
        catch (Exception)
        {
            // The silo cannot be reached now. The caller asks again.
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "{Reason}")]
    private partial void LogOlder(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Server {Name} starts with an older copy of its data, as --accept-older-data says. Server {Other} remembers a later state. Acknowledged writes may be lost.")]
    private partial void LogAccepted(string name, SiloAddress other);
}
