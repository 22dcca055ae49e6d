using System.Net;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace Csmr.Providers.Tests.Contracts;

/// <summary>What Orleans expects of a membership table.</summary>
public abstract class MembershipTableContract : IAsyncLifetime
{
    protected const string Cluster = "shop";

    protected static readonly DateTime Start = new(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    private IMembershipTable _table = null!;

    protected IHost? Silo { get; set; }

    /// <summary>Whether an update with an old sign of life keeps the later one. Orleans does not require it.</summary>
    protected abstract bool KeepsLaterSigns { get; }

    public async ValueTask InitializeAsync()
    {
        _table = await OpenAsync();
        await _table.InitializeMembershipTableAsync(tryInitTableVersion: true, Silos.Stop);
    }

    public ValueTask DisposeAsync()
    {
        Silo?.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Insert_IntoANewTable_RaisesItsVersion_AndIsReadWhole()
    {
        var empty = await ReadAsync();
        Assert.Equal((0, 0), (empty.Version.Version, empty.Members.Count));
        var entry = NewEntry(1);
        entry.AddSuspector(NewEntry(2).SiloAddress, Start.AddTicks(1));
        await InsertAsync(entry, NewEntry(2));
        var read = await _table.ReadRowAsync(entry.SiloAddress, Silos.Stop);
        Assert.Equal(2, read.Version.Version);
        var row = Assert.Single(read.Members).Item1;
        Assert.Equal(entry.ToFullString(), row.ToFullString());
        Assert.Equal(entry.SuspectTimes, row.SuspectTimes);
        Assert.Empty((await _table.ReadRowAsync(NewEntry(3).SiloAddress, Silos.Stop)).Members);
    }

    [Fact]
    public async Task Writes_WithAnOldVersion_OfADoubleOrAMissingRow_ChangeNothing()
    {
        await InsertAsync(NewEntry(1));
        var old = await ReadAsync();
        await InsertAsync(NewEntry(2));
        var now = await ReadAsync();
        Assert.False(await _table.InsertRowAsync(NewEntry(3), old.Version.Next(), Silos.Stop));
        Assert.False(await UpdateAsync(old, NewEntry(1, SiloStatus.Dead)));
        Assert.False(await _table.InsertRowAsync(NewEntry(1, SiloStatus.Dead), now.Version.Next(), Silos.Stop));
        Assert.False(await _table.UpdateRowAsync(NewEntry(3), now.Members[0].Item2, now.Version.Next(), Silos.Stop));
        Assert.False(await _table.UpdateRowAsync(NewEntry(1, SiloStatus.Dead), "no tag", now.Version.Next(), Silos.Stop));
        var after = await ReadAsync();
        Assert.Equal(now.Version, after.Version);
        Assert.Equal([SiloStatus.Active, SiloStatus.Active], after.Members.Select(static row => row.Item1.Status));
    }

    [Fact]
    public async Task SignOfLife_KeepsTheVersion_SoWhatWasReadBeforeStillUpdates()
    {
        await InsertAsync(NewEntry(1));
        var before = await ReadAsync();
        await SignAsync(1, Start.AddMinutes(1));
        var signed = await ReadAsync();
        Assert.Equal((before.Version, Start.AddMinutes(1)), (signed.Version, signed.Members[0].Item1.IAmAliveTime));
        Assert.Equal(Start, before.Members[0].Item1.IAmAliveTime);
        Assert.True(await UpdateAsync(before, NewEntry(1, SiloStatus.ShuttingDown)));
        var row = (await ReadAsync()).Members[0].Item1;
        Assert.Equal((SiloStatus.ShuttingDown, KeepsLaterSigns ? Start.AddMinutes(1) : Start), (row.Status, row.IAmAliveTime));
    }

    [Fact]
    public async Task Updates_OfOneVersionAtOnce_HaveOneWinner()
    {
        await InsertAsync([.. Enumerable.Range(1, 12).Select(static number => NewEntry(number))]);
        var read = await ReadAsync();
        var done = await Task.WhenAll(Enumerable.Range(1, 12).Select(number => UpdateAsync(read, NewEntry(number, SiloStatus.Dead))));
        var after = await ReadAsync();
        Assert.Equal((1, 13), (done.Count(static isDone => isDone), after.Version.Version));
        Assert.Equal($"silo-{Array.IndexOf(done, true) + 1}", Assert.Single(after.Members, IsDead).Item1.SiloName);

        static bool IsDead(Tuple<MembershipEntry, string> row) => row.Item1.Status == SiloStatus.Dead;
    }

    [Fact]
    public async Task Cleanup_RemovesOnlyDeadRows_WithoutALaterStartSignOrVote()
    {
        var (limit, started, voted) = (Start.AddHours(1), NewEntry(4, SiloStatus.Dead), NewEntry(5, SiloStatus.Dead));
        started.StartTime = limit.AddSeconds(1);
        voted.AddSuspector(started.SiloAddress, limit.AddSeconds(1));
        await InsertAsync(
            NewEntry(1, SiloStatus.Dead), NewEntry(2, SiloStatus.Joining), NewEntry(3), started, voted, NewEntry(6, SiloStatus.Dead));
        await SignAsync(6, limit.AddSeconds(1));
        await _table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(limit), Silos.Stop);
        Assert.Equal(
            ["silo-2", "silo-3", "silo-4", "silo-5", "silo-6"],
                (await ReadAsync()).Members.Select(static row => row.Item1.SiloName).Order());
    }

    [Fact]
    public async Task Deletion_RemovesTheRowsOfTheNamedClusterAlone()
    {
        await InsertAsync(NewEntry(1));
        await _table.DeleteMembershipTableEntriesAsync(Cluster[..^1], Silos.Stop);
        Assert.Single((await ReadAsync()).Members);
        await _table.DeleteMembershipTableEntriesAsync(Cluster, Silos.Stop);
        Assert.Empty((await ReadAsync()).Members);
    }

    protected abstract Task<IMembershipTable> OpenAsync();

    protected static MembershipEntry NewEntry(int number, SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = SiloAddress.New(number % 2 == 0 ? IPAddress.IPv6Loopback : IPAddress.Loopback, 11_000 + number, 7),
        Status = status,
        SiloName = $"silo-{number}",
        HostName = "host",
        ProxyPort = 30_000,
        RoleName = "role",
        UpdateZone = 1,
        FaultZone = 2,
        StartTime = Start,
        IAmAliveTime = Start,
    };

    private Task<MembershipTableData> ReadAsync() => _table.ReadAllAsync(Silos.Stop);

    protected Task SignAsync(int number, DateTime time) =>
        _table.UpdateIAmAliveAsync(new MembershipEntry { SiloAddress = NewEntry(number).SiloAddress, IAmAliveTime = time }, Silos.Stop);

    private Task<bool> UpdateAsync(MembershipTableData read, MembershipEntry entry) =>
        _table.UpdateRowAsync(entry, read.TryGet(entry.SiloAddress)!.Item2, read.Version.Next(), Silos.Stop);

    protected async Task InsertAsync(params MembershipEntry[] entries)
    {
        foreach (var entry in entries)
        {
            Assert.True(await _table.InsertRowAsync(entry, (await ReadAsync()).Version.Next(), Silos.Stop));
        }
    }
}

/// <summary>The table of Orleans' test clusters. Its class is internal.</summary>
public sealed class OrleansMembershipTableTests : MembershipTableContract
{
    protected override bool KeepsLaterSigns => false;

    protected override Task<IMembershipTable> OpenAsync() => Task.FromResult((IMembershipTable)Activator.CreateInstance(
        typeof(InProcessTestCluster).Assembly.GetType("Orleans.TestingHost.InProcess.InProcessMembershipTable", throwOnError: true)!,
        Cluster)!);
}

public sealed class CsmrMembershipTableTests(SharedServer shared) : MembershipTableContract
{
    protected override bool KeepsLaterSigns => true;

    [Fact]
    public async Task Cleanup_RemovesOldSignsOfLife_OfSilosWithoutARow()
    {
        var table = Silo!.Services.GetRequiredService<IMembershipTable>();
        await InsertAsync(NewEntry(1, SiloStatus.Dead), NewEntry(2));
        await Task.WhenAll(SignAsync(1, Start), SignAsync(2, Start), SignAsync(3, Start), SignAsync(4, Start.AddHours(2)));

        await table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(Start.AddHours(1)), Silos.Stop);

        var prefix = $"{Silo.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId}/{Cluster}/alive/";
        var store = (await shared.GetClientAsync()).Service<IKeyValueStore>("members");
        var signs = await store.ListAsync(prefix, cancellationToken: Silos.Stop).ToArrayAsync(Silos.Stop);
        Assert.Equal([11_002, 11_004], signs.Select(sign => SiloAddress.FromParsableString(sign.Key[prefix.Length..]).Endpoint.Port));
    }

    protected override async Task<IMembershipTable> OpenAsync()
    {
        Silo = Silos.Build(await shared.GetClientAsync(), static silo =>
            silo.UseCsmrClustering().Configure<ClusterOptions>(static cluster => cluster.ClusterId = Cluster));
        return Silo.Services.GetRequiredService<IMembershipTable>();
    }
}
