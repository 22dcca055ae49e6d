using Csmr.Machines.RowMachines;

namespace Csmr.Unit.Tests.Tables;

public sealed class SortKeyTests
{
    private static readonly string[] Pieces = ["\0", "\u0001", "a", "b", "\u00ff", "\ud7ff", "\ud83d\ude00", "\ue000", "\uffff"];
    private static readonly long[] Numbers = [long.MinValue, -256, -1, 0, 1, 255, 256, long.MaxValue];

    [Fact]
    public void Keys_SortAsTheirParts_AndGiveThemBack()
    {
        var random = new Random(1);
        for (var pair = 0; pair < 5000; pair++)
        {
            var (one, other) = (Draw(random), Draw(random));
            var expected = string.CompareOrdinal(one.Text, other.Text) is not 0 and var byText ? byText : one.Number.CompareTo(other.Number);
            var reader = new SortKeyReader(Pack(one));

            Assert.Equal(Math.Sign(expected), Math.Sign(Pack(one).AsSpan().SequenceCompareTo(Pack(other))));
            Assert.Equal(one, (reader.Text(), reader.Number()));
            Assert.Equal(one.Text == other.Text, IsIn(SortKey.Begin().Text(one.Text).Finish(), Pack(other)));
            Assert.Equal(one == other, IsIn(Pack(one), Pack(other)));
        }
    }

    private static (string Text, long Number) Draw(Random random) =>
        (string.Concat(random.GetItems(Pieces, random.Next(3))), random.GetItems(Numbers, 1)[0]);

    private static byte[] Pack((string Text, long Number) parts) => SortKey.Begin().Text(parts.Text).Number(parts.Number).Finish();

    private static bool IsIn(byte[] parts, byte[] key) =>
        key.AsSpan().SequenceCompareTo(parts) >= 0 && key.AsSpan().SequenceCompareTo(SortKey.EndOf(parts)) < 0;
}
