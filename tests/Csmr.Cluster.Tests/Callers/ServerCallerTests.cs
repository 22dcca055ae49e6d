using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Calls;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>The client over Orleans keeps the contract.</summary>
/// <param name="shared">The cluster.</param>
[Collection(nameof(ServedCluster))]
public sealed class OrleansCallerTests(ServedCluster shared) : CallerContract("orleans")
{
    protected override ICsmrCaller Client => shared.Orleans;

    protected override Task UntilWaitingAsync(string queue) => shared.UntilWaitingAsync(queue);
}

/// <summary>The client over REST keeps the contract.</summary>
/// <param name="shared">The cluster.</param>
[Collection(nameof(ServedCluster))]
public sealed class RestCallerTests(ServedCluster shared) : CallerContract("rest")
{
    protected override ICsmrCaller Client => shared.Rest;

    protected override Task UntilWaitingAsync(string queue) => shared.UntilWaitingAsync(queue);

    protected override Task UntilLeftAsync(string queue) =>
        Until.TrueAsync(() => shared.Runner.FindWaiters(new GroupId("jobs"), queue).Length == 0, "the cancelled call has ended");
}

/// <summary>One cluster with a web server, and both clients.</summary>
[CollectionDefinition(nameof(ServedCluster))]
public sealed class ServedCluster : ICollectionFixture<ServedCluster>, IAsyncLifetime
{
    private RestHost _host = null!;

    internal SiloCluster Cluster { get; private set; } = null!;

    internal CallRunner Runner => Cluster.ServicesOf("gateway").GetRequiredService<CallRunner>();

    internal CsmrClient Orleans { get; private set; } = null!;

    internal CsmrRestClient Rest { get; private set; } = null!;

    /// <summary>The address of the gateway.</summary>
    internal Uri Address => _host.Http.BaseAddress!;

    internal Task UntilWaitingAsync(string queue) =>
        Until.TrueAsync(() => Runner.FindWaiters(new GroupId("jobs"), queue).Length > 0, "the call waits");

    public async ValueTask InitializeAsync()
    {
        Cluster = await SiloCluster.StartAsync(SamplePlan.OfText(CallerContract.Manifest));
        _host = await RestHost.OverAsync(Cluster);
        Orleans = new CsmrClient(Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
        Rest = new CsmrRestClient(new CsmrRestClientOptions { Address = Address.ToString() });
    }

    public async ValueTask DisposeAsync()
    {
        await Rest.DisposeAsync();
        await Orleans.DisposeAsync();
        await _host.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
