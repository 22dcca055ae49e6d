using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Hosting.Options;
using Csmr.Replication.Ports;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Flags that concern speed alone.</summary>
public sealed class TuningTests
{
    [Theory]
    [InlineData(Toggle.On)]
    [InlineData(Toggle.On, "--tuning", "on")]
    [InlineData(Toggle.Off, "--tuning", "off")]
    public void Tuning_IsStillAccepted(object expected, params string[] arguments) =>
        Assert.Equal(expected, CommandLine.Read(arguments, static _ => null).Tuning);

    [Theory]
    [InlineData(800)]
    [InlineData(200, "--snapshot-journal-percent", "25")]
    [InlineData(64, "--snapshot-journal-percent", "1")]
    public void Snapshot_IsDueAtAShareOfAllSnapshots(long mib, params string[] arguments)
    {
        var snapshots = new SiloSnapshots();
        foreach (var (group, size) in ((string, long)[])[("a", 100), ("a", 500), ("b", 300), ("c", 900)])
        {
            snapshots.Note(new StoredSnapshot { Group = new GroupId(group), FileBytes = size << 20 });
        }

        snapshots.Forget(new GroupId("c"));
        var options = new ReplicaOptions { SnapshotJournalPercent = CommandLine.Read(arguments, static _ => null).SnapshotJournalPercent };
        Assert.Equal(mib << 20, snapshots.ComputeDueBytes(options));
    }
}
