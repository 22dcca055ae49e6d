using Csmr.Calls;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Grains.Silos;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Keeps this silo out of the cluster while another silo with the same name answers. The replicas and the data of the name belong to that one. If it does not answer, it
/// has crashed or cannot be reached, and this silo replaces it. If it still runs, <see cref="NameWatcher"/> stops it. A silo with an empty disk
/// waits until the cluster has declared the other one dead, because it would replace a slow replica by one that cannot vote. A silo with data replaces one without.
/// </summary>
/// <param name="options">Tell whether the disk is empty.</param>
internal sealed partial class NameCheck(
    IClusterMembershipService membership,
    ILocalSiloDetails self,
    IGrainFactory grains,
    IOptions<NameCheckOptions> options,
    TimeProvider clock,
    ILogger<NameCheck> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The time for one answer. A busy silo, for example just after a start, may need seconds.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);

    /// <summary>How long a silo with an empty disk asks. It comes to this limit only if no silo is left that could declare the other one dead.</summary>
    private static readonly TimeSpan EmptyDiskLimit = TimeSpan.FromSeconds(30);

    /// <summary>The time limit for the other silo to leave the cluster. During a restart, the old and the new process may overlap for a moment.</summary>
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Registers the check after the first read of the membership table, and before the other silos see this one.</summary>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(NameCheck), ServiceLifecycleStage.AfterRuntimeGrainServices - 1, StartAsync);

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        var limit = Deadline.After(LeaveLimit, clock);
        for (var isFirst = true; await FindAsync(cancellationToken) is { } other; isFirst = false)
        {
            if (isFirst)
            {
                LogWaits(self.Name, other.SiloAddress);
            }

            if (limit.IsOver)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw new IncompatibleSiloException(
                    $"Server {self.Name} runs already, at {other.SiloAddress.Endpoint}. Give this server a name of its own, or stop the other one first.");
            }

            await Task.Delay(Pause, clock, cancellationToken);
        }
    }

    /// <summary>Finds an active silo of this name that answers.</summary>
    private async Task<ClusterMember?> FindAsync(CancellationToken cancellationToken)
    {
        foreach (var member in membership.CurrentSnapshot.Members.Values.Where(IsNamesake))
        {
            var hello = await AskAsync(member.SiloAddress, cancellationToken);
            if (hello is { HasNoData: true } && options.Value.HasData)
            {
                LogTakesName(self.Name, member.SiloAddress);
            }
            else if (hello is not null || (options.Value.HasEmptyDisk && await AnswersBeforeDeathAsync(member.SiloAddress, cancellationToken)))
            {
                return member;
            }
        }

        return null;
    }

    // A silo with the address and port of this one has ended.
    private bool IsNamesake(ClusterMember member) =>
        member.Status == SiloStatus.Active
        && string.Equals(member.Name, self.Name, StringComparison.Ordinal)
        && !member.SiloAddress.Endpoint.Equals(self.SiloAddress.Endpoint);

    private async Task<bool> AnswersBeforeDeathAsync(SiloAddress silo, CancellationToken cancellationToken)
    {
        LogWaitsForDeath(self.Name, silo);
        var limit = Deadline.After(EmptyDiskLimit, clock);
        while (membership.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active && !limit.IsOver)
        {
            if (await AskAsync(silo, cancellationToken) is not null)
            {
                return true;
            }

            await Task.Delay(Pause, clock, cancellationToken);
            await membership.Refresh(cancellationToken: cancellationToken);
        }

        return false;
    }

    private async Task<SiloHello?> AskAsync(SiloAddress silo, CancellationToken cancellationToken)
    {
        try
        {
            return await grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(silo)).HelloAsync().WaitAsync(AnswerLimit, clock, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Another server {Name} runs at {Other}. This server waits a few seconds for it to stop.")]
    private partial void LogWaits(string name, SiloAddress other);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Another server {Name} runs at {Other}, and has no data. This server has the data of that name, so it takes the other one's place.")]
    private partial void LogTakesName(string name, SiloAddress other);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Another server {Name} at {Other} does not answer. This server has an empty disk, so it waits until the other one is declared dead.")]
    private partial void LogWaitsForDeath(string name, SiloAddress other);
}
