using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>
/// An invocation about a moved key, as it is sent to the key's current group: with the original group and the number of moves. For
/// all other keys, the plain invocation is sent.
/// </summary>
/// <param name="OriginalGroup">The group that the composition assigns the key to.</param>
/// <param name="Epoch">The number of moves.</param>
/// <param name="Invocation">The packed invocation.</param>
public readonly record struct MovedKeyCall(GroupId OriginalGroup, long Epoch, ReadOnlyMemory<byte> Invocation)
{
    /// <summary>Packs it.</summary>
    /// <returns>The bytes.</returns>
    public byte[] Pack()
    {
        var writer = new WireWriter(Invocation.Length + 64);
        writer.String(ReservedNames.GetName(CallKind.MovedKey));
        writer.String(OriginalGroup.Name);
        writer.VarUInt((ulong)Epoch);
        writer.Raw(Invocation.Span);
        return writer.ToArray();
    }

    /// <summary>Packs an invocation that no group executes. If it is sent as a read, the group answers with the key's location.</summary>
    /// <param name="originalGroup">The key's original group.</param>
    /// <param name="invocation">A packed invocation about the key.</param>
    /// <returns>The bytes.</returns>
    public static byte[] PackLookup(GroupId originalGroup, ReadOnlyMemory<byte> invocation) => new MovedKeyCall(originalGroup, long.MaxValue, invocation).Pack();

    /// <summary>Whether the bytes are such a call.</summary>
    /// <param name="packed">The packed invocation.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsPacked(ReadOnlySpan<byte> packed) => ReservedNames.FindKind(packed) == CallKind.MovedKey;

    /// <summary>Returns the plain invocation. It identifies a request, wherever its keys are.</summary>
    /// <param name="packed">A packed invocation.</param>
    /// <returns>The plain invocation's bytes.</returns>
    public static ReadOnlyMemory<byte> Unwrap(ReadOnlyMemory<byte> packed) => TryRead(packed, out var call) ? call.Invocation : packed;

    /// <summary>Reads the output of <see cref="Pack"/>; the invocation is a slice of the bytes.</summary>
    /// <param name="packed">The bytes.</param>
    /// <param name="call">The call.</param>
    /// <returns>Whether they are one.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> packed, out MovedKeyCall call)
    {
        call = default;
        if (!IsPacked(packed.Span))
        {
            return false;
        }

        try
        {
            var reader = new WireReader(packed);
            _ = reader.String();
            var (originalGroup, epoch) = (new GroupId(reader.String()), reader.Number());
            call = new MovedKeyCall(originalGroup, epoch, packed[reader.Position..]);
            return true;
        }
        catch (WireFormatException)
        {
            return false;
        }
    }
}
