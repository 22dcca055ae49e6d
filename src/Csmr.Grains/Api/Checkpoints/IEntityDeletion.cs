using Csmr.Client;

namespace Csmr.Grains.Checkpoints;

/// <summary>Deletes entities for an operator. No code of their class runs, and their states are not read.</summary>
public interface IEntityDeletion
{
    /// <summary>Deletes an entity with its later calls.</summary>
    /// <returns>The reply of the call. Its result is false if no entity had the key.</returns>
    /// <exception cref="JobRefusedException">The service has no entities, or no entity can have the key.</exception>
    Task<InvocationReply> DeleteAsync(string service, string key, InvocationRequest request, string? caller);
}
