using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>The executed entries that a replica keeps for followers, if the options allow more than the memory has.</summary>
public sealed class RetainedEntriesTests
{
    private const long AllowedBytes = 1L << 50;

    private readonly LocalReplicas _local = new(
        new SiloName(),
        new ReplicaPorts(Plans.Store(), static _ => new MemoryJournal(), static _ => throw new NotSupportedException()),
        Options.Create(new ReplicaOptions { RetainedLogBytes = AllowedBytes, RetainedLogsBytes = AllowedBytes }),
        TimeProvider.System,
        NullLogger<LocalReplicas>.Instance);

    [Fact]
    public void GroupsWithAJournal_ShareA32ndOfTheMemory() =>
        Assert.Equal(_local.Memory.LimitBytes / 32 / _local.Groups.Count, _local.GetRetainedBytesMax(_local.Groups[0]));

    [Fact]
    public void AGroupWithoutAJournal_GetsItsShareOfTheOption()
    {
        var group = _local.Groups[0] with { Durability = Durability.Memory };

        Assert.Equal(AllowedBytes / _local.Groups.Count, _local.GetRetainedBytesMax(group));
    }
}
