using Csmr.Replication.Multicast;

namespace Csmr.Replication.Machine;

/// <summary>Unpacks batches at a replica, which no bytes may stop.</summary>
internal static class ReceivedBatches
{
    /// <summary>Unpacks a batch of reads. Only a defect of a gateway can send other bytes. They get no answer.</summary>
    public static ReadOnlyMemory<byte>[] UnpackReads(ReadOnlyMemory<byte> batch)
    {
        try
        {
            return CommandBatch.ReadReads(batch);
        }
        catch (WireFormatException)
        {
            return [];
        }
    }

    /// <summary>Unpacks the commands of a proposal. Only a defect of a gateway can send other bytes. They execute nothing.</summary>
    public static Command[] UnpackCommands(ReadOnlyMemory<byte> proposal, int level)
    {
        try
        {
            var commands = CommandBatch.Read(proposal);
            foreach (ref readonly var command in commands.AsSpan())
            {
                if (!command.IsKnownAt(level))
                {
                    return [];
                }
            }

            return commands;
        }
        catch (WireFormatException)
        {
            return [];
        }
    }

    /// <summary>Unpacks a notice; null for other bytes.</summary>
    public static GroupNotice? UnpackNotice(ReadOnlyMemory<byte> proposal)
    {
        try
        {
            return GroupNotice.Read(proposal);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
