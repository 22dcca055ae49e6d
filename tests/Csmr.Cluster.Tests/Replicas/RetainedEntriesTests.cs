using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Storage;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>The executed entries that a replica keeps for followers, if the options allow more than the memory has.</summary>
public sealed class RetainedEntriesTests
{
    private const long AllowedBytes = 1L << 50;

    private static readonly Plan Store = Plans.Store();

    private readonly LocalStorage _storage = Storages.Make(
        new ReplicaPorts(Store, static _ => new MemoryJournal(), static _ => throw new NotSupportedException()),
        new ReplicaOptions { RetainedLogBytes = AllowedBytes, RetainedLogsBytes = AllowedBytes }).Storage;

    [Fact]
    public void GroupsWithAJournal_ShareA32ndOfTheMemory() =>
        Assert.Equal(_storage.Memory.LimitBytes / 32 / Store.Groups.Count, _storage.GetRetainedBytesMax(Store.Groups[0]));

    [Fact]
    public void AGroupWithoutAJournal_GetsItsShareOfTheOption()
    {
        var group = Store.Groups[0] with { Durability = Durability.Memory };

        Assert.Equal(AllowedBytes / Store.Groups.Count, _storage.GetRetainedBytesMax(group));
    }
}
