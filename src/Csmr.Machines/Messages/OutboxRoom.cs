namespace Csmr.Machines.Messages;

/// <summary>What the outbox of a key can still take (MS5). An operation carries it to the group in which its method runs.</summary>
/// <param name="Bytes">The room for any messages.</param>
/// <param name="Full">
/// The receivers that have used up their shares. The others have room beyond <paramref name="Bytes"/>. An empty key stands for all
/// receivers of a machine. Null if there are no shares.
/// </param>
public readonly record struct OutboxRoom(long Bytes, Receiver[]? Full)
{
    public static OutboxRoom Read(ref WireReader reader)
    {
        var bytes = reader.VarInt();
        if (bytes >= 0)
        {
            return new OutboxRoom(bytes, Full: null);
        }

        var full = new Receiver[reader.Count(2)];
        for (var i = 0; i < full.Length; i++)
        {
            full[i] = new Receiver(reader.String(), reader.String());
        }

        return new OutboxRoom(~bytes, full);
    }

    /// <summary>Without shares, it has the form of <see cref="Replay.SendsMessages"/>.</summary>
    public void Write(WireWriter writer)
    {
        if (Full is null)
        {
            writer.VarInt(Bytes);
            return;
        }

        writer.VarInt(~Bytes);
        writer.VarUInt((uint)Full.Length);
        foreach (var receiver in Full)
        {
            writer.String(receiver.Machine);
            writer.String(receiver.Key);
        }
    }

    /// <summary>Returns the refusal if the messages of a call have no room; else null.</summary>
    public Outcome? Refuse(IReadOnlyList<Message> messages)
    {
        if (messages.Sum(static message => message.Bytes) <= Bytes)
        {
            return null;
        }

        var isFull = Full?.Any(full => messages.Any(message => full.Covers(message.To))) ?? true;
        return isFull ? Outbox.NoRoom : null;
    }
}
