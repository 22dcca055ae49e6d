using System.Net;
using Csmr.Hosting.Seeds;
using Csmr.Replication.Seeds;

namespace Csmr.Cluster.Tests.Seeds;

/// <summary>What Orleans expects of a membership table. The store is the seeds' state machine, with a clock that the test sets.</summary>
public sealed class MembershipTableTests
{
    private static readonly DateTime Noon = new(2030, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private readonly MachineStore _store = new();
    private readonly MembershipTable _table;

    public MembershipTableTests() => _table = new MembershipTable(_store, "test");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Insert_IntoANewTable_RaisesTheVersionFromZero_AndKeepsAllThatOrleansReads()
    {
        Assert.Equal(new TableVersion(0, "0"), (await ReadAsync()).Version);
        var entry = Entry(1);
        entry.AddSuspector(Entry(2).SiloAddress, Noon.AddSeconds(-1));
        await InsertAsync(entry);
        await InsertAsync(Entry(2));

        var table = await _table.ReadRowAsync(entry.SiloAddress, Cancellation);
        var read = Assert.Single(table.Members).Item1;
        Assert.Equal(2, table.Version.Version);
        Assert.Equal(
            (entry.SiloAddress, entry.Status, entry.SiloName, entry.HostName, entry.ProxyPort, Noon, Noon),
            (read.SiloAddress, read.Status, read.SiloName, read.HostName, read.ProxyPort, read.StartTime, read.IAmAliveTime));
        Assert.Equal(entry.SuspectTimes, read.SuspectTimes);
        Assert.Empty((await _table.ReadRowAsync(Entry(3).SiloAddress, Cancellation)).Members);

        read.SuspectTimes!.Clear();
        Assert.Single((await RowAsync(1)).SuspectTimes!);
    }

    [Fact]
    public async Task Writes_WithAnOldVersionOrTheWrongRow_ChangeNothing()
    {
        var old = (await ReadAsync()).Version.Next();
        await InsertAsync(Entry(1));
        var next = (await ReadAsync()).Version.Next();

        Assert.False(await _table.InsertRowAsync(Entry(2), old, Cancellation));
        Assert.False(await _table.UpdateRowAsync(Entry(1, SiloStatus.Dead), "1", old, Cancellation));
        Assert.False(await _table.InsertRowAsync(Entry(1, SiloStatus.Dead), next, Cancellation));
        Assert.False(await _table.UpdateRowAsync(Entry(2), "1", next, Cancellation));
        Assert.False(await _table.InsertRowAsync(Entry(2), new TableVersion(2, "no tag"), Cancellation));
        var table = await ReadAsync();
        Assert.Equal((1, SiloStatus.Active), (table.Version.Version, Assert.Single(table.Members).Item1.Status));
    }

    [Fact]
    public async Task Updates_WithOneVersion_HaveOneWinner_AlsoAfterASignOfLife()
    {
        await InsertAsync(Entry(1));
        var before = await ReadAsync();
        _store.Now = Noon.AddSeconds(5);
        await _table.UpdateIAmAliveAsync(Entry(1), Cancellation);
        await _table.UpdateIAmAliveAsync(Entry(2), Cancellation);
        Assert.Equal(before.Version, (await ReadAsync()).Version);

        _store.Now = Noon.AddSeconds(9);
        var (entry, tag) = Assert.Single(before.Members);
        var results = await Task.WhenAll(
            Enumerable.Range(0, 12).Select(_ => _table.UpdateRowAsync(entry, tag, before.Version.Next(), Cancellation)));
        Assert.Single(results, static isDone => isDone);

        // The update has kept the status, as a vote of another silo does.
        Assert.Equal((Noon, Noon.AddSeconds(5)), ((await RowAsync(1)).StartTime, (await RowAsync(1)).IAmAliveTime));
    }

    [Fact]
    public async Task Times_OfAClockThatWasAhead_GoBackWithTheNextCommand()
    {
        var entry = Entry(1);
        entry.AddSuspector(Entry(2).SiloAddress, Noon.AddDays(1));
        _store.Now = Noon.AddHours(2);
        await InsertAsync(entry);
        _store.Now = Noon;
        await InsertAsync(Entry(2));

        var read = await RowAsync(1);
        Assert.Equal((Noon, Noon, Noon), (read.StartTime, read.IAmAliveTime, read.SuspectTimes![0].Item2));
    }

    [Fact]
    public async Task Cleanup_RemovesDeadRows_WhoseStartSignOfLifeAndVotesAreAllOld()
    {
        await InsertAsync(Entry(1, SiloStatus.Dead));
        await InsertAsync(Entry(2, SiloStatus.Joining));
        await InsertAsync(Entry(3, SiloStatus.Dead));
        await InsertAsync(Entry(4, SiloStatus.Dead));
        _store.Now = Noon.AddHours(1);
        var voted = Entry(3, SiloStatus.Dead);
        voted.AddSuspector(Entry(2).SiloAddress, _store.Now);
        Assert.True(await _table.UpdateRowAsync(voted, "", (await ReadAsync()).Version.Next(), Cancellation));
        await _table.UpdateIAmAliveAsync(Entry(4), Cancellation);

        await _table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(_store.Now, TimeSpan.Zero), Cancellation);
        Assert.Equal([2, 3, 4], (await ReadAsync()).Members.Select(static row => row.Item1.SiloAddress.Generation).Order());
    }

    [Fact]
    public async Task Deletion_RemovesOnlyTheRowsOfItsCluster()
    {
        await InsertAsync(Entry(1));
        await _table.DeleteMembershipTableEntriesAsync("other", Cancellation);
        Assert.Single((await ReadAsync()).Members);
        await _table.DeleteMembershipTableEntriesAsync("test", Cancellation);
        Assert.Empty((await ReadAsync()).Members);
    }

    [Fact]
    public async Task Retry_OfAWrite_GetsItsFirstAnswerWhileItIsRemembered()
    {
        var write = new WriteRow(7, 0, IsNew: true, new MemberRow(Entry(0).SiloAddress.ToParsableString(), 3, "silo", "host", 0, []));
        Assert.True(await _store.ExecuteAsync(write, Cancellation));
        for (var generation = 1; generation <= MembersMachine.RememberedWrites; generation++)
        {
            Assert.True(await _store.ExecuteAsync(write, Cancellation));
            Assert.Equal(generation, (await _store.ReadAsync(Cancellation)).Version);
            var later = write with { Id = 7 + (ulong)generation, Version = generation, IsNew = false };
            Assert.True(await _store.ExecuteAsync(later, Cancellation));
        }

        Assert.False(await _store.ExecuteAsync(write, Cancellation));
    }

    [Fact]
    public void Dead_OfTheMachine_IsThatOfOrleans() => Assert.Equal((int)SiloStatus.Dead, MemberRow.Dead);

    private static MembershipEntry Entry(int generation, SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.IPv6Loopback, 11111, generation),
        Status = status,
        SiloName = $"silo-{generation}",
        HostName = "host",
        ProxyPort = 30000,
        StartTime = Noon.AddYears(1),
        IAmAliveTime = Noon.AddYears(1),
    };

    private Task<MembershipTableData> ReadAsync() => _table.ReadAllAsync(Cancellation);

    private async Task<MembershipEntry> RowAsync(int generation) => (await ReadAsync()).TryGet(Entry(generation).SiloAddress)!.Item1;

    private async Task InsertAsync(MembershipEntry entry) =>
        Assert.True(await _table.InsertRowAsync(entry, (await ReadAsync()).Version.Next(), Cancellation));

    /// <summary>Each command is packed, and the machine starts from its snapshot after each one.</summary>
    private sealed class MachineStore : IMembersStore
    {
        private MembersMachine _machine = new();

        public DateTime Now { get; set; } = Noon;

        public Task<MembersView> ReadAsync(CancellationToken cancellationToken) =>
            Task.FromResult(new MembersView(_machine.Version, [.. _machine.Rows]));

        public Task<bool> ExecuteAsync(MembersCommand command, CancellationToken cancellationToken)
        {
            var reader = Pack(command.Write);
            var isDone = _machine.Apply(MembersCommand.Read(ref reader), new DateTimeOffset(Now).ToUnixTimeMilliseconds());
            reader = Pack(_machine.Write);
            _machine = MembersMachine.Read(ref reader);
            return Task.FromResult(isDone);
        }

        private static WireReader Pack(Action<WireWriter> write)
        {
            var writer = new WireWriter();
            write(writer);
            return new WireReader(writer.ToArray());
        }
    }
}
