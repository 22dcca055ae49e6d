using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Grains.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>Followers that stop reading, that are too many, or whose gateway is cut off.</summary>
[Trait("Long", "system")]
public sealed class SlowFollowerTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: followed}
        defaults: {f: 0, durability: memory}
        services: {store: {machine: kv}}
        expose: [store]
        changes: [store]
        """;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>The store is larger than the buffers of a connection. There is room for three pages.</summary>
    [Fact]
    public async Task Followers_ThatDoNotRead_ShareABoundedMemory_AndMakeRoomForOneThatDoes()
    {
        const int Keys = 12, Room = 4 << 20;
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        await using var host = new RestHost { Plan = cluster.Plan, Cluster = cluster, Options = new RestOptions { UnsentBytesMax = Room } };
        await host.InitializeAsync();
        for (var i = 0; i < Keys; i++)
        {
            var put = await cluster.CallAsync("put", $$"""{"key": "k{{i}}", "value": "{{new string('v', 1_040_000)}}"}""");
            Assert.Equal(CallStatus.Done, put.Status);
        }

        var unsent = host.Services.GetRequiredService<UnsentAnswers>();
        var silent = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => OpenSilentAsync(host)));
        try
        {
            await Until.TrueAsync(() => Task.FromResult(unsent.Bytes > Room / 2), "the room is used up", () => Task.FromResult($"{unsent.Bytes} bytes"));
            await using var reading = await EventStream.OpenAsync(host.Http);
            var events = 0;
            while (await reading.ReadAsync() is not ("synced" or null))
            {
                Assert.InRange(unsent.Bytes, 0, Room);
                events++;
            }

            Assert.Equal(1 + Keys, events);
        }
        finally
        {
            Array.ForEach(silent, static client => client.Dispose());
        }

        await Until.TrueAsync(() => unsent.Bytes == 0, "the room is free");
    }

    /// <summary>Its connection swallows the rest of the page, and its request is not cancelled yet.</summary>
    [Fact]
    public async Task Follower_ThatLostItsRoom_HasNotTakenItsPage()
    {
        var (time, connection, page) = (new SteppedTime(), new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1)), new byte[1 << 20]);
        using var unsent = new UnsentAnswers(page.Length, time);
        using var silent = unsent.TryTake(new DefaultHttpContext { Response = { Body = connection.Writer.AsStream() } }, page.Length)!;
        var writing = silent.WriteAsync(page);
        time.Advance(UnsentAnswers.SilenceWhenFull);

        using var other = unsent.TryTake(new DefaultHttpContext(), page.Length);
        Assert.NotNull(other);
        var swallowing = connection.Reader.CopyToAsync(Stream.Null, Stop);
        Assert.False(await writing);
        await connection.Writer.CompleteAsync();
        await swallowing;
    }

    [Fact]
    public async Task Stream_KeepsItsPlace_AndEndsWhenItsGatewayIsCutOff()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(
            SamplePlan.OfText(Manifest),
            static silo => silo.Services.Configure<GatewayOptions>(static options => options.ChangeWaitsMax = 1));
        await using var host = await RestHost.OverAsync(cluster);
        await using var stream = await EventStream.OpenAsync(host.Http, "?after=&lastEventId=");
        await stream.ExpectAsync("reset start", "synced");
        for (var i = 0; i < 10; i++)
        {
            await cluster.CallAsync("put", $$"""{"key": "a", "value": {{i}}}""");
            using var refused = await host.Http.GetAsync("/v1/changes", Stop);
            Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);
            await stream.ExpectAsync($"put a {i}");
        }

        using var browser = new HttpRequestMessage(HttpMethod.Get, "/v1/changes") { Headers = { { "Accept", "text/event-stream" }, { "User-Agent", "Mozilla/5.0" } } };
        using var later = await host.Http.SendAsync(browser, Stop);
        Assert.Equal(HttpStatusCode.OK, later.StatusCode);
        Assert.Contains("\nretry: 5000\n", await later.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);

        await cluster.StopSiloAsync("n1");
        Assert.Null(await stream.ReadAsync());
    }

    private static async Task<TcpClient> OpenSilentAsync(RestHost host)
    {
        var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(IPAddress.Loopback, host.Http.BaseAddress!.Port, Stop);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("GET /v1/changes HTTP/1.1\r\nHost: localhost\r\n\r\n"), Stop);
        return client;
    }
}
