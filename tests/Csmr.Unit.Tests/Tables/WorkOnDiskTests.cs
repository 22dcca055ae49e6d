using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Services;

namespace Csmr.Unit.Tests.Tables;

/// <summary>TB4 and TB12 for queues and schedules: a replica on disk answers as one in memory, also when a restore brings older forms.</summary>
public sealed class WorkOnDiskTests
{
    [Fact]
    public void ReplicaOnDisk_AfterEachTrouble_AnswersAsOneInMemory() => Assert.Equal(
        ["crashed", "failed read", "failed snapshot", "received", "restored", "saved", "spilled"],
        FurtherSeeds.Run(Enumerable.Range(1, 6), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void ReplicaOnDisk_WithFurtherSeeds_AnswersAsOneInMemory() =>
        Assert.All(FurtherSeeds.Run(FurtherSeeds.After(6, seeds: 40), Walk), static seen => Assert.Contains("saved", seen));

    private static HashSet<string> Walk(int seed)
    {
        var type = ShippedMachines.Catalog.Find(seed % 4 == 0 ? "schedule" : "queue")!;
        var settings = new MachineUnderTest(type, WorkCalls.DrawSettings(type.Definition, seed)).Settings;
        var calls = new WorkCalls(type.Definition, seed);
        var random = new Random(seed);
        var older = new WalkedGroup(new ReplicatedMachine(type, settings), onDisk: null, Levels.StoresWork - 1);
        var onDisk = new DiskReplica(() => new ReplicatedMachine(type, settings), seed);
        var group = new WalkedGroup(new ReplicatedMachine(type, settings), onDisk, Levels.Newest);
        var restore = new Queue<byte[]>();
        for (var step = 0; step < 800; step++)
        {
            var called = step < 100 ? older : group;
            called.TimeMs += random.Next(10) == 0 ? random.Next(type.Definition.Name == "queue" ? 8000 : 90_000) : random.Next(200);
            var call = calls.Next(called.Machine.Level);
            calls.See(call, called.Submit(call));
            if (random.Next(4) == 0)
            {
                called.SubmitDue();
            }

            if (random.Next(100) == 0)
            {
                onDisk.Receive(group.Machine);
            }

            if (step >= 100 && random.Next(20) == 0)
            {
                GoOnRestoring(random.Next(2) == 0 ? older : group);
            }
        }

        onDisk.RequireSame(group.Machine);
        Assert.Equal(ListFigures(group.Machine), ListFigures(onDisk.Machine));
        Array.ForEach(onDisk.Machine.Executor.Locations.Machines, static one => one.Machine.CheckIndexes());
        return onDisk.Seen;

        // The steps of a restore are far apart, so snapshots have a staged state.
        void GoOnRestoring(WalkedGroup source)
        {
            if (!restore.TryDequeue(out var next))
            {
                restore = new Queue<byte[]>(source.ListRestoreSteps());
                return;
            }

            Assert.True(group.Submit(next).IsDone);
            onDisk.Seen.UnionWith(restore.Count == 0 ? ["restored"] : []);
        }
    }

    private static QueueFigures[] ListFigures(ReplicatedMachine machine) =>
        [.. machine.CaptureFigures(machine.TimeMs + 3000).Select(static one => one with { Progress = 0 })];
}
