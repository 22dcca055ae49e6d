using System.Net;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Csmr.Cluster.Tests.Client;

/// <summary>The client over real silos: from outside through a gateway port, and within a silo.</summary>
public sealed class ConnectedClientTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    private readonly SiloCluster _cluster = healthy.Cluster;

    [Fact]
    public async Task Connect_ThroughAGatewayPort_CallsTypedAndUntyped()
    {
        await using var client = await ConnectAsync();
        var store = client.Service<IKeyValueStore>();
        var version = await store.PutAsync("from-outside", new { colour = "red" });
        var found = await client.NewSession().Service<IKeyValueStore>().GetAsync("from-outside");
        Assert.Equal((version, "red"), (found!.Version, found.Value.GetProperty("colour").GetString()));

        var described = await client.DescribeAsync();
        Assert.Equal(_cluster.Plan.Name, described.GetProperty("composition").GetString());
        var unknown = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => client.InvokeAsync("nosuch"));
        Assert.Equal((CallStatus.UnknownOperation, Certainty.NotDone), (unknown.Status, unknown.Certainty));
        var wrong = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => client.InvokeAsync("put", new { key = 1, value = 2 }));
        Assert.Equal("key", wrong.Argument);
    }

    [Fact]
    public async Task InvokeAll_SomeAnswersAreThereBeforeOthers_TheClientIsToldThem()
    {
        using var host = Host.CreateApplicationBuilder().UseClient(_cluster).Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        var client = host.Services.GetRequiredService<IClusterClient>();
        var observer = new Observer();
        var reference = client.CreateObjectReference<IAnswerObserver>(observer);
        InvocationRequest[] requests =
        [
            new() { Operation = "nosuch", Arguments = "{}"u8.ToArray() },
            new() { Operation = "put", Arguments = """{"key":"early","value":1}"""u8.ToArray() },
        ];

        // An operation that does not exist is answered at once, but a busy machine may notice it late.
        Dictionary<int, InvocationReply> replies;
        long batch = 0;
        do
        {
            var packed = await client.GetGrain<IProxyGrain>(0).InvokeAllAsync(CallBundle.PackRequests(requests), ++batch, reference);
            replies = CallBundle.ReadReplies(packed).ToDictionary(static answer => answer.Position, static answer => answer.Reply);
            Assert.Equal(CallStatus.Done, replies[1].Status);
        }
        while (replies.ContainsKey(0) && batch < 1000);

        Assert.DoesNotContain(0, replies);
        var told = await observer.Told.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal((batch, 0, CallStatus.UnknownOperation), told);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Key_UsedAgain_IsAnsweredFromWhatWasKept()
    {
        await using var client = await ConnectAsync();
        var options = new CallOptions { IdempotencyKey = "client-key-1" };
        var first = await client.InvokeAsync("append", new { entry = "once" }, options);
        var second = await client.InvokeAsync("append", new { entry = "once" }, options);
        Assert.Equal(first.ToString(), second.ToString());
        Assert.Equal((false, true), (first.IsReplayed, second.IsReplayed));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => client.InvokeAsync("append", new { entry = "another" }, options));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Follow_AKey_TellsEachOfItsStates(bool isSession)
    {
        await using var client = await ConnectAsync();
        var store = client.Service<IKeyValueStore>();
        var key = $"followed-{isSession}";
        var seen = new List<string>();
        await foreach (var answer in (isSession ? (ICsmrCaller)client.NewSession() : client).FollowAsync("get", new { key }, cancellationToken: TestContext.Current.CancellationToken))
        {
            seen.Add(answer.Result.GetRawText());
            if (seen.Count == 4)
            {
                break;
            }

            await store.PutAsync(key, seen.Count);
        }

        Assert.Equal(["null", "1", "2", "3"], seen);
    }

    [Fact]
    public async Task WithinASilo_TheSilosOwnClusterClient_Serves()
    {
        await using var client = new CsmrClient(_cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
        var session = client.NewSession();
        var log = session.Service<IRecordLog>();
        var indexes = await Task.WhenAll(Enumerable.Range(0, 20).Select(entry => log.AppendAsync(entry)));
        Assert.Equal(20, indexes.Distinct().Count());
    }

    /// <summary>Else an application could not be ended by a signal while it has a client.</summary>
    [Fact]
    public async Task Connect_Always_LeavesSignalsToTheApplication()
    {
        IServiceCollection? services = null;
        await using var client = await ConnectAsync(_cluster, builder => services = builder.Services);
        Assert.NotEqual("ConsoleLifetime", services!.Last(static service => service.ServiceType == typeof(IHostLifetime)).ImplementationType?.Name);
    }

    /// <summary>An application's own cluster client has one limit for whatever the application calls: 30 s where it does not say otherwise.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Invoke_TakesLongerThanOrleansWaitsOtherwise_IsAnswered()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await using var client = await ConnectAsync(
            cluster, static client => client.Configure<ClientMessagingOptions>(static messaging => messaging.ResponseTimeout = TimeSpan.FromSeconds(1)));
        await Task.WhenAll(Plans.Nodes[1..].Select(cluster.KillSiloAsync));

        // The gateway waits until there is a leader. Some calls go by themselves, others in one message.
        var options = new CallOptions { Timeout = TimeSpan.FromMinutes(1) };
        var calls = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.InvokeAsync("get", new { key = "a" }, options)));
        await cluster.StartSiloAsync(Plans.Nodes[1]);
        await calls;
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Invoke_TheGatewayIsKilled_EndsWhatWasSentAndSendsNothingFurther()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await using var client = await ConnectAsync(cluster, configure: null);
        await client.InvokeAsync("put", new { key = "a", value = 1 });

        // Without a leader the gateway waits as long as it may.
        await Task.WhenAll(Plans.Nodes[1..].Select(cluster.KillSiloAsync));
        var sent = client.Caller.Transport.Send(
            new ClientCall("put", """{"key": "a", "value": 2}"""u8.ToArray(), new CallOptions()), TimeSpan.FromMinutes(1));
        var read = client.InvokeAsync("get", new { key = "a" }, new CallOptions { Timeout = TimeSpan.FromMinutes(10) });
        await cluster.KillSiloAsync("gateway");
        Assert.Equal(Certainty.Unknown, (await sent.Answer.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)).Failure!.Certainty);
        Assert.Equal(Certainty.NotDone, (await Assert.ThrowsAsync<CsmrUnavailableException>(() => read)).Certainty);
        foreach (var caller in new ICsmrCaller[] { client, client.NewSession() })
        {
            var brief = new CallOptions { Timeout = TimeSpan.FromSeconds(1) };
            var notSent = await Assert.ThrowsAsync<CsmrUnavailableException>(() => caller.InvokeAsync("put", new { key = "a", value = 3 }, brief));
            Assert.Equal(Certainty.NotDone, notSent.Certainty);
        }
    }

    /// <summary>The silo that gets the first call executes it, and never answers. Its connection stays open.</summary>
    [Fact]
    public async Task Write_AtAFrozenGateway_IsAnsweredByAnotherOne()
    {
        string? frozen = null;
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), silo => silo.AddIncomingGrainCallFilter(async context =>
        {
            await context.Invoke();
            var name = context.TargetContext.ActivationServices.GetRequiredService<ILocalSiloDetails>().Name;
            if (context.Result is InvocationReply && (Interlocked.CompareExchange(ref frozen, name, null) ?? name) == name)
            {
                await new TaskCompletionSource().Task.WaitAsync(context.TargetContext.ActivationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
            }
        }));
        await using var client = await CsmrClient.ConnectAsync(new CsmrClientOptions
        {
            ClusterId = cluster.Plan.Name,
            Gateways = [.. Plans.Nodes[..2].Select(node => new IPEndPoint(IPAddress.Loopback, cluster.NodeOf(node).Settings.GatewayPort))],
            Timeout = TimeSpan.FromMinutes(1),
            TryTimeout = TimeSpan.FromMilliseconds(300),
        });
        Assert.Equal(1, (await client.InvokeAsync("append", new { entry = 1 })).ResultAs<int>());
        Assert.Equal(2, (await client.InvokeAsync("append", new { entry = 2 })).ResultAs<int>());
    }

    /// <summary>A container makes its singletons before the application's cluster client is connected.</summary>
    [Fact]
    public async Task Client_OfAClusterClientThatIsNotConnectedYet_CallsWhenItIs()
    {
        using var host = Host.CreateApplicationBuilder().UseClient(_cluster).Build();
        await using var client = new CsmrClient(host.Services.GetRequiredService<IClusterClient>());
        var early = await Assert.ThrowsAsync<CsmrUnavailableException>(() => client.InvokeAsync("get", new { key = "a" }));
        Assert.Equal(Certainty.NotDone, early.Certainty);
        await host.StartAsync(TestContext.Current.CancellationToken);
        await client.InvokeAsync("get", new { key = "a" });
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    private Task<CsmrClient> ConnectAsync() => ConnectAsync(_cluster, configure: null);

    private static Task<CsmrClient> ConnectAsync(SiloCluster cluster, Action<IClientBuilder>? configure) => CsmrClient.ConnectAsync(new CsmrClientOptions
    {
        ClusterId = cluster.Plan.Name,
        Gateways = [new IPEndPoint(IPAddress.Loopback, cluster.NodeOf("gateway").Settings.GatewayPort)],
        Configure = configure,
    });

    private sealed class Observer : IAnswerObserver
    {
        public TaskCompletionSource<(long Batch, int Position, CallStatus Status)> Told { get; } = new();

        public void Take(long batch, byte[] replies)
        {
            var (position, reply) = CallBundle.ReadReplies(replies).Single();
            Told.TrySetResult((batch, position, reply.Status));
        }
    }
}
