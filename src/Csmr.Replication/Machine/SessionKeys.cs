using System.Buffers.Binary;

namespace Csmr.Replication.Machine;

/// <summary>The ids of sessions as keys of rows. Both have the same order.</summary>
internal static class SessionKeys
{
    public static byte[] ToKey(this SessionId id)
    {
        var key = new byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt128BigEndian(key, new UInt128(id.High, id.Low));
        return key;
    }

    public static SessionId ToId(ReadOnlySpan<byte> key) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(key), BinaryPrimitives.ReadUInt64BigEndian(key[sizeof(ulong)..]));
}
