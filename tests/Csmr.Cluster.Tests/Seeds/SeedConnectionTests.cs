using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Csmr.Hosting.Options;
using Csmr.Hosting.Seeds;
using Csmr.Replication.Seeds;
using Csmr.TestKit.Security;

namespace Csmr.Cluster.Tests.Seeds;

/// <summary>Which servers the seeds talk to, and how they find each other.</summary>
[Trait("Long", "system")]
public sealed class SeedConnectionTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Names_ThatResolveLateAndThenElsewhere_AreFollowed()
    {
        var addresses = new ConcurrentDictionary<string, IPAddress>(StringComparer.Ordinal);
        await using var cluster = new SeedCluster(static name => $"{name}.seeds.test");
        cluster.Change = settings => settings with
        {
            Resolve = (host, _) => addresses.TryGetValue(host[..2], out var address)
                ? Task.FromResult(new[] { address })
                : Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound)),
        };
        var starting = cluster.StartAsync("n1", "n2", "n3", "gw");
        var failure = await Assert.ThrowsAsync<StartException>(
            () => cluster.StartAsync("early", static settings => settings with { StartLimit = TimeSpan.Zero }));
        Assert.Contains("n2 at n2.seeds.test:", failure.Message, StringComparison.Ordinal);
        Array.ForEach(SeedCluster.Seeds, seed => addresses[seed] = IPAddress.Loopback);
        await starting;
        await cluster.UntilAllVoteAsync();

        await cluster.KillAsync("n1", "n2");
        addresses["n2"] = IPAddress.Parse("127.0.0.2");
        await cluster.StartAsync("n2", settings => settings with { Listening = addresses["n2"] });
        await cluster.JoinAsync();
    }

    [Fact]
    public async Task Servers_OfAnotherClusterOrWithAnotherList_AreRefused_AndBothSidesSayWhy()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        var foreign = await Assert.ThrowsAsync<StartException>(
            () => cluster.StartAsync("foreign", static settings => settings with { Cluster = "other" }));
        Assert.Equal(StartException.Usage, foreign.ExitCode);
        Assert.Contains("belongs to cluster 'test', and foreign to 'other'", foreign.Message, StringComparison.Ordinal);
        await cluster.UntilLoggedAsync("n1: A connection to seed n1 is refused: foreign belongs to cluster 'other', and n1 to 'test'");

        var shorter = new SeedList([cluster.List.Seeds[0]]);
        var wrong = await Assert.ThrowsAsync<StartException>(
            () => cluster.StartAsync("wrong", settings => settings with { List = shorter }));
        Assert.Equal(StartException.Usage, wrong.ExitCode);
        Assert.EndsWith($"n1 has --seeds {cluster.List}, and wrong has --seeds {shorter}", wrong.Message, StringComparison.Ordinal);

        var reversed = SeedList.Parse(string.Join(", ", cluster.List.ToString().Split(',').Reverse()), "--seeds");
        await cluster.StartAsync("right", settings => settings with { List = reversed });
        await cluster.JoinAsync("right");
    }

    [Fact]
    public async Task Seed_WithTheDirectoryOfAnotherClusterOrAPortInUse_DoesNotStart()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        var taken = await Assert.ThrowsAsync<StartException>(
            () => cluster.StartAsync("twin", static settings => settings with { Name = "n1" }));
        Assert.Contains("Set another address with --seeds", taken.Message, StringComparison.Ordinal);

        await cluster.KillAsync("n1");
        var foreign = await Assert.ThrowsAsync<Storage.DataDirectoryException>(
            () => cluster.StartAsync("n1", static settings => settings with { Cluster = "other" }));
        Assert.Equal(Storage.DataDirectoryProblem.OtherCluster, foreign.Problem);
    }

    [Fact]
    public async Task Seed_WhoseNameAnEmptyServerHasAtAnotherAddress_IsNotReplaced()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();

        // The twin of the leader asks itself in the leader's place, so it gets no answer. An election may come between two twins.
        await Until.TrueAsync(
            async () => Array.Exists(await Task.WhenAll(SeedCluster.Seeds.Select(IsToldOfItsNamesakeAsync)), static isTold => isTold),
            "the twin of the leader is told why it cannot start",
            () => Task.FromResult(cluster.Log));
        await cluster.UntilAllVoteAsync();
        Assert.DoesNotContain(" its data", cluster.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("copies the membership table", cluster.Log, StringComparison.Ordinal);

        async Task<bool> IsToldOfItsNamesakeAsync(string seed)
        {
            var failure = await Record.ExceptionAsync(() => cluster.StartAsync($"twin-{seed}", settings => settings with
            {
                Name = seed,
                Listening = IPAddress.Parse("127.0.0.2"),
                StartLimit = 50 * settings.Tick,
                RepairLimit = 50 * settings.Tick,
            }));
            await cluster.KillAsync($"twin-{seed}");
            return failure is not null && Assert.IsType<StartException>(failure).Message
                .Contains($"follows another server with the name {seed}", StringComparison.Ordinal);
        }
    }

    /// <summary>Each seed is out of reach once, so the leader is too.</summary>
    [Fact]
    public async Task Server_ThatDoesNotReachOneSeed_ReadsAndWritesThroughTheOthers()
    {
        await using var cluster = new SeedCluster(static name => name) { Change = static settings => CutFrom("", settings) };
        await cluster.StartAsync(SeedCluster.Seeds);
        foreach (var seed in SeedCluster.Seeds)
        {
            await cluster.StartAsync($"without-{seed}", settings => CutFrom(seed, settings));
            await cluster.JoinAsync($"without-{seed}");
        }

        Assert.Equal(3, (await cluster.ReadAsync("n1")).Members.Count);

        static SeedSettings CutFrom(string seed, SeedSettings settings) =>
            settings with { Resolve = (host, _) => Task.FromResult<IPAddress[]>(host == seed ? [] : [IPAddress.Loopback]) };
    }

    [Fact]
    public async Task Seed_ServesALaterReleaseThatKnowsItsProtocol_AndSurvivesWrongBytes()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        var later = new SeedGreeting("test", "later", cluster.List.ToString()) { NewestProtocol = SeedGreeting.Protocol + 1 };
        var request = Frame(static writer =>
        {
            writer.VarUInt(1);
            SeedCodec.Write(new ReportRequest(""), writer);
        });
        Assert.Equal(2, await CountFramesAsync([.. Frame(later.Write), .. request]));
        Assert.Equal(1, await CountFramesAsync([.. Frame((later with { OldestProtocol = later.NewestProtocol }).Write), .. request]));
        await cluster.UntilLoggedAsync("later understands the protocols 3 to 3 of seeds, and n1 1 to 2");

        Assert.InRange(await CountFramesAsync([.. "GET / HTTP/1.1\r\n\r\n"u8]), 0, 1);
        Assert.InRange(await CountFramesAsync([.. Frame(later.Write), .. Frame(static writer => writer.Raw([1, 99]))]), 0, 1);
        await cluster.UntilLoggedAsync("does not speak the protocol of seeds");
        await cluster.UntilAllVoteAsync();

        async Task<int> CountFramesAsync(byte[] sent)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, cluster.List.Seeds[0].Port, Cancellation);
            var (stream, head, frames) = (client.GetStream(), new byte[sizeof(int)], 0);
            await stream.WriteAsync(sent, Cancellation);
            try
            {
                for (; frames < 2; frames++)
                {
                    await stream.ReadExactlyAsync(head, Cancellation);
                    await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(head)], Cancellation);
                }
            }
            catch (IOException)
            {
                // The seed has closed the connection.
            }

            return frames;
        }
    }

    [Fact]
    public async Task Seed_WithManySilentConnections_ClosesTheOldest_AndServesANewServer()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        var silent = Enumerable.Range(0, UngreetedConnections.CountMax + 20).Select(static _ => new TcpClient()).ToArray();
        try
        {
            foreach (var client in silent)
            {
                await client.ConnectAsync(IPAddress.Loopback, cluster.List.Seeds[0].Port, Cancellation);
                var (stream, head) = (client.GetStream(), new byte[sizeof(int)]);
                await stream.ReadExactlyAsync(head, Cancellation);
                await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(head)], Cancellation);
            }

            // After the seed's greeting, only the end of a connection can be read.
            Assert.All(silent[..10], static client => Assert.True(client.Client.Poll(0, SelectMode.SelectRead)));
            await cluster.KillAsync("n2", "n3");
            await cluster.StartAsync("n2", "late");
            await cluster.JoinAsync("late");
        }
        finally
        {
            Array.ForEach(silent, static client => client.Dispose());
        }
    }

    [Fact]
    public async Task Seeds_WithTls_ServeSilos_ButNeitherClientsNorServersWithoutIt()
    {
        using var certificates = new TestCertificates();
        var silo = certificates.Make("silo", "silo.test");
        await using var cluster = await SeedCluster.StartWholeAsync(settings => settings with { TlsDirectory = silo });
        await cluster.JoinAsync();
        foreach (var (name, directory) in new[] { ("client", certificates.Make("client", "client.test")), ("plain", null) })
        {
            var refused = await Assert.ThrowsAsync<StartException>(
                () => cluster.StartAsync(name, settings => settings with { TlsDirectory = directory, StartLimit = TimeSpan.Zero }));
            Assert.Contains("--silo-tls", refused.Message, StringComparison.Ordinal);
        }

        await cluster.UntilLoggedAsync("has the DNS names client.test, but needs silo.test");
    }

    private static byte[] Frame(Action<WireWriter> write)
    {
        var (writer, head) = (new WireWriter(), new byte[sizeof(int)]);
        write(writer);
        BinaryPrimitives.WriteInt32BigEndian(head, writer.Length);
        return [.. head, .. writer.Written];
    }
}
