using Csmr.Storage.Format;
using Csmr.Storage.Recovery;
using Csmr.Storage.Tests.Disks;
using Csmr.Storage.Writing;

namespace Csmr.Storage.Tests;

/// <summary>On a slow disk, the zeros of a segment take many seconds. The journal does not wait for them. Each MiB has a flush.</summary>
public sealed class AwaitedSegmentTests : IDisposable
{
    private const int Mib = 1 << 20;

    private static readonly JournalOptions Options = Journals.Small with { SegmentBytes = 8 * Mib, FirstSegmentBytes = 8 * Mib };

    private readonly SimulatedDisk _disk = new();
    private readonly DataDirectory _directory;

    public AwaitedSegmentTests() => _directory = DataDirectory.Take(_disk, Options.Directory);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Segment_ThatIsPreparedInTime_IsFilled()
    {
        var allocator = CreateAllocator(isThreaded: false);
        allocator.Prepare(2);
        allocator.Take(2, 0).Dispose();

        AssertWhole(flushes: 8);
    }

    [Fact]
    public void Segment_ThatIsAwaitedDuringItsFirstFlush_GetsOnlyItsEnd()
    {
        var allocator = CreateAllocator(isThreaded: true);
        using var isFlushing = new ManualResetEventSlim();
        _disk.OnSync = () =>
        {
            isFlushing.Set();
            SpinWait.SpinUntil(() => allocator.IsAwaited(2));
        };

        allocator.Prepare(2);
        isFlushing.Wait(TestContext.Current.CancellationToken);
        allocator.Take(2, 0).Dispose();

        AssertWhole(flushes: 2);
    }

    /// <summary>After a restart on a full disk, a hole would let the journal take the last free bytes.</summary>
    [Fact]
    public void Segment_ThatWasNotPrepared_IsFilled()
    {
        CreateAllocator(isThreaded: false).Take(2, 0).Dispose();

        AssertWhole(flushes: 8);
    }

    private SegmentAllocator CreateAllocator(bool isThreaded) => new(_directory, new JournalIdentity("demo", "n0", 1), Options, isThreaded);

    private void AssertWhole(int flushes)
    {
        _disk.LosePower();
        var segment = _disk.ReadAll()[SegmentFile.GetName(2)];
        Assert.Equal((flushes, 8 * Mib), (_disk.SyncCount, segment.Length));
        Assert.Equal(-1, segment.AsSpan(SegmentHeader.Bytes).IndexOfAnyExcept((byte)0));
    }
}
