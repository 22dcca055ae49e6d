using System.Text;
using Csmr.Machines.Messages;

namespace Csmr.Replication.Messages;

/// <summary>A message that is dead, or waits for a retry.</summary>
/// <param name="OriginalGroup">The sender's group in the plan.</param>
/// <param name="Body">The beginning of its JSON.</param>
public sealed record FailedMessage(
    GroupId OriginalGroup, string Sender, long Number, string Machine, string Receiver, string Method, string Body,
    long SentAtMs, long Attempts, string Reason, bool IsDead)
{
    private const int BodyBytesMax = 1000;

    internal static FailedMessage Of(GroupId originalGroup, StoredMessage stored)
    {
        var (to, method, body) = stored.Message;
        var shown = body.Length <= BodyBytesMax ? Encoding.UTF8.GetString(body) : $"{Encoding.UTF8.GetString(body, 0, BodyBytesMax)}…";
        return new(
            originalGroup, stored.Sender, stored.Number, to.Machine, to.Key, method, shown,
            stored.SentAtMs, stored.Failures, stored.Reason, stored.IsDead);
    }

    internal static FailedMessage Read(ref WireReader reader) => new(
        new GroupId(reader.String()), reader.String(), reader.Number(), reader.String(), reader.String(), reader.String(), reader.String(),
        reader.Number(), reader.Number(), reader.String(), reader.Bool());

    internal void Write(WireWriter writer)
    {
        writer.String(OriginalGroup.Name);
        writer.String(Sender);
        writer.VarUInt((ulong)Number);
        Array.ForEach([Machine, Receiver, Method, Body], writer.String);
        writer.VarUInt((ulong)SentAtMs);
        writer.VarUInt((ulong)Attempts);
        writer.String(Reason);
        writer.Bool(IsDead);
    }
}

/// <summary>The answer of <see cref="MessageOperations.List"/>: the numbers of all messages of a group, and some failed ones.</summary>
public sealed record OutboxPage(long Waiting, long Dead, IReadOnlyList<FailedMessage> Failed)
{
    public static OutboxPage Read(Value packed)
    {
        var (reader, failed) = (StepBytes.Open(packed), new List<FailedMessage>());
        var (waiting, dead) = (reader.Number(), reader.Number());
        while (reader.Remaining > 0)
        {
            failed.Add(FailedMessage.Read(ref reader));
        }

        return new OutboxPage(waiting, dead, failed);
    }

    internal Value Pack()
    {
        var writer = new WireWriter();
        writer.VarUInt((ulong)Waiting);
        writer.VarUInt((ulong)Dead);
        foreach (var message in Failed)
        {
            message.Write(writer);
        }

        return StepBytes.Pack(writer);
    }
}
