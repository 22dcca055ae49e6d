using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Removing;

/// <summary>The names of a server's groups. It is sent between silos as JSON, so its members keep their names.</summary>
/// <param name="Planned">Those of its manifest.</param>
/// <param name="Stored">The others of which it may have data.</param>
/// <param name="Known">The others of which it knows anything.</param>
/// <param name="LastDrop">The largest number of a drop.</param>
/// <param name="AwaitsUpgrade">Whether an older program must still be able to open its data.</param>
[Alias("csmr.ServerGroups")]
internal sealed record ServerGroups(string[] Planned, string[] Stored, string[] Known, long LastDrop, bool AwaitsUpgrade)
{
    /// <summary>The shards of its manifest.</summary>
    public string[]? Shards { get; init; }

    /// <inheritdoc cref="Hosting.IRemovedGroups.ListShared"/>
    public Dictionary<string, string[]>? SharedIn { get; init; }
}

/// <summary>One server's part in listing and dropping removed services.</summary>
[Alias("csmr.IRemovalGrain"), GrainInterfaceType("csmr.IRemovalGrain")]
internal interface IRemovalGrain : IAddressable
{
    [Alias("List"), ResponseTimeout("00:00:10")]
    Task<ServerGroups> ListAsync();

    /// <summary>Deletes all that the server has of some groups.</summary>
    /// <returns>Null, or why it has not.</returns>
    [Alias("Drop"), ResponseTimeout("00:02:00")]
    Task<string?> DropAsync(string[] groups, long number);

    /// <summary>Forgets the properties of a service that its shared groups have dropped.</summary>
    /// <returns>Null, or why it has not.</returns>
    [Alias("ForgetShards"), ResponseTimeout("00:00:10")]
    Task<string?> ForgetShardsAsync(string service);
}

/// <summary>See <see cref="IRemovalGrain"/>.</summary>
/// <param name="local">Null at a server without replicas.</param>
[GrainType(ReplicaKey.AdministrationPrefix + "removal"), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class RemovalGrain(Plan plan, ISiloLevel level, LocalReplicas? local = null)
    : SiloOnlyGrain, IGrainWithStringKey, IRemovalGrain
{
    public Task<ServerGroups> ListAsync() => Task.Run(() => new ServerGroups(
        GetNames(plan.Groups.Select(static group => group.Id)),
        GetNames(local?.Removed?.ListStored() ?? []),
        GetNames(local?.Removed?.ListKnown() ?? []),
        local?.Removed?.Drops.Values.DefaultIfEmpty().Max() ?? 0,
        AwaitsUpgrade: local is not null && level.Current.Level < Levels.DropsServices)
    {
        Shards = GetNames(plan.Shards.Select(static shard => shard.Id)),
        SharedIn = local?.Removed?.ListShared(),
    });

    public Task<string?> ForgetShardsAsync(string service) => LongWork.RunAsync(() => Try(
        isPlanned: plan.ListShards(service).Length > 0, () => local?.Removed?.ForgetShards(service)));

    public Task<string?> DropAsync(string[] groups, long number) => LongWork.RunAsync(() => Try(
        isPlanned: plan.Groups.Any(group => groups.Contains(group.Id.Name)),
        () => Array.ForEach(groups, group => local?.Removed?.Drop(new GroupId(group), number))));

    private static string[] GetNames(IEnumerable<GroupId> groups) => [.. groups.Select(static group => group.Name)];

    private static string? Try(bool isPlanned, Action drop)
    {
        // The server may have restarted since it was asked.
        if (isPlanned)
        {
            return "its manifest has the service again";
        }

        try
        {
            drop();
            return null;
        }
        catch (Exception cause)
        {
            // The exceptions of the storage cannot travel between silos.
            return cause.Message;
        }
    }
}
