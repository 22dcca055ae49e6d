using Csmr.Composition.Plans;
using Csmr.Grains.Silos;
using Csmr.Replication.Seeds;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Liveness;

/// <summary>
/// Finds the live silos that this one does not reach. A silo that is cut off must not stay in the cluster or join it, because the others
/// would leave work to it, such as balancing and backups (Y6).
/// </summary>
internal sealed partial class ReachCheck(
    SignsOfLife signs, Plan plan, IClusterMembershipService membership, ILocalSiloDetails self, IGrainFactory grains, TimeProvider clock,
    ILogger<ReachCheck> logger)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan JoinPause = TimeSpan.FromMilliseconds(500);

    private string[] _unreached = [];
    private string _logged = "";

    private IEnumerable<ClusterMember> Others => membership.CurrentSnapshot.Members.Values
        .Where(member => member.Status == SiloStatus.Active && !member.SiloAddress.Endpoint.Equals(self.SiloAddress.Endpoint));

    /// <summary>Asks the replica servers once.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        var asked = Others.Where(member => HasReplicas(member) && IsFresh(member)).ToArray();
        var unreached = await FindUnreachedAsync(asked, cancellationToken);
        var wasWithheld = signs.IsWithheld;
        signs.NoteReach(asked.Length - unreached.Length, unreached.Length, clock.GetMonotonicMs());

        // A server that has just died has a fresh sign for one check.
        string[] names = [.. unreached.Select(static member => member.Name).Order(StringComparer.Ordinal)];
        var lasting = string.Join(", ", names.Intersect(_unreached, StringComparer.Ordinal));
        if (lasting.Length > 0 && lasting != _logged)
        {
            LogUnreached(self.Name, lasting);
        }

        _unreached = names;
        _logged = lasting;
        if (signs.IsWithheld && !wasWithheld)
        {
            LogCutOff(self.Name);
        }
    }

    /// <summary>Waits until all active silos have shown that they live, and this one reaches enough of them.</summary>
    public async Task WaitForJoinAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(JoinPause, clock, cancellationToken);
            var others = Others.ToArray();
            if (!Array.TrueForAll(others, member => IsFresh(member) && member.Name != self.Name))
            {
                continue;
            }

            // A silo that reaches no other one may have a wrong address or certificate.
            var unreached = await FindUnreachedAsync(others, cancellationToken);
            var replicas = others.Count(HasReplicas);
            var missed = unreached.Count(HasReplicas);
            if (!SignsOfLife.IsCutOff(replicas - missed, missed) && (unreached.Length < others.Length || replicas == 0))
            {
                return;
            }
        }
    }

    private bool HasReplicas(ClusterMember member) => plan.Nodes.Contains(member.Name);

    private bool IsFresh(ClusterMember member) => signs.IsFresh(member.SiloAddress.ToParsableString(), clock.GetMonotonicMs());

    private async Task<ClusterMember[]> FindUnreachedAsync(ClusterMember[] members, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(members.Select(member => AnswersAsync(member.SiloAddress, cancellationToken)));
        return [.. members.Where((_, i) => !answers[i])];
    }

    private async Task<bool> AnswersAsync(SiloAddress silo, CancellationToken cancellationToken)
    {
        try
        {
            // The smallest call that silos have. With false, it changes nothing.
            await grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(silo)).HasOpenedAsync(self.SiloAddress, hasOpened: false)
                .WaitAsync(AnswerLimit, clock, cancellationToken);
            return true;
        }
        catch (Exception cause) when (!cancellationToken.IsCancellationRequested)
        {
            // A release that lacks the call answers with this exception.
            return cause is TypeLoadException;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Server {Name} gets no answer from these running servers: {Others}. Check the network between them, and its load.")]
    private partial void LogUnreached(string name, string others);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Server {Name} has not reached most replica servers for a minute. They can declare it dead. Check the network.")]
    private partial void LogCutOff(string name);
}
