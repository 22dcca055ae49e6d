namespace Csmr.Machines;

/// <summary>A machine that loads its snapshot piece by piece. So that needs no memory, and may have any size.</summary>
public interface IStreamedStateMachine : IStateMachine
{
    /// <summary>Replaces the whole state with all that the reader has left.</summary>
    /// <exception cref="WireFormatException">The bytes are no snapshot of this machine.</exception>
    void Restore(ref WireReader reader);
}

/// <summary>Loads snapshots into machines of both kinds.</summary>
public static class StreamedSnapshots
{
    /// <summary>Gives any machine all that the reader has left.</summary>
    public static void RestoreRest(this IStateMachine machine, ref WireReader reader)
    {
        if (machine is IStreamedStateMachine streamed)
        {
            streamed.Restore(ref reader);
        }
        else
        {
            machine.Restore(reader.Rest());
        }
    }

    /// <summary>Loads a snapshot that is in memory.</summary>
    public static void RestoreWhole(this IStreamedStateMachine machine, ReadOnlyMemory<byte> snapshot)
    {
        var reader = new WireReader(snapshot);
        machine.Restore(ref reader);
    }
}
