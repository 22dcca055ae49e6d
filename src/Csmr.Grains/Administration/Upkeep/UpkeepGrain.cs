using Csmr.Administration.Status;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Grains.Replicas.Tables;
using Csmr.Grains.Silos;
using Csmr.Grains.Upkeep;
using Csmr.Replication.Keys;
using Csmr.Replication.Verifying;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Concurrency;
using Orleans.GrainDirectory;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// Answers the verifier and the balancer for one silo. A silo without
/// replicas only describes itself.
/// </summary>
[Alias("csmr.IUpkeepGrain"), GrainInterfaceType("csmr.IUpkeepGrain")]
internal interface IUpkeepGrain : IGrainWithStringKey
{
    /// <inheritdoc cref="VerificationStore.Expect"/>
    [Alias("Expect"), ResponseTimeout("00:00:05")]
    Task<RepairNote[]> ExpectAsync(string group, string id);

    /// <inheritdoc cref="VerificationStore.GetAsync"/>
    [Alias("GetDigest"), ResponseTimeout("1.00:00:00")]
    Task<StateDigest?> GetDigestAsync(string group, string id);

    /// <summary>Tells the result of a verification, before any repair.</summary>
    /// <param name="verdict">A <see cref="VerdictKind"/>.</param>
    /// <param name="suspects">The ids of <see cref="Verdict.Suspects"/>.</param>
    [Alias("Conclude"), ResponseTimeout("00:00:05")]
    Task ConcludeAsync(string group, string id, int verdict, RepairNote[] begun, int[] suspects);

    [Alias("Describe"), ResponseTimeout("00:00:03")]
    Task<SiloReport> DescribeAsync();

    /// <summary>Surveys the keys of a group. Returns null while that goes on: a later call gets the result.</summary>
    [Alias("Survey"), ResponseTimeout("00:02:00")]
    Task<KeyReport?> SurveyAsync(string group);

    /// <summary>Notes drained nodes.</summary>
    /// <param name="nodes">The nodes to drain; none to end all drains.</param>
    [Alias("Drain"), ResponseTimeout("00:00:03")]
    Task DrainAsync(string[] nodes);

    /// <summary>See <see cref="KnownLocations.Clear"/>.</summary>
    [Alias("ForgetMoves"), ResponseTimeout("00:00:05")]
    Task ForgetMovesAsync();

    /// <summary>Has the silo ask a group's leader for a new verdict.</summary>
    [Alias("CheckLeader"), ResponseTimeout("00:00:03")]
    Task CheckLeaderAsync(string group);

    /// <summary>Asks the balancer of this silo.</summary>
    /// <returns>A <see cref="BalanceAnswer"/> as JSON.</returns>
    [Alias("DescribeBalance"), ResponseTimeout("00:00:30")]
    Task<byte[]> DescribeBalanceAsync();
}

/// <inheritdoc cref="PastRepair"/>
[GenerateSerializer, Immutable, Alias("csmr.RepairNote")]
internal sealed record RepairNote(
    [property: Id(0)] string Node, [property: Id(1)] int Wrong, [property: Id(2)] int NextReplica, [property: Id(3)] TimeSpan Age)
{
    public static RepairNote Of(PastRepair repair) => new(repair.Node, repair.Wrong.Ordinal, repair.NextReplica, repair.Age);

    public PastRepair ToRepair() => new(Node, new ReplicaId(Wrong), NextReplica, Age);
}

/// <summary>What the balancer needs to know of a silo.</summary>
/// <param name="Layout">Equal at silos whose manifests agree in all that the balancer uses (<see cref="PlanLayout"/>).</param>
/// <param name="Calls">By the names of the groups.</param>
[GenerateSerializer, Immutable, Alias("csmr.SiloReport")]
internal sealed record SiloReport(
    [property: Id(0)] string Layout, [property: Id(1)] string? Zone, [property: Id(2)] Dictionary<string, CallTotals> Calls);

/// <inheritdoc cref="CallCounter"/>
[GenerateSerializer, Immutable, Alias("csmr.CallTotals")]
internal sealed record CallTotals([property: Id(0)] long Calls, [property: Id(1)] long Bytes);

/// <inheritdoc cref="Csmr.Administration.Balancing.KeysView"/>
[GenerateSerializer, Immutable, Alias("csmr.KeyReport")]
internal sealed record KeyReport(
    [property: Id(0)] long Bytes,
    [property: Id(1)] bool HasReceived,
    [property: Id(2)] KeyRangeReport? HalfOfBytes,
    [property: Id(3)] KeyRangeReport? HalfOfCalls);

/// <inheritdoc cref="KeyShare"/>
[GenerateSerializer, Immutable, Alias("csmr.KeyRangeReport")]
internal sealed record KeyRangeReport(
    [property: Id(0)] string Home, [property: Id(1)] string From, [property: Id(2)] string? To, [property: Id(3)] double Share);

/// <summary>See <see cref="IUpkeepGrain"/>.</summary>
[GrainType(ReplicaKey.UpkeepGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class UpkeepGrain(Plan plan, IOptions<UpkeepOptions> options) : SiloOnlyGrain, IUpkeepGrain
{
    private readonly string _layout = PlanLayout.Of(plan);

    private LocalStorage Storage => ServiceProvider.GetRequiredService<LocalStorage>();

    public Task<RepairNote[]> ExpectAsync(string group, string id) =>
        Task.FromResult(Array.ConvertAll(Storage.Verifications.Expect(new GroupId(group), id), RepairNote.Of));

    public Task<StateDigest?> GetDigestAsync(string group, string id) => Storage.Verifications.GetAsync(new GroupId(group), id);

    public Task ConcludeAsync(string group, string id, int verdict, RepairNote[] begun, int[] suspects)
    {
        Storage.Verifications.Conclude(
            new GroupId(group), id, (VerdictKind)verdict, suspects, begun.Select(static note => note.ToRepair()));
        return Task.CompletedTask;
    }

    public Task<SiloReport> DescribeAsync()
    {
        var counters = ServiceProvider.GetService<LocalReplicas>()?.Counters.AsEnumerable() ?? [];
        var calls = counters.ToDictionary(static group => group.Key.Name, static group =>
            new CallTotals(group.Value.Calls, group.Value.Bytes));
        return Task.FromResult(new SiloReport(_layout, options.Value.FindZone(), calls));
    }

    public async Task<KeyReport?> SurveyAsync(string group)
    {
        var id = new GroupId(group);
        var planned = plan.Groups.First(one => one.Id == id);
        var views = Storage.GetStore(planned).Views;
        using var scope = views.Enter(KeyScans.Holder);
        var captured = await GrainFactory.GetGrain<IReplicaGrain>(ReplicaKey.Of(Storage.Silo, id)).SurveyKeysAsync();
        var survey = captured.Survey with
        {
            FindFirstGroup = shard => plan.Shard(shard) is { MovesTo: null } staying ? staying.Group : null,
            Separator = planned.Separator,
        };
        return await Storage.Scans.HalveBytesAsync(id, survey, views) is var (bytes, half)
            ? new KeyReport(bytes, survey.HasReceivedKeys, Pack(half), Pack(survey.HalveCalls()))
            : null;
    }

    public Task DrainAsync(string[] nodes)
    {
        ServiceProvider.GetRequiredService<DrainedNodes>().Set(nodes);
        return Task.CompletedTask;
    }

    public Task CheckLeaderAsync(string group) =>
        ServiceProvider.GetRequiredService<GroupClient>().Find(new GroupId(group))?.Leaders.CheckAsync() ?? Task.CompletedTask;

    public Task ForgetMovesAsync()
    {
        ServiceProvider.GetRequiredService<KnownLocations>().Clear();
        return Task.CompletedTask;
    }

    public Task<byte[]> DescribeBalanceAsync()
    {
        var balancer = ServiceProvider.GetRequiredService<BalanceLoop>();
        return Task.Run(async () => StatusJson.Write(await balancer.DescribeAsync()));
    }

    private static KeyRangeReport? Pack(KeyShare? keys) =>
        keys is null ? null : new(keys.OriginalGroup.Name, keys.From, keys.To, keys.Share);
}

internal static class UpkeepGrains
{
    public static IUpkeepGrain GetUpkeep(this IGrainFactory grains, string silo) => grains.GetGrain<IUpkeepGrain>(ReplicaKey.OfSilo(silo));

    /// <summary>Asks a silo; null if it does not answer.</summary>
    public static async Task<T?> TryAskAsync<T>(this IGrainFactory grains, string silo, Func<IUpkeepGrain, Task<T>> ask)
        where T : class?
    {
        try
        {
            return await ask(grains.GetUpkeep(silo));
        }
        catch (Exception)
        {
            return null;
        }
    }

    /// <summary>Tells silos something. A silo that does not answer misses it.</summary>
    public static Task TellAsync(this IGrainFactory grains, IEnumerable<string> silos, Func<IUpkeepGrain, Task> tell) =>
        Task.WhenAll(silos.Select(silo => grains.TryAskAsync(silo, async grain =>
        {
            await tell(grain);
            return silo;
        })));
}
