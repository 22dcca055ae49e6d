using Csmr.Grains.Administration.Keeper;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Administration;

/// <summary>The answer of one silo.</summary>
internal sealed record SiloAnswer<T>(string Silo, T Answer);

/// <summary>
/// Asks the silos of the cluster about a feature of administration. Each feature has a grain interface, and each silo has one grain of it.
/// <para>
/// These grains have no state. So each is also a service of its silo, and the silo calls its own one directly. That works while the silo
/// joins or leaves the cluster, and has no time-out. The interfaces derive only from <see cref="IAddressable"/>, because Orleans would
/// take each other class with an <see cref="IGrain"/> for a grain class.
/// </para>
/// </summary>
internal sealed partial class ClusterSilos(
    ILocalSiloDetails self, IClusterMembershipService membership, IGrainFactory grains, ISiloLevel level, IServiceProvider services,
    ILogger<ClusterSilos> logger)
{
    /// <summary>This silo's name.</summary>
    public string Self => self.Name;

    /// <summary>Has a silo begin a job.</summary>
    public static async Task<JobStatus> BeginAsync(string silo, Func<Task<JobStatus>> begin)
    {
        try
        {
            return await begin();
        }
        catch (Exception cause) when (cause is not JobRefusedException)
        {
            throw new JobRefusedException(JobRefusal.Unclear, $"server {silo} has not said whether it has begun: GET /v1/jobs tells");
        }
    }

    /// <summary>Whether a call has not reached a silo, or has got no answer in time. Other exceptions are failures there.</summary>
    public static bool IsSilence(Exception cause) => cause is TimeoutException or OrleansException or ReplicaUnavailableException;

    /// <summary>Lists this silo and the active ones, by name.</summary>
    public string[] List() =>
    [
        .. membership.CurrentSnapshot.Members.Values
            .Where(static member => member.Status == SiloStatus.Active)
            .Select(static member => member.Name)
            .Append(Self)
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Gets the grain of a feature at one silo.</summary>
    public TGrain Get<TGrain>(string silo)
        where TGrain : class, IAddressable
    {
        if (silo == Self)
        {
            return services.GetRequiredService<TGrain>();
        }

        return KeeperClient.Find(level, grains, silo) as TGrain
            ?? (TGrain)grains.GetGrain(typeof(TGrain), IdSpan.Create(ReplicaKey.OfSilo(silo)));
    }

    /// <summary>Asks one silo. Returns null if another silo does not answer, or refuses. A failure of this silo is thrown.</summary>
    public async Task<SiloAnswer<T>?> TryAskAsync<TGrain, T>(string silo, Func<TGrain, Task<T>> ask)
        where TGrain : class, IAddressable
    {
        try
        {
            return new SiloAnswer<T>(silo, await ask(Get<TGrain>(silo)));
        }
        catch (Exception cause) when (silo != Self)
        {
            var isExpected = cause is JobRefusedException || IsSilence(cause);
            LogNoAnswer(isExpected ? LogLevel.Debug : LogLevel.Warning, silo, typeof(TGrain).Name, cause);
            return null;
        }
    }

    /// <summary>Asks all silos at once, and names those that do not answer. Both lists are sorted by the silos' names.</summary>
    public async Task<(SiloAnswer<T>[] Answers, string[] Silent)> AskAllAsync<TGrain, T>(Func<TGrain, Task<T>> ask)
        where TGrain : class, IAddressable
    {
        var silos = List();
        var answers = await Task.WhenAll(silos.Select(silo => TryAskAsync(silo, ask)));
        return ([.. answers.OfType<SiloAnswer<T>>()], [.. silos.Where((_, i) => answers[i] is null)]);
    }

    [LoggerMessage(Message = "Server {Silo} has not answered a call of {Grain}.")]
    private partial void LogNoAnswer(LogLevel level, string silo, string grain, Exception cause);
}
