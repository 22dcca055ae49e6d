using Csmr.Replication.Tables;

namespace Csmr.Unit.Tests.Tables;

public sealed class TableCatalogTests
{
    [Theory]
    [InlineData(0, 20, 4, true)]
    [InlineData(0, 20, 5, false)]
    [InlineData(0, 800, 700, true)]
    [InlineData(0, 800, 701, false)]
    [InlineData(0, 800, 900, false)]
    [InlineData(800, 100, 0, false)]
    public void Deletions_MakeASnapshotDue_IfTheyAreWorthItsHead(long headMib, long savedMib, long liveMib, bool isDue)
    {
        var catalog = new TableCatalog(new Slot(1), headMib << 20, (headMib + savedMib) << 20, IndexBytes: 0);

        Assert.Equal(isDue, catalog.IsMuchLargerThan(liveMib << 20));
    }
}
