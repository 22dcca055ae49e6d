using Csmr.Machines.Messages;
using Csmr.UserCode.Operations;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>What a call has made of one entity. Its group stores this without running any code of the user.</summary>
/// <param name="State">Null if it stays as it is, or is deleted.</param>
/// <param name="IsDeleted">Whether it is deleted.</param>
/// <param name="LaterCalls">
/// All its later calls. The new ones of an operation have the number 0, because only its own group can give them one.
/// </param>
/// <param name="Messages">The messages that it sends.</param>
internal sealed record EntityChange(EntityBytes? State, bool IsDeleted, LaterCall[] LaterCalls, IReadOnlyList<Message> Messages)
{
    /// <summary>The size of its state and its messages.</summary>
    public long Bytes => (State?.Json.Length ?? 0) + (Messages.Count == 0 ? 0 : Messages.Sum(static message => (long)message.Bytes));

    public static EntityChange Read(Value packed)
    {
        var reader = new WireReader(packed.AsJson());
        return new EntityChange(
            TakenEntity.ReadState(ref reader), reader.Bool(), Entities.LaterCalls.Read(ref reader), Message.ReadAll(ref reader));
    }

    public Value Pack()
    {
        var writer = WireWriter.Begin();
        TakenEntity.WriteState(State, writer);
        writer.Bool(IsDeleted);
        Entities.LaterCalls.Write(LaterCalls, writer);
        Message.WriteAll(Messages, writer);
        return Value.OfJson(writer.Finish());
    }
}
