using System.Text;
using Csmr.Calls.Messages;
using Csmr.Client;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Calls;
using Csmr.Grains.Checkpoints;
using Csmr.Machines;

namespace Csmr.Grains.Administration.Erasing;

/// <inheritdoc cref="IEntityDeletion"/>
internal sealed class EntityDeletion(CheckpointService checkpoints, CallRunner calls) : IEntityDeletion
{
    private const string Name = "$delete-key";

    public async Task<InvocationReply> DeleteAsync(string service, string key, InvocationRequest request, string? caller)
    {
        var shards = checkpoints.FindShards([service]);
        if (shards[0].Machine is not IEntityStoreType { Delete: var delete })
        {
            throw new JobRefusedException(
                JobRefusal.Invalid, $"'{service}' has no entities. Use the operations of its machine {shards[0].Definition.Name}");
        }

        var bytesMax = delete.Parameters[0].BytesMax;
        if (key.Length == 0 || Encoding.UTF8.GetByteCount(key) > bytesMax)
        {
            throw new JobRefusedException(JobRefusal.Invalid, $"'key' must be a text of 1 to {bytesMax} bytes");
        }

        var shard = shards[shards[0].Function?.FindPartition(key) ?? 0];
        var call = MessagePlans.Single(shard.Id, delete, Value.Of(key)) with { Name = Name, Service = Name };
        return await calls.InvokeAsync(call, request, caller);
    }
}
