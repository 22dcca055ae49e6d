using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast.Resets;

internal enum ResetStep : byte
{
    /// <summary>Changes nothing. Like each step, it is answered with a <see cref="ResetReport"/>.</summary>
    Look = 0,

    /// <summary>A survivor takes no more messages of the lost groups, and freezes its calls with them.</summary>
    Close = 1,

    /// <summary>A survivor keeps some frozen calls, and rolls the others back.</summary>
    End = 2,

    /// <summary>A survivor begins new channels to the lost groups.</summary>
    Open = 3,

    /// <summary>A new, empty group begins its channels to all others, and learns where moved keys are.</summary>
    Begin = 4,

    /// <summary>
    /// M16: instead of <see cref="Open"/>, a survivor forgets its channels to dropped groups, and where their keys were. A later group
    /// of such a name is new to it. Nobody sends this below <see cref="Levels.DropsServices"/>.
    /// </summary>
    Forget = 5,
}

/// <summary>One step of a <see cref="GroupReset"/> for one group. A late copy of it changes nothing.</summary>
/// <param name="Number">The number of the reset: larger than all earlier ones in the cluster.</param>
/// <param name="Groups">The lost groups; for <see cref="ResetStep.Begin"/> all other groups.</param>
internal sealed record ResetNotice(ResetStep Step, long Number, IReadOnlyList<GroupId> Groups) : GroupNotice
{
    public IReadOnlyList<KeptCall> Kept { get; init; } = [];

    public IReadOnlyList<MovedKeys> Moved { get; init; } = [];

    public static ResetNotice Read(ref WireReader reader) => new((ResetStep)reader.Byte(), reader.Number(), reader.Groups())
    {
        Kept = reader.List(KeptCall.Read),
        Moved = ReadMoved(ref reader),
    };

    public static MovedKeys[] ReadMoved(ref WireReader reader) => [.. reader.List(MovedKeys.Read).OfType<MovedKeys>()];

    private protected override void Write(WireWriter writer)
    {
        writer.Byte((byte)Kind.Reset);
        writer.Byte((byte)Step);
        writer.VarUInt((ulong)Number);
        writer.Groups(Groups);
        writer.List(Kept, call => call.Write(writer));
        writer.List(Moved, keys => MovedKeys.Write(keys, writer));
    }
}

/// <summary>Tells the tries of requests apart. They differ in their content if keys were moved.</summary>
internal readonly record struct CallKey(RequestId Id, ulong Content)
{
    public static CallKey Of(Composite composite) => new(composite.Command.Id, OpenRequests.GetContent(composite.Command));

    public static CallKey Read(ref WireReader reader) => new(RequestId.Read(ref reader), reader.UInt64());

    public void Write(WireWriter writer)
    {
        Id.Write(writer);
        writer.UInt64(Content);
    }
}

/// <summary>What a survivor needs to finish a call without the lost groups.</summary>
/// <param name="Final">The largest known proposal.</param>
/// <param name="Results">The known results of the lost groups' steps.</param>
/// <param name="Holders">The survivors that still have the call. No further message comes from any other group.</param>
internal sealed record KeptCall(
    CallKey Key, Timestamp Final, IReadOnlyList<(int Step, StepResult Result)> Results, IReadOnlyList<GroupId> Holders)
{
    public static KeptCall Read(ref WireReader reader) => new(
        CallKey.Read(ref reader),
        Timestamp.Read(ref reader),
        reader.List(static (ref source) => ((int)source.Number(), StepResult.Read(ref source))),
        reader.Groups());

    public void Write(WireWriter writer)
    {
        Key.Write(writer);
        Final.Write(writer);
        writer.List(Results, settled =>
        {
            writer.VarUInt((uint)settled.Step);
            settled.Result.Write(writer);
        });
        writer.Groups(Holders);
    }
}
