using System.IO.Pipelines;
using System.Net;
using Csmr.Client;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;
using Csmr.Hosting.Silos;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using GatewayOptions = Csmr.Grains.Hosting.GatewayOptions;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Replicas that stop for good, and silos that stop whatever is under way.</summary>
public sealed class StopTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    [Fact]
    public async Task Journal_Fails_ReplicaStopsForGoodAndTheOthersGoOn()
    {
        var disk = new FailingDisk();
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(), journal: (silo, own) => silo == "n2" ? new FailingJournal(disk, own) : own);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);

        disk.IsFailed = true;
        for (var i = 0; i < 10; i++)
        {
            var reply = await cluster.CallAsync("put", $$"""{"key": "b", "value": {{i}}}""", key: $"put-{i}");
            Assert.Equal(CallStatus.Done, reply.Status);
        }

        var cause = await cluster.NodeOf("n2").Failed.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.IsType<JournalFailedException>(cause);
        var stopped = (await cluster.View.GetGroupAsync(new GroupId("kv")))!.Replicas[1].Status!;
        Assert.Equal(("stopped", "the disk is broken"), (stopped.Role, stopped.Stopped));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("get", """{"key": "b"}""")).Status);
    }

    /// <summary>Orleans disposes of a silo when the calls of its clients have ended, and not before; it does not wait until their answers have left.</summary>
    [Theory]
    [Trait("Long", "silos")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Gateway_StopsWhileAClientWaitsForAGroup_Stops(bool isOrdered)
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(), silo =>
        {
            silo.Services.Configure<GatewayOptions>(static options => options.StopGrace = TimeSpan.FromMilliseconds(500));
            silo.Configure<SiloConnectionOptions>(static connections => connections.ConfigureGatewayInboundConnection(static connection => connection.Use(SlowDown)));
            silo.AddIncomingGrainCallFilter(context =>
            {
                _ = context.InterfaceMethod.Name == nameof(IProxyGrain.InvokeAsync) && arrived.TrySetResult();
                return context.Invoke();
            });
        });
        await using var client = await CsmrClient.ConnectAsync(new CsmrClientOptions
        {
            ClusterId = cluster.Plan.Name,
            Gateways = [new IPEndPoint(IPAddress.Loopback, cluster.NodeOf("gateway").Settings.GatewayPort)],
        });
        await Task.WhenAll(Plans.Nodes[1..].Select(cluster.KillSiloAsync));
        var call = client.Caller.Transport.Send(
            new ClientCall("put", """{"key": "a", "value": 1}"""u8.ToArray(), new CallOptions()), TimeSpan.FromMinutes(1));
        await arrived.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await (isOrdered ? cluster.StopSiloAsync("gateway") : cluster.KillSiloAsync("gateway"));
        if (isOrdered)
        {
            var failure = (await call.Answer).Failure!;
            Assert.Contains(failure.Status, new[] { CallStatus.Unavailable, CallStatus.OutcomeUnknown });
            Assert.Null(failure.Cause); // it is the gateway's answer
        }
    }

    private static ConnectionDelegate SlowDown(ConnectionDelegate next) => connection =>
    {
        connection.Transport = new SlowTransport(connection.Transport.Input, new SlowWriter(connection.Transport.Output, TimeSpan.FromMilliseconds(200)));
        return next(connection);
    };

    [Fact]
    public async Task Silo_DoesNotStop_TheProcessEndsAllTheSame()
    {
        var stuck = new StuckService();
        var settings = healthy.Cluster.SettingsOf("stuck") with { Further = silo => silo.Services.AddSingleton<IHostedService>(stuck) };
        var set = new SiloSet([settings]) { StopLimit = TimeSpan.FromMilliseconds(200) };
        await set.StartAsync(CancellationToken.None);

        var stopping = set.DisposeAsync().AsTask();
        await stuck.IsStopping.WaitAsync(TimeSpan.FromMinutes(1));
        await stopping.WaitAsync(TimeSpan.FromMinutes(1));
        stuck.Release();
    }

    /// <summary>As where nobody reads what the process writes: it waits for that before it stops its silos.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Stop_DoesNotComeToTheSilos_TheProcessEndsAllTheSame()
    {
        var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var set = new SiloSet([healthy.Cluster.SettingsOf("silent")])
        {
            StopLimit = TimeSpan.FromSeconds(5),
            CalledOffLimit = TimeSpan.FromMilliseconds(200),
            EndProcess = ended.SetResult,
        };
        await set.StartAsync(CancellationToken.None);
        await set.WaitForStopAsync(new CancellationToken(canceled: true));
        Assert.Equal(0, await ended.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    /// <summary>Orleans does not end each start that is called off.</summary>
    [Fact]
    public async Task Start_IsCalledOffAndDoesNotEnd_TheProcessEndsAllTheSame()
    {
        var stuck = new StuckService { IsStuckAtStart = true };
        var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var set = new SiloSet([healthy.Cluster.SettingsOf("called-off") with { Further = silo => silo.Services.AddSingleton<IHostedService>(stuck) }])
        {
            CalledOffLimit = TimeSpan.FromMilliseconds(200),
            EndProcess = ended.SetResult,
        };
        using var stop = new CancellationTokenSource();
        var start = set.StartAsync(stop.Token);
        await stuck.IsStarting.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.False(ended.Task.IsCompleted);
        await stop.CancelAsync();
        Assert.Equal(0, await ended.Task.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.False(start.IsCompleted);
        stuck.Release();
        await Record.ExceptionAsync(() => start);
    }

    /// <summary>Nor does it end each silo whose start has failed: its supervisor would wait for a process that does nothing.</summary>
    [Fact]
    public async Task Start_FailsAndTheSiloDoesNotEnd_TheProcessEndsAllTheSame()
    {
        var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var set = new SiloSet([healthy.Cluster.SettingsOf("failing") with { Further = static silo => silo.Services.AddSingleton<IHostedService, FailingService>() }])
        {
            StopLimit = TimeSpan.FromHours(1),
            CalledOffLimit = TimeSpan.FromMilliseconds(200),
            EndProcess = ended.SetResult,
        };
        await Assert.ThrowsAnyAsync<Exception>(() => set.StartAsync(TestContext.Current.CancellationToken));
        Assert.Equal(1, await ended.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    /// <summary>An application may start and stop silos as often as it likes.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Silo_HasStopped_NothingKeepsItInMemory()
    {
        var stopped = await Task.Run(StartAndStopAsync);
        await Until.CollectedAsync(() => Task.FromResult(!stopped.IsAlive), "the silo is collected");

        async Task<WeakReference> StartAndStopAsync()
        {
            await using var silo = SiloNode.Open(healthy.Cluster.SettingsOf("forgotten"));
            await silo.StartAsync(TestContext.Current.CancellationToken);
            return new WeakReference(silo.Host.Services);
        }
    }

    private sealed record SlowTransport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class FailingService : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.FromException(new InvalidOperationException("no start"));

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class StuckService : IHostedService
    {
        private readonly TaskCompletionSource _starting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsStuckAtStart { get; init; }

        public Task IsStarting => _starting.Task;

        public Task IsStopping => _stopping.Task;

        public void Release() => _released.SetResult();

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _starting.TrySetResult();
            return IsStuckAtStart ? _released.Task : Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            _stopping.TrySetResult();
            return _released.Task;
        }
    }

    private sealed class FailingDisk
    {
        public volatile bool IsFailed;
    }

    private sealed class FailingJournal(FailingDisk disk, IJournal own) : IJournal
    {
        public IReadOnlyList<JournalRecord> Recover(GroupId group) => own.Recover(group);

        public Task AppendAsync(GroupId group, IReadOnlyList<JournalRecord> records) =>
            disk.IsFailed ? Task.FromException(new JournalFailedException("the disk is broken")) : own.AppendAsync(group, records);

        public long HeldBytes(GroupId group) => own.HeldBytes(group);
    }
}
