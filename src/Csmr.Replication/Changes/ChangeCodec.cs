using Csmr.Changes;

namespace Csmr.Replication.Changes;

internal static class ChangeCodec
{
    public static Change Read(ref WireReader reader) => new((ChangeKind)reader.Byte(), reader.String(), reader.Number(), reader.Bytes());

    public static void Write(this Change change, WireWriter writer)
    {
        writer.Byte((byte)change.Kind);
        writer.String(change.Key);
        writer.VarUInt((ulong)change.Version);
        writer.Bytes(change.Value.Span);
    }
}
