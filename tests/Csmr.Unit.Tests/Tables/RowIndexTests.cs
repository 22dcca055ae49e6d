using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

namespace Csmr.Unit.Tests.Tables;

/// <summary>TB12.</summary>
public sealed class RowIndexTests
{
    private static readonly byte[] Line = [1];

    [Fact]
    public void Line_AfterAnyChanges_HasItsEntries()
    {
        var random = new Random(1);
        var index = new RowIndex(new StoredMap(new RowPages(), count: 0, bytes: 0));
        var model = new SortedSet<long>();
        for (var step = 0; step < 12_000; step++)
        {
            // The line grows beyond what a front holds, and becomes empty again.
            var number = random.Next(4) < (step < 5000 ? 1 : 3) && model.Count > 0 ? model.Min : random.Next(100_000);
            if (model.Remove(number))
            {
                index.Replace([ToEntry(number)], []);
            }
            else
            {
                model.Add(number);
                index.Replace([], [ToEntry(number)]);
            }

            if (step % 200 == 0)
            {
                var last = random.Next(100_000);
                Assert.Equal(model.Count(one => one <= last), index.ListUntil(Line, last).Count());
                Assert.Equal(model, index.ListLine(Line).Select(static entry => entry.Number()));
            }
        }
    }

    [Fact]
    public void FirstOfALine_WhileUrgentEntriesComeAndGo_ReadsFewRows()
    {
        const int Count = 1000;
        var (index, stored) = FillLine(Count);
        for (var number = 0; number < Count; number++)
        {
            index.Replace([], [ToEntry(-1)]);
            Assert.Equal(-1, index.ListLine(Line).First().Number());
            index.Replace([ToEntry(-1)], []);
            Assert.Equal(number, index.ListLine(Line).First().Number());
            index.Replace([ToEntry(number)], []);
        }

        Assert.InRange(stored.Listed, Count, 3 * Count);
    }

    [Fact]
    public void FirstOfABusyLine_BesideVeryManyOtherLines_ReadsFewRows()
    {
        const int Count = 1000;
        var (index, stored) = FillLine(Count);
        for (var number = 0; number < Count; number++)
        {
            Assert.Equal(number, index.ListLine(Line).First().Number());
            index.Replace([ToEntry(number)], []);
            Assert.All(Enumerable.Range(number * 50, 50), other => Assert.Empty(index.ListLine(SortKey.Begin([2]).Number(other).Finish())));
        }

        Assert.InRange(stored.Listed, Count, 2 * Count);
    }

    [Fact]
    public void FirstOfALine_BehindManyThatHaveLeft_ReadsFewRows()
    {
        const int Count = 1000;
        var (index, stored) = FillLine(Count);
        for (var number = 0; number < Count; number++)
        {
            Assert.Equal(number, index.ListLine(Line).First().Number());
            index.Replace([ToEntry(number)], []);
        }

        Assert.Empty(index.ListLine(Line));
        Assert.InRange(stored.Listed, Count, 3 * Count);
    }

    private static (RowIndex, CountedRows) FillLine(int count)
    {
        var stored = new CountedRows();
        for (var number = 0; number < count; number++)
        {
            stored.Rows.Set(ToEntry(number).Key, MapRow.Plain, []);
        }

        return (new RowIndex(new StoredMap(stored, count, bytes: 0)), stored);
    }

    private static IndexEntry ToEntry(long number) => new(SortKey.Begin(Line).Number(number).Finish()) { Line = Line };

    private sealed class CountedRows : ISortedRows
    {
        public RowPages Rows { get; } = new();

        public int Listed { get; private set; }

        public bool TryGet(byte[] key, out MapRow row) => Rows.TryGet(key, out row);

        public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false)
        {
            foreach (var row in Rows.List(from, to, isDescending))
            {
                Listed++;
                yield return row;
            }
        }
    }
}
