using Csmr.Replication.Ports;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>J4: the memory ends while several groups write to the journal.</summary>
public sealed class AllocationTests
{
    private const int Appends = 30;

    /// <summary>With the smaller batches, an append often begins in one batch and fails in the next.</summary>
    [Theory]
    [InlineData(1 << 20, 20)]
    [InlineData(4096, 20)]
    [InlineData(1 << 16, 200, Traits = ["Long", "memory"])]
    public void FailedAllocation_InAnyRecord_LeavesAJournalWithWholeAppends(int batchBytes, int seeds)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            for (var failAt = 1; failAt <= Appends; failAt++)
            {
                var disk = new SimulatedDisk(seed);
                var workload = new Workload(disk, seed, Journals.Small with { BatchBytesMax = batchBytes }) { FailAllocationAt = failAt };
                var hasFailed = !workload.Live(Appends);
                disk.KillProcess();

                Assert.True(workload.Live(5));
                Assert.True(workload.Live(0));
                Assert.True(hasFailed);
            }
        }
    }

    [Fact]
    public void FailedAllocation_OfTheWriter_FailsTheJournal_AndLosesNothingAcknowledged()
    {
        var failures = 0;
        for (var seed = 0; seed < 20; seed++)
        {
            for (var failAt = 20; failAt <= 60; failAt++)
            {
                var disk = new SimulatedDisk(seed) { LacksMemory = true, FailWriteAt = failAt };
                var workload = new Workload(disk, seed);
                failures += workload.Live(Appends) ? 0 : 1;
                disk.KillProcess();

                Assert.True(workload.Live(5));
                Assert.True(workload.Live(0));
            }
        }

        Assert.True(failures > 200, $"only {failures} lives have failed");
    }

    [Fact]
    public async Task FailedAllocation_FailsTheWaitingAppendsOfOtherGroups_AndNamesTheMemory()
    {
        await using var journal = Journals.OpenByHand(new SimulatedDisk(seed: 1));
        var one = new GroupId("one");
        var other = new GroupId("other");
        journal.Recover(one);
        journal.Recover(other);

        var waiting = journal.AppendAsync(other, [Journals.Record(1)]);
        var failed = journal.AppendAsync(one, [Journals.Record(2) with { Payload = new FailingMemory(100).Whole }]);

        await Assert.ThrowsAsync<JournalFailedException>(() => waiting);
        var failure = await Assert.ThrowsAsync<JournalFailedException>(() => failed);
        Assert.Contains("run out of memory", failure.Message, StringComparison.Ordinal);
        Assert.Same(failure, await journal.Failure);
    }
}
