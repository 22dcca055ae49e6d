using Csmr.Client;

namespace Csmr.Grains.Routing;

/// <summary>Reads the data of single groups, also of services that the composition does not expose. For administrators only.</summary>
public interface IServiceReader
{
    /// <summary>Calls an operation of a group's state machine that changes nothing.</summary>
    /// <param name="group">The group.</param>
    /// <param name="operation">The operation, by its name in the state machine.</param>
    /// <param name="arguments">Its arguments, as a JSON object.</param>
    /// <param name="at">For an operation that lists keys: the group that has a part of them after a move; null for all keys.</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>The answer. If the group has no such operation, or if it may change something, the status is <see cref="CallStatus.UnknownOperation"/>.</returns>
    ValueTask<InvocationReply> ReadAsync(GroupId group, string operation, byte[] arguments, GroupId? at, CancellationToken cancellationToken = default);
}
