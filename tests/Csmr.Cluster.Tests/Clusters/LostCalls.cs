using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>Loses calls between the silos of a cluster. Orleans' own messages pass, so no silo is declared dead.</summary>
internal sealed class LostCalls
{
    /// <summary>Two silos that do not reach each other.</summary>
    public string[] CutLink { get; set; } = [];

    /// <summary>A group that gets no proposals. It still says that it serves, as in the moment before a crash is noticed.</summary>
    public string? DeafGroup { get; set; }

    public void Use(ISiloBuilder silo) => silo.Services.AddSingleton<IOutgoingGrainCallFilter>(
        services => new Filter(this, services.GetRequiredService<ILocalSiloDetails>().Name));

    private bool IsLost(string from, string to, GroupId group, string method) =>
        CutLink.Intersect([from, to]).Count() == 2 || (group.Name == DeafGroup && method == nameof(IPaxosLogGrain.ProposeAsync));

    private sealed class Filter(LostCalls calls, string self) : IOutgoingGrainCallFilter
    {
        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            if (ReplicaKey.TryRead(context.TargetId.Key.ToString(), out var to, out var group)
                && calls.IsLost(self, to, group, context.MethodName))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(500)); // pause: a lost call ends with its time-out
                throw new TimeoutException();
            }

            await context.Invoke();
        }
    }
}
