using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Compatibility;

/// <summary>
/// Compares this silo with those in the cluster, before it starts replicas and takes calls. If it cannot work with one of them, it stops. If two silos start at the same
/// moment, the one that becomes active later finds the other. A silo that does not answer soon may have crashed. This silo starts without its answer, and
/// goes on asking.
/// </summary>
/// <param name="version">The levels at which this program can work.</param>
/// <param name="connections">Leaves one connection to each silo.</param>
internal sealed partial class Handshake(
    Plan plan,
    ProtocolVersion version,
    ISiloLevel level,
    ILocalSiloDetails self,
    IClusterMembershipService membership,
    SiloMap silos,
    AssumedGroups assumed,
    SiloConnections connections,
    IGrainFactory grains,
    IOptions<GatewayOptions> options,
    IHostApplicationLifetime lifetime,
    StopReason stop,
    TimeProvider clock,
    ILogger<Handshake> logger,
    LocalReplicas? local = null) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan AttemptPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan QuietWait = TimeSpan.FromSeconds(2);

    // From then on, this silo takes calls.
    private volatile bool _isJoined;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(Handshake), ServiceLifecycleStage.Active, StartAsync);

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        var asked = Others().Select(AskAsync).ToArray();
        Array.ForEach(assumed.ListAwaited(), node => _ = CompareGroupsAsync(node));

        // V12: data below the floor stay as they are, until no silent silo can be an older program that refuses this one.
        var patience = level is { IsNew: false, Current.Level: < Levels.Floor } ? Timeout.InfiniteTimeSpan : options.Value.HandshakeTimeout;
        await Task.WhenAny(Task.WhenAll(asked), Task.Delay(patience, clock, cancellationToken));
        _isJoined = true;
        foreach (var answer in asked)
        {
            if (!answer.IsCompleted)
            {
                _ = WatchAsync(answer);
            }
            else if (await answer is { } reason)
            {
                throw new IncompatibleSiloException($"Server {self.Name} cannot join the cluster: {reason}.");
            }
        }

        await AwaitGroupsAsync(cancellationToken);
        _ = WatchAsync(ExplainOtherGroupsAsync());
    }

    // SH3: a silo without data must not form a group for classes whose data are on a node that has not started yet.
    private async Task AwaitGroupsAsync(CancellationToken cancellationToken)
    {
        var decided = Task.WhenAny(assumed.Usable, assumed.Found);
        await ((Task)decided).WaitAsync(QuietWait, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!decided.IsCompleted && !cancellationToken.IsCancellationRequested)
        {
            LogAwaitsGroups(self.Name, string.Join(", ", assumed.ListAwaited()));
        }

        await decided.WaitAsync(cancellationToken);
        if (assumed.Found.IsCompleted)
        {
            var found = await assumed.Found;
            throw new IncompatibleSiloException($"Server {self.Name} cannot join the cluster: {Explain(found)}.") { Groups = found.Groups };
        }
    }

    private async Task<string?> ExplainOtherGroupsAsync() => Explain(await assumed.Found);

    private static string Explain(FoundGroups found) =>
        $"server {found.Silo} has the classes in other groups. Start this server again, and it takes those";

    // A node that joins later makes the other comparisons itself.
    private async Task CompareGroupsAsync(string node)
    {
        while (!lifetime.ApplicationStopping.IsCancellationRequested && assumed.ListAwaited().Contains(node))
        {
            var changed = silos.Changed;
            if (silos.Find(node) is not null && await AgreedLevels.HelloAsync(grains, node, AnswerLimit, clock) is { } hello)
            {
                assumed.Compare(hello, node);
            }

            await changed.WaitAsync(AttemptPause, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(Task<string?> late)
    {
        if (await late is { } reason)
        {
            LogIncompatible(self.Name, reason);
            stop.Note("it does not fit the other servers. The lines above contain the reason");
            lifetime.StopApplication();
        }
    }

    private IEnumerable<string> Others() => membership.CurrentSnapshot.Members.Values
        .Where(static member => member.Status == SiloStatus.Active)
        .Select(static member => member.Name)
        .Where(name => !string.Equals(name, self.Name, StringComparison.Ordinal))
        .Distinct(StringComparer.Ordinal);

    // Returns the reason why this silo cannot work with another one; null if it can, or if the other one has left.
    private async Task<string?> AskAsync(string name)
    {
        var silo = grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(name));
        while (!lifetime.ApplicationStopping.IsCancellationRequested && Others().Contains(name, StringComparer.Ordinal))
        {
            try
            {
                var hello = await silo.HelloAsync();
                local?.NoteResetsAndDrops(hello);
                var yielding = assumed.Compare(hello, name);
                if (yielding == Yielding.ThisSilo)
                {
                    return null;
                }

                if (yielding == Yielding.OtherSilo)
                {
                    // It asks this silo too, and then leaves.
                    await Task.Delay(AttemptPause, clock);
                    continue;
                }

                var reason = SiloHello.Create(plan, version, level, local?.Moves).FindConflict(hello, name);
                if (reason is null)
                {
                    FollowLevel(hello, name);
                }

                if (reason is null && silos.Find(name) is { } address)
                {
                    await connections.KeepOneAsync(silo, address, () => !_isJoined);
                }

                return reason;
            }
            catch (Exception)
            {
                // The silo cannot be reached now. This one asks again until the other one answers or leaves the cluster.
                await Task.Delay(AttemptPause, clock);
            }
        }

        return null;
    }

    private void FollowLevel(SiloHello hello, string name)
    {
        if (hello.Agreed is { } agreed)
        {
            // Groups may be at this level already, so this silo agrees to it before it starts replicas.
            level.Raise(agreed.ToLevel());
        }

        if (!hello.IsNew && plan.Nodes.Contains(name))
        {
            level.NoteOldCluster();
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "Server {Name} cannot stay in the cluster and stops: {Reason}")]
    private partial void LogIncompatible(string name, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Server {Name} has no manifest and no data, so it waits for {Nodes} to learn the groups of its classes. "
            + "A new cluster needs all nodes, and another one needs one node with data")]
    private partial void LogAwaitsGroups(string name, string nodes);
}

/// <summary>This silo cannot work with another one in the cluster.</summary>
public sealed class IncompatibleSiloException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The difference, the name of the other silo, and the remedy.</param>
    public IncompatibleSiloException(string message)
        : base(message)
    {
    }

    /// <summary>The groups that the cluster has for the classes of a program without a manifest; null for another difference.</summary>
    public IReadOnlyDictionary<string, string>? Groups { get; init; }
}
