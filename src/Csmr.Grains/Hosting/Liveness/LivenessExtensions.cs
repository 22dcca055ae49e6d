using Csmr.Replication.Seeds;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Liveness;

/// <summary>Keeps healthy silos in the cluster.</summary>
public static class LivenessExtensions
{
    /// <summary>Lets the silo vote only against silos without a sign of life, and join although a link is cut.</summary>
    /// <param name="silo">The silo's builder. It has a membership table already.</param>
    public static ISiloBuilder UseSignsOfLife(this ISiloBuilder silo)
    {
        var services = silo.Services;
        var table = services.Last(static service => service.ServiceType == typeof(IMembershipTable));
        services.Remove(table);
        services.AddSingleton(static provider =>
        {
            var tuning = provider.GetRequiredService<IOptions<MembershipTuning>>().Value;
            return new SignsOfLife((long)tuning.ProbeTimeoutMs * tuning.MissedProbesMax);
        });
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<GuardedTable>(
            provider,
            table.ImplementationInstance ?? table.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, table.ImplementationType!)));
        services.AddSingleton<IMembershipTable>(static provider => provider.GetRequiredService<GuardedTable>());
        services.AddSingleton<ReachCheck>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SignRounds>();
        services.Replace(ServiceDescriptor.Singleton<SiloLifecycleSubject, JoiningLifecycle>());
        services.PostConfigure<ClusterMembershipOptions>(CountMessages);
        return silo;
    }

    // On a full link, probes wait behind data, so each message counts as an answer. Orleans then wants a silence as long as the missed
    // probes with their longest time-out. These values make that the configured time.
    private static void CountMessages(ClusterMembershipOptions options)
    {
        options.EnableConnectionLivenessCheck = true;
        options.MaxProbeTimeout = 2 * options.ProbeTimeout;
        options.NumMissedProbesLimit = (options.NumMissedProbesLimit + 1) / 2;
    }

    internal static long GetMonotonicMs(this TimeProvider clock) => (long)clock.GetElapsedTime(0).TotalMilliseconds;
}
