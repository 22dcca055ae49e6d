using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>
/// An invocation on all keys of a store that a group has, own and received ones. Each group of the store gets one in the same atomic call.
/// Moves are atomic calls too, so the call meets each key in exactly one group (P4).
/// </summary>
/// <param name="Store">The groups of the store.</param>
/// <param name="Invocation">The packed invocation.</param>
public readonly record struct HeldKeysCall(StoreGroups Store, ReadOnlyMemory<byte> Invocation)
{
    /// <summary>Reads the bytes that follow its name; null if they are broken.</summary>
    internal static HeldKeysCall? Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new WireReader(body);
            return new HeldKeysCall(StoreGroups.Read(ref reader), body[reader.Position..]);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    public byte[] Pack()
    {
        var writer = new WireWriter(Invocation.Length + 256);
        writer.String(ReservedNames.GetName(CallKind.HeldKeys));
        Store.Write(writer);
        writer.Raw(Invocation.Span);
        return writer.ToArray();
    }
}
