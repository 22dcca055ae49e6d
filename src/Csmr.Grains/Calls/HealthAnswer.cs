using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>Answers the health check of an Orleans client (<see cref="InvocationRequest.HealthOperation"/>).</summary>
internal static class HealthAnswer
{
    /// <summary>Names the groups without a leader.</summary>
    /// <param name="view">The state of the groups.</param>
    /// <returns>An answer whose result is a list of names.</returns>
    public static async Task<InvocationReply> CreateAsync(IClusterView view)
    {
        // Usually this reads only a field. Otherwise it asks all replicas.
        var groups = view.IsReady ? [] : (await view.GetStatusAsync()).Groups;
        string[] missing = [..
            groups.Where(group => group.Leader is null || view.AwaitedRestore is not null).Select(static group => group.Id.Name)];
        return new InvocationReply
        {
            Status = CallStatus.Done,
            Certainty = Certainty.Done,
            Body = Encoding.UTF8.GetBytes($$"""{"result":{{JsonSerializer.Serialize(missing)}}}"""),
        };
    }
}
