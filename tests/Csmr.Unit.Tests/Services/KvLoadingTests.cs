using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Csmr.Replication.Machine;
using Csmr.Services.KeyValue;

namespace Csmr.Unit.Tests.Services;

/// <summary>S6: a store that is loaded page by page, against one that got its keys one by one.</summary>
public sealed class KvLoadingTests
{
    // One character for each length in UTF-8 and for each side of where the orders of UTF-8 and UTF-16 differ.
    private static readonly string[] Characters = ["a", "b", "é", "\ud7ff", "\ue000", "\uffee", "\U00010000"];

    [Fact]
    public void Read_AnySnapshot_GivesAStoreThatChangesLikeTheOriginal()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var (random, original) = (new Random(seed), new KvState());
            Change(random, seed * seed, original);
            var snapshot = Write(original);
            var loaded = Read(snapshot);
            var copy = loaded.Copy();
            Assert.Equal(snapshot, Write(loaded));
            Assert.All(original.From(""), entry => Assert.True(loaded.TryGet(entry.Key, out var found) && found.Version == entry.Version));

            Change(random, 300, original, loaded);
            Assert.Equal(Write(original), Write(loaded));
            Assert.Equal(snapshot, Write(copy));
        }
    }

    [Fact]
    public void Read_TwoKeys_AreAcceptedIfTheirTextsAreInOrder()
    {
        foreach (var (first, second) in from one in Characters.Append("") from other in Characters.Append("") select (one, other))
        {
            var snapshot = Pack(Encoding.UTF8.GetBytes(first), Encoding.UTF8.GetBytes(second));
            var failure = Record.Exception(() => Read(snapshot));
            Assert.Equal(string.CompareOrdinal(first, second) < 0 ? null : "the keys are not in order", failure?.Message);
        }
    }

    [Fact]
    public void Read_KeyThatIsNoText_IsRefused() => Assert.All(
        (byte[][])[[0xff], [0xc0, 0x80], [0xed, 0xa0, 0x80], [0xe2, 0x82]],
        static key => Assert.Throws<WireFormatException>(() => Read(Pack(key))));

    /// <summary>Else each change of a neighbour would copy it.</summary>
    [Fact]
    public void Read_LargeValue_HasAnArrayOfItsOwn()
    {
        var original = new KvState();
        original.Put("large", new byte[1025], expiry: null);
        Assert.True(Read(Write(original)).TryGet("large", out var entry));
        Assert.True(MemoryMarshal.TryGetArray(entry.Value, out var place));
        Assert.Equal(1025, place.Array!.Length);
    }

    private static void Change(Random random, int count, params KvState[] states)
    {
        for (var i = 0; i < count; i++)
        {
            var key = string.Concat(random.GetItems(Characters, random.Next(40) == 0 ? random.Next(3_000) : random.Next(5)));
            var (value, isRemoved) = (new byte[1 + random.Next(random.Next(10) == 0 ? 3_000 : 100)], random.Next(4) == 0);
            random.NextBytes(value);
            Array.ForEach(states, state => _ = isRemoved ? state.Remove(key, out _) : state.Put(key, value, expiry: null) > 0);
        }
    }

    private static KvState Read(byte[] snapshot)
    {
        using var stream = new MemoryStream(snapshot);
        var reader = new WireReader(new StreamSource(stream, pieceBytes: 100));
        return KvCodec.Read(ref reader, Levels.Newest);
    }

    private static byte[] Write(KvState state)
    {
        var output = new ArrayBufferWriter<byte>();
        KvCodec.Write(state, output);
        return output.WrittenSpan.ToArray();
    }

    // Format 1, revision 1, and the keys with version 1.
    private static byte[] Pack(params byte[][] keys) =>
        [1, 1, (byte)keys.Length, .. keys.SelectMany(static key => (byte[])[(byte)key.Length, .. key, 1, 1, (byte)'7'])];
}
