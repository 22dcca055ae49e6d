using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Stops this silo if a newer one with the same name joins the cluster. Orleans lets both live, but the replicas of the name belong to the newer one.
/// </summary>
/// <param name="membership">The members of the cluster.</param>
/// <param name="self">This silo.</param>
/// <param name="lifetime">Stops the host.</param>
/// <param name="reason">Gets the reason.</param>
/// <param name="logger">The log.</param>
internal sealed partial class NameWatcher(
    IClusterMembershipService membership,
    ILocalSiloDetails self,
    IHostApplicationLifetime lifetime,
    StopReason reason,
    ILogger<NameWatcher> logger) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var view in membership.MembershipUpdates.WithCancellation(stoppingToken))
        {
            if (view.Members.Values.FirstOrDefault(IsNewerNamesake) is { } newer)
            {
                LogNamesake(self.Name, newer.SiloAddress);
                reason.Note($"a newer server with its name has joined the cluster, at {newer.SiloAddress.Endpoint}. Give each server a name of its own");
                lifetime.StopApplication();
                return;
            }
        }
    }

    private bool IsNewerNamesake(ClusterMember member) =>
        member.Status is SiloStatus.Joining or SiloStatus.Active
        && string.Equals(member.Name, self.Name, StringComparison.Ordinal)
        && !member.SiloAddress.Equals(self.SiloAddress)
        && member.SiloAddress.Generation > self.SiloAddress.Generation;

    [LoggerMessage(Level = LogLevel.Critical, Message = "A newer server has the name {Name} too ({Newer}). This server stops. Give each server a name of its own.")]
    private partial void LogNamesake(string name, SiloAddress newer);
}
