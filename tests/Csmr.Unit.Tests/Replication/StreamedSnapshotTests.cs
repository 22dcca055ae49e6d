using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Services;

namespace Csmr.Unit.Tests.Replication;

/// <summary>S7: snapshots are read piece by piece.</summary>
public sealed class StreamedSnapshotTests
{
    [Fact]
    public void Reader_GivesTheSameValues_WhereverThePiecesEnd()
    {
        var writer = new WireWriter();
        writer.String("a text of some length");
        writer.VarUInt(ulong.MaxValue);
        writer.UInt64(7);
        writer.Bytes(new byte[300]);
        writer.Raw([1, 2, 3]);
        for (var pieceBytes = 1; pieceBytes <= writer.Length + 1; pieceBytes++)
        {
            using var stream = new MemoryStream(writer.ToArray());
            var reader = new WireReader(new StreamSource(stream, pieceBytes));
            var text = reader.Bytes();
            Assert.Equal(ulong.MaxValue, reader.VarUInt());
            Assert.Equal(7UL, reader.UInt64());
            Assert.Equal(300, reader.Bytes().Length);
            Assert.Equal((byte)1, reader.Peek());
            Assert.Equal([1, 2, 3], reader.Rest().ToArray());
            Assert.Null(reader.Peek());
            reader.End();
            Assert.Equal("a text of some length"u8, text.Span);
        }
    }

    /// <summary>A group without moved keys, and with a reservation, writes a 0 and a 1.</summary>
    [Fact]
    public void LookForShards_LosesNoByte_AtTheEndOfAPiece()
    {
        using var stream = new MemoryStream([0, 1, 2, 3]);
        var reader = new WireReader(new StreamSource(stream, pieceBytes: 1));

        Assert.Empty(KeyLocationsView.ReadShards(ref reader));
        Assert.Equal([0, 1, 2, 3], reader.Rest().ToArray());
    }

    [Theory]
    [InlineData(new byte[] { 1, 7, 9 })]
    [InlineData(new byte[] { 2, 7 })]
    [InlineData(new byte[] { 0xFF, 0xFF, 0xFF, 0xFF, 7, 7 })]
    public void Reader_OfTooManyOrTooFewBytes_Fails(byte[] bytes) => Assert.Throws<WireFormatException>(() =>
    {
        using var stream = new MemoryStream(bytes);
        var reader = new WireReader(new StreamSource(stream, pieceBytes: 2));
        reader.Bytes();
        reader.End();
    });

    /// <summary>Else its groups would have no limit of size, and a snapshot that no start can load.</summary>
    [Fact]
    public void EachBuiltInMachine_IsStreamed_UnlessItsStateIsOneNumber()
    {
        var whole = ShippedMachines.All.Append(new Csmr.Workflows.WorkflowMachineType())
            .Where(static type => type.Create(MachineSettings.Defaults(type.Definition)) is not IStreamedStateMachine);

        Assert.Equal(["counter", "prng"], whole.Select(static type => type.Definition.Name).Order(StringComparer.Ordinal));
    }
}
