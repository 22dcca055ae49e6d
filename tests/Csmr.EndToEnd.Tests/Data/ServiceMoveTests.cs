using Csmr.Chaos.Clocks;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>SH7 and SH8: two services of the latest release move into the groups of a third one, under load and kills.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "upgrade")]
public sealed class ServiceMoveTests
{
    private const string MovesTo = ", movesTo: customers";
    private const string MovedTo = ", movedTo: customers";
    private const string InGroup = ", group: customers";

    private DataCluster _cluster = null!;
    private MovingBank _bank = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Services_MoveOnline_WithTheirStatesLaterCallsMessagesAndAnswers()
    {
        Assert.SkipWhen(FakeClocks.WhyNot is not null, FakeClocks.WhyNot ?? "");
        var manifest = MovingBank.Describe("");
        await using var cluster = _cluster = await DataCluster.StartAsync(manifest, MovingBank.Source, prepare: PrepareAsync);
        _bank = new MovingBank(cluster);
        await _bank.OpenAsync();
        await cluster.CsmrAsync("move-keys", "tellers.0", "--into", "tellers.spare0", "--from", "k");
        await UpgradeAsync();

        await _bank.UnderLoadAsync(MoveAsync);
        await CheckAsync();
        Assert.Equal(["customers.0"], await _bank.ListGroupsAsync("kiel"));
        await RequireNoStartAsync("", "have begun to move to group 'customers'");

        await _bank.UnderLoadAsync(() => RollOutAsync(MovedTo, "n1", "n2", "n3", "gw1"));
        await _bank.UnderLoadAsync(() => cluster.CsmrAsync("move-keys", "customers.0", "--into", "customers.spare0", "--from", "k"));
        await CheckAsync();
        await RequireNoStartAsync(InGroup, "have the answers for retries until");
        await RequireNoStartAsync(MovesTo, "write 'movedTo: customers' at it again");
        await RequireRefusalAsync("is in the manifest of", "drop-service", "tellers.former");

        await PassADayAsync();
        await _bank.UnderLoadAsync(DropFormerGroupsAsync);
        await cluster.KillAndStartAsync("n1", "n2", "n3", "gw1");
        await _bank.CheckSumsAsync();
        await _bank.CheckDeadMessagesAndLaterCallsAsync();
        Assert.Equal(["customers.spare0"], await _bank.ListGroupsAsync("kiel"));
        await RestoreAsync();
    }

    private static async Task PrepareAsync(ServerClusterOptions options)
    {
        var release = new ReleasedServer(ReleasedFiles.Latest);
        options.Belongings.Add(release);
        foreach (var name in options.ReplicaNames.Concat(options.GatewayNames))
        {
            options.Change(name, place => place with { Build = release.Folder });
        }

        await FakeClocks.PrepareAsync(options);
    }

    private async Task UpgradeAsync()
    {
        foreach (var server in _cluster.Servers.Members)
        {
            server.Build = null;
        }

        await _cluster.KillAndStartAsync("n1", "n2", "n3", "gw1");
        await _cluster.CsmrAsync("upgrade", "finish");
    }

    private async Task MoveAsync()
    {
        await RollOutAsync(MovesTo, "gw1", "n1");
        await RequireRefusalAsync("lacks 'movesTo: customers'", "move-keys", "tellers", "--into", "customers", "--yes");
        await RollOutAsync(MovesTo, "n2", "n3");
        await RequireRefusalAsync("moves only as a whole", "move-keys", "tellers.0", "--into", "customers.0", "--yes");
        await RequireNoStartAsync(MovedTo, "run 'csmr move-keys lines --into customers'");
        await _cluster.CsmrAsync("move-keys", "tellers", "--into", "customers", "--yes");

        // The job may end before the kill, or break off.
        await using (var broken = _cluster.StartCsmr("move-keys", "lines", "--into", "customers", "--yes"))
        {
            var note = Path.Combine(_cluster.Servers["n2"].Directory, "moves.json");
            Assert.True(await Wait.UntilAsync(
                DataCluster.Limit, async () => (await File.ReadAllTextAsync(note, Cancellation)).Contains("lines"), Cancellation));
            await _cluster.KillAndStartAsync("gw1", "n1");
        }

        await _cluster.CsmrAsync("move-keys", "lines", "--into", "customers", "--yes");
    }

    private async Task PassADayAsync()
    {
        var clocks = _cluster.Servers.Options.Belongings.OfType<FakeClocks>().Single();
        await Task.WhenAll(_cluster.Servers.Members.Select(static server => server.KillAsync()));
        _cluster.Servers.Members.ToList().ForEach(server => clocks.Set(server.Name, TimeSpan.FromHours(27)));
        await _cluster.KillAndStartAsync("n1", "n2", "n3", "gw1");
    }

    private async Task DropFormerGroupsAsync()
    {
        // The gateway still lists the former groups, so it never sees the cluster whole. But it serves without them.
        await WriteManifestAsync(InGroup);
        foreach (var server in _cluster.Servers.Replicas)
        {
            await server.KillAsync();
            await server.StartAsync();
            Assert.True(await Wait.SparinglyAsync(DataCluster.Limit, () => Task.FromResult(!server.IsStarting), Cancellation));
            await _bank.AwaitIndexAsync();
        }

        await RollOutAsync(InGroup, "gw1");
        await RequireRefusalAsync("is in the manifest of", "drop-service", "tellers");
        Assert.Contains("csmr drop-service tellers.former", await _cluster.CsmrAsync("erase", "--grace-seconds", "0"));
        var dropped = await _cluster.CsmrAsync("drop-service", "lines.former", "tellers.former", "--yes");
        Assert.Contains("dropped: lines.former, tellers.former", dropped);
        Assert.DoesNotContain("removed service", await _cluster.CsmrAsync("erase", "--grace-seconds", "0"));
    }

    private async Task RestoreAsync()
    {
        await _cluster.CsmrAsync("checkpoint", "create", "shared");
        await _cluster.CsmrAsync("move-keys", "customers.0", "--into", "customers.0");
        await _cluster.CsmrAsync("checkpoint", "restore", "shared", "--yes");
        await _bank.CheckSumsAsync();
        await _cluster.CsmrAsync("verify");
    }

    private async Task CheckAsync()
    {
        await _bank.CheckRetriesAsync();
        await _bank.CheckSumsAsync();
    }

    private async Task RollOutAsync(string keys, params string[] servers)
    {
        await WriteManifestAsync(keys);
        foreach (var server in servers)
        {
            await _cluster.KillAndStartAsync(server);
            await _bank.CheckIndexAsync();
        }
    }

    private Task WriteManifestAsync(string keys) =>
        File.WriteAllTextAsync(_cluster.Servers.ManifestFile, $"{MovingBank.Describe(keys)}\nassemblies: [Entities.dll]\n", Cancellation);

    private async Task RequireNoStartAsync(string keys, string reason)
    {
        var server = _cluster.Servers["n3"];
        var before = await File.ReadAllTextAsync(_cluster.Servers.ManifestFile, Cancellation);
        await server.KillAsync();
        await WriteManifestAsync(keys);
        await using (var refused = server.StartDouble(Path.GetDirectoryName(server.Directory)))
        {
            Assert.Equal(2, await refused.WaitForExitAsync(DataCluster.Limit));
            Assert.Contains(reason, refused.Output, StringComparison.Ordinal);
        }

        await File.WriteAllTextAsync(_cluster.Servers.ManifestFile, before, Cancellation);
        await _cluster.KillAndStartAsync("n3");
    }

    private async Task RequireRefusalAsync(string reason, params string[] arguments)
    {
        await using var csmr = _cluster.StartCsmr(arguments);
        Assert.True(await csmr.WaitForExitAsync(DataCluster.Limit) != 0, csmr.Output);
        Assert.Contains(reason, csmr.Output, StringComparison.Ordinal);
    }
}
