using Csmr.Machines.Maps;

namespace Csmr.Replication.Machine;

/// <summary>The rest of a stream. Its <see cref="Stream.Length"/> may be a little too large.</summary>
internal sealed class StreamSource(Stream stream, int pieceBytes = WireSource.UsualPieceBytes) : WireSource(pieceBytes), ITableSource
{
    public SnapshotTables? Tables { get; init; }

    public override long BytesMax => stream.Length - stream.Position;

    protected override int Read(Span<byte> buffer) => stream.Read(buffer);
}
