using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>A new journal is small, and its segments grow with it.</summary>
public sealed class SegmentSizeTests
{
    private const int Mib = 1 << 20;

    private static readonly JournalOptions Usual = Journals.Small with { SegmentBytes = JournalOptions.SegmentBytesUsual };

    [Fact]
    public void Segments_OfANewJournal_DoubleUpToTheUsualSize() => Assert.Equal(
        [2, 4, 8, 16, 32, 64, 64, 64], ((long[])[1, 2, 3, 4, 5, 6, 7, 1L << 40]).Select(static n => Usual.GetSegmentBytes(n) / Mib));

    [Theory]
    [InlineData(20, 2)]
    [InlineData(3 * Mib, 2, 4, 8)]
    [InlineData(5 * Mib, 2, 16)]
    public async Task FirstRecord_GetsASegmentWithRoom(int payloadBytes, params int[] segmentMib)
    {
        var (disk, group, record) = (new SimulatedDisk(), new GroupId("g"), Journals.Record(1, payloadBytes));
        var options = Usual with { SegmentBytes = 16 * Mib };
        await using (var journal = SegmentedJournal.Open(options, disk, isThreaded: true))
        {
            Assert.Empty(journal.Recover(group));
            await journal.AppendAsync(group, [record]);
        }

        var segments = disk.ReadAll().Where(static file => file.Key.EndsWith(".segment", StringComparison.Ordinal))
            .OrderBy(static file => file.Key, StringComparer.Ordinal);
        Assert.Equal(segmentMib, segments.Select(static file => file.Value.Length / Mib));
        await using var again = Journals.OpenByHand(disk, options);
        Journals.RequireEqual(again.Recover(group), [record]);
    }
}
