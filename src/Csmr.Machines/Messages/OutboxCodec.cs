using System.Buffers;

namespace Csmr.Machines.Messages;

/// <summary>The forms of an outbox in snapshots, in items, and in the states that are saved for a rollback.</summary>
public static class OutboxCodec
{
    // No other item of a sender begins with this number.
    private const ulong ItemMark = 10_001;
    private const int PieceBytes = 64 << 10;

    /// <summary>Writes the number of messages, and each one after its sender.</summary>
    /// <param name="namesMaps">Whether the output is a head that has no messages, but the maps with them.</param>
    public static void Write(this Outbox outbox, IBufferWriter<byte> output, bool namesMaps)
    {
        var writer = new WireWriter();
        if (namesMaps)
        {
            outbox.WriteMaps(writer, output);
            writer.MoveTo(output);
            return;
        }

        writer.VarUInt((uint)outbox.Count);
        foreach (var message in outbox.ListAfter("", 0))
        {
            writer.String(message.Sender);
            message.Write(writer);
            writer.MoveTo(output, PieceBytes);
        }

        writer.MoveTo(output);
    }

    /// <summary>Fills an empty outbox.</summary>
    public static void Read(this Outbox outbox, ref WireReader reader, bool namesMaps)
    {
        if (namesMaps)
        {
            outbox.ReadMaps(ref reader);
            return;
        }

        for (var left = reader.Count(10); left > 0; left--)
        {
            outbox.AddNew(StoredMessage.Read(reader.String(), ref reader));
        }
    }

    public static bool IsMessage(StateItem item) => item.Key is not null && new WireReader(item.Body).VarUInt() == ItemMark;

    /// <summary>MS3: puts an item for each message of a range of keys between the machine's other items of that range.</summary>
    public static IEnumerable<StateItem> MergeItems(this Outbox outbox, IEnumerable<StateItem> others, string from, string? to)
    {
        using var messages = outbox.ListAfter(from, 0).GetEnumerator();
        var hasMessage = messages.MoveNext();
        foreach (var item in others)
        {
            for (; hasMessage && string.CompareOrdinal(messages.Current.Sender, item.Key) < 0; hasMessage = messages.MoveNext())
            {
                yield return ToItem(messages.Current);
            }

            yield return item;
        }

        for (; hasMessage && (to is null || string.CompareOrdinal(messages.Current.Sender, to) < 0); hasMessage = messages.MoveNext())
        {
            yield return ToItem(messages.Current);
        }
    }

    /// <summary>Takes an item if it is a message.</summary>
    public static bool TryTake(this Outbox outbox, StateItem item)
    {
        if (!IsMessage(item))
        {
            return false;
        }

        var reader = new WireReader(item.Body);
        reader.VarUInt();
        var message = StoredMessage.Read(item.Key!, ref reader);
        reader.End();
        outbox.AddNew(message);
        return true;
    }

    /// <summary>Saves the last number before a step, and not the messages. So a rollback brings no delivered ones back (MS1).</summary>
    public static void WriteMark(string sender, long lastNumber, WireWriter saved)
    {
        saved.Byte(0);
        saved.String(sender);
        saved.VarUInt((ulong)lastNumber);
    }

    /// <summary>Removes the messages of a step. A saved state without a mark must not begin with 0.</summary>
    /// <returns>The saved state behind the mark.</returns>
    public static ReadOnlyMemory<byte> RollBack(this Outbox outbox, ReadOnlyMemory<byte> saved)
    {
        var reader = new WireReader(saved);
        if (saved.IsEmpty || reader.Byte() != 0)
        {
            return saved;
        }

        outbox.RemoveAfter(reader.String(), reader.Number());
        return saved[reader.Position..];
    }

    private static StateItem ToItem(StoredMessage message)
    {
        var writer = WireWriter.Begin();
        writer.VarUInt(ItemMark);
        message.Write(writer);
        return new StateItem(message.Sender, writer.Finish());
    }

    private static void AddNew(this Outbox outbox, StoredMessage message)
    {
        var isNew = message.Number > 0 && outbox.Find(message.Sender, message.Number) is null;
        outbox.Add(isNew ? message : throw new WireFormatException("a message has a wrong number"));
    }
}
