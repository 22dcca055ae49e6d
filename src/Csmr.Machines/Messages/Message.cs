namespace Csmr.Machines.Messages;

/// <summary>The entity or queue that gets a message.</summary>
/// <param name="Machine">The name of its machine. The manifest chooses the service.</param>
/// <param name="Key">The entity's key, or the queue's name.</param>
public readonly record struct Receiver(string Machine, string Key)
{
    /// <summary>The machine that gets jobs.</summary>
    public const string Queue = "queue";

    /// <summary>The machine that gets the starts and events of workflows.</summary>
    public const string Workflow = "workflow";

    /// <summary>Stands for the sender's own service, even if others have its machine too. No machine has this name.</summary>
    public const string Self = "(self)";

    /// <summary>Whether it is the other one, or has an empty key and so stands for all receivers of the other's machine.</summary>
    public bool Covers(Receiver other) => Machine == other.Machine && (Key.Length == 0 || Key == other.Key);
}

/// <summary>What a call leaves for another key.</summary>
/// <param name="To">The receiver.</param>
/// <param name="Method">The receiver's method; empty for a job.</param>
/// <param name="Body">JSON: the arguments by name, or the job.</param>
public sealed record Message(Receiver To, string Method, byte[] Body)
{
    /// <summary>The trace of the sender's call, for the job at the end of a chain of messages; null for none.</summary>
    public string? Trace { get; init; }

    /// <summary>At its receiver: the time of its sender at which it was sent. Null below <see cref="Replay.SharesOutboxes"/>.</summary>
    public long? SentAtMs { get; init; }

    /// <summary>The room that it takes in an outbox.</summary>
    public int Bytes => 64 + To.Key.Length + Method.Length + Body.Length;

    public static Message Read(ref WireReader reader) =>
        new(new Receiver(reader.String(), reader.String()), reader.String(), reader.Bytes().ToArray())
        {
            Trace = reader.String() is { Length: > 0 } trace ? trace : null,
        };

    public static Message[] ReadAll(ref WireReader reader)
    {
        var messages = new Message[reader.Count(4)];
        for (var i = 0; i < messages.Length; i++)
        {
            messages[i] = Read(ref reader);
        }

        return messages;
    }

    public static void WriteAll(IReadOnlyList<Message> messages, WireWriter writer)
    {
        writer.VarUInt((uint)messages.Count);
        foreach (var message in messages)
        {
            message.Write(writer);
        }
    }

    public void Write(WireWriter writer)
    {
        writer.String(To.Machine);
        writer.String(To.Key);
        writer.String(Method);
        writer.Bytes(Body);
        writer.String(Trace ?? "");
    }
}
