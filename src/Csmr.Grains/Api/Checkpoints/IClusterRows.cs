using Csmr.Administration.Status;
using Csmr.Client;

namespace Csmr.Grains.Checkpoints;

/// <summary>
/// Exports and imports the entities or the keys of a service. Each method throws <see cref="JobRefusedException"/> for another one.
/// </summary>
public interface IClusterRows
{
    /// <summary>Lists the members of its entities.</summary>
    ColumnsAnswer Describe(string service);

    /// <summary>Gives all rows of one moment to a writer, as pieces of JSON Lines.</summary>
    Task ExportAsync(string service, Func<ReadOnlyMemory<byte>, Task> write);

    /// <summary>Stores the good rows in one atomic call.</summary>
    /// <param name="service">The service.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="request">The idempotency key and the time of the call.</param>
    /// <param name="caller">The principal; null without access control.</param>
    /// <returns>The answer, or else the reply of the call that has failed.</returns>
    Task<(ImportAnswer? Answer, InvocationReply? Failure)> ImportAsync(
        string service, ImportRequest rows, InvocationRequest request, string? caller);
}
