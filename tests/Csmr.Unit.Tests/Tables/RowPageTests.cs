using Csmr.Machines.Maps;

namespace Csmr.Unit.Tests.Tables;

/// <summary>The search in a page, against a scan of its rows.</summary>
public sealed class RowPageTests
{
    private const int KeyCount = 200;

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 300)]
    public void Find_AfterEachKindOfChange_AgreesWithAScan(int seed, int valueBytesMax)
    {
        var random = new Random(seed);
        var page = new RowPage(new object());
        for (var step = 0; step < 2000; step++)
        {
            page = Change(page, random, new byte[random.Next(valueBytesMax)]);
            var expected = 0;
            for (byte key = 0; key <= KeyCount; key++)
            {
                var next = expected;
                var isThere = expected < page.Length && page.Read(expected, out next).Key.Span[0] == key;
                Assert.Equal((isThere, expected), (page.Find([key], out var position), position));
                if (isThere)
                {
                    expected = next;
                }
            }
        }
    }

    private static RowPage Change(RowPage page, Random random, byte[] value)
    {
        byte[] key = [(byte)random.Next(KeyCount)];
        var end = page.Find(key, out var position) ? page.Next(position) : position;
        switch (random.Next(200))
        {
            case 0:
                var right = page.SplitAt(position);
                return random.Next(2) == 0 ? page : right;
            case 1:
                return page.CopyFor(new object());
            case 2:
                page.Clear();
                page.Append(key, MapRow.Plain, value);
                return page;
            case < 6:
                page.Find([(byte)(key[0] + random.Next(50))], out end);
                page.Remove(position, end);
                return page;
            case < 40:
                page.Remove(position, end);
                return page;
            default:
                page.Write(position, end, key, version: random.Next(1, 300), value);
                return page;
        }
    }
}
