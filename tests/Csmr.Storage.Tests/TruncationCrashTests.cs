using Csmr.Storage.Tests.Disks;
using Csmr.TestKit.Simulation;

namespace Csmr.Storage.Tests;

/// <summary>
/// The power goes off, or the process ends, in every single call to the disk of many histories with snapshots, receptions and
/// deleted segments. What is recovered is what the rule of truncation makes of a prefix that holds everything acknowledged, and every base
/// has its snapshot (S1, S3).
/// </summary>
public sealed class TruncationCrashTests(ITestOutputHelper output)
{
    private const int Steps = 34;

    [Fact]
    [Trait("Long", "seeds")]
    public void Crash_InAnyCallOfAnyLife_RecoversTheModelWithASnapshotForEveryBase()
    {
        // Other seeds may resume few receptions by chance, so these always stay the same.
        var (points, deleted, resumed) = CrashEverywhere(Enumerable.Range(10, 15));
        Assert.True(points >= 3_000, $"{points} points");
        Assert.True(deleted > points / 2 && resumed > points / 2, $"{deleted} histories deleted segments, {resumed} receptions were resumed");
    }

    [Fact]
    [Trait("Long", "seeds")]
    public void Crash_InAnyCallOfFurtherLives_RecoversTheModelWithASnapshotForEveryBase() =>
        CrashEverywhere(FurtherSeeds.After(24, seeds: 15));

    /// <summary>Few enough to be run with every mutant.</summary>
    [Fact]
    [Trait("Long", "system")]
    public void Crash_InAnyCallOfFewLives_RecoversTheModelWithASnapshotForEveryBase() => CrashEverywhere(Enumerable.Range(0, 10));

    private (int Points, int Deleted, int Resumed) CrashEverywhere(IEnumerable<int> seeds)
    {
        var (points, deleted, resumed, received, saved, acknowledged) = (0, 0, 0, 0, 0, 0);
        var lives = FurtherSeeds.Run(
            seeds, static seed => Enumerable.Range(1, CountOperations(seed)).Select(point => CrashAt(seed, point)).ToArray());
        foreach (var life in lives)
        {
            foreach (var counts in life)
            {
                points++;
                deleted += counts.Deleted > 0 ? 1 : 0;
                resumed += counts.Resumed;
                (received, saved, acknowledged) = (received + counts.Received, saved + counts.Saved, acknowledged + counts.Acknowledged);
            }
        }

        output.WriteLine($"{points} crash points, each followed by a second one: {acknowledged} records acknowledged, {saved} snapshots saved, {received} received, {resumed} receptions resumed, segments deleted in {deleted} histories");
        return (points, deleted, resumed);
    }

    [Fact]
    [Trait("Long", "system")]
    public void FailedSync_ThenRestartThenPowerLoss_KeepsWhatTheRestartRecovered()
    {
        var failures = 0;
        for (var seed = 0; seed < 40; seed++)
        {
            for (var failAt = 1; failAt <= 61; failAt += 3)
            {
                var disk = new SimulatedDisk(seed) { FailSyncAt = failAt, FailDirectorySyncAt = seed % 4 == 0 ? failAt / 2 : int.MaxValue };
                var workload = new TruncationWorkload(disk, seed);
                failures += workload.Live(Steps) ? 0 : 1;
                disk.KillProcess();
                workload.Live(seed % 3);
                disk.LosePower();
                Assert.True(workload.Live(5));
                Assert.True(workload.Live(0));
            }
        }

        output.WriteLine($"{failures} lives ended by a failed flush of the journal; in the others a snapshot failed");
        Assert.InRange(failures, 100, 750);
    }

    [Fact]
    [Trait("Long", "system")]
    public void FailedWrite_ThenRestart_KeepsTheModel()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            for (var failAt = 1; failAt <= 150; failAt += 7)
            {
                var disk = new SimulatedDisk(seed) { FailWriteAt = failAt };
                var workload = new TruncationWorkload(disk, seed);
                workload.Live(Steps);
                End(disk, seed);
                Assert.True(workload.Live(5));
                Assert.True(workload.Live(0));
            }
        }
    }

    private static int CountOperations(int seed)
    {
        var disk = new SimulatedDisk(seed);
        Assert.True(new TruncationWorkload(disk, seed).Live(Steps));
        return disk.OperationCount;
    }

    // Two lives end in a crash, the second early (in the recovery, often); then one in order, and one that reads.
    private static (int Acknowledged, int Saved, int Received, int Resumed, int Deleted) CrashAt(int seed, int point)
    {
        var disk = new SimulatedDisk((seed * 100_003) + point) { PowerLossAt = point };
        var workload = new TruncationWorkload(disk, seed);
        workload.Live(Steps);
        End(disk, point);
        disk.PowerLossAt = disk.OperationCount + 1 + (point % 37);
        workload.Live(10);
        disk.LosePower();
        Assert.True(workload.Live(6));
        Assert.True(workload.Live(0));
        return workload.Counts;
    }

    private static void End(SimulatedDisk disk, int number)
    {
        if (number % 4 == 0)
        {
            disk.KillProcess();
        }
        else
        {
            disk.LosePower();
        }
    }
}
