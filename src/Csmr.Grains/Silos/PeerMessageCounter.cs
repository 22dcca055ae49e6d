using System.Text;
using Orleans.CodeGeneration;
using Orleans.Runtime;

namespace Csmr.Grains.Silos;

/// <summary>Counts this silo's calls of pinned grains at other silos, and their answers.</summary>
internal sealed class PeerMessageCounter(ILocalSiloDetails self) : IOutgoingGrainCallFilter
{
    private readonly byte[] _ownKeys = Encoding.UTF8.GetBytes($"{self.Name}/");

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (ReplicaKey.IsPinned(context.TargetId) && !context.TargetId.Key.AsSpan().StartsWith(_ownKeys))
        {
            var isOneWay = ((IRequest)context.Request).Options.HasFlag(InvokeMethodOptions.OneWay);
            GrainMeter.PeerMessages.AddSeveral(isOneWay ? 1 : 2);
        }

        return context.Invoke();
    }
}
