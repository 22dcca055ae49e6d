using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Client;

/// <summary>Interfaces that an application writes by hand.</summary>
public sealed class OwnInterfaceTests : ClockedCluster
{
    private const string Described = """
        {"operations":[
          {"name":"next","service":"a","access":"update","steps":[],"arguments":[],"answer":[{"name":"result","type":"long"}]},
          {"name":"next","service":"b","access":"update","steps":[],"arguments":[],"answer":[{"name":"result","type":"long"}]},
          {"name":"next","service":"c","access":"update","steps":[],"arguments":[],"answer":[],"removed":"use a"}]}
        """;

    private static readonly Order Placed = new(Guid.Parse("5f0e0f6c-0f4b-4cde-9d0b-2b8f6f3f7a11"), 9.95m, State.NotPaid);

    private enum State
    {
        NotPaid = 0,
    }

    private interface IReader
    {
        Task<T?> GetAsync<T>(string key);
    }

    [CsmrService("store")]
    private interface IOrders : IReader
    {
        [CsmrName("put")]
        Task SaveAsync([CsmrName("key")] Guid id, Order value, CancellationToken cancellationToken = default);

        [CsmrName("get")]
        Task<Order?> FindAsync(Guid key);

        [CsmrName("get")]
        Task<Versioned> ReadAsync(Guid key);

        Task<IReadOnlyList<Item>> GetManyAsync(IEnumerable<Guid> keys);

        Task<CallResult> Delete(Guid key);
    }

    private interface IWrong
    {
        Task PlaceOrderAsync();

        Task TakeAsync(string queue);

        Task<string> AddAsync(int key, long amount);

        Task<Expiry> ExpiryAsync(string key);

        Task<long[]> GetManyAsync(string[] keys);
    }

    private interface INumbers
    {
        Task<long> NextAsync(CallOptions? options = null);
    }

    private interface ISynchronous
    {
        long Get(string key);
    }

    [Fact]
    public async Task Values_TravelByName_AndResultsAreReadByTheirType()
    {
        var orders = Cluster.Service<IOrders>();
        Assert.Null(await orders.FindAsync(Placed.Id));
        await orders.SaveAsync(Placed.Id, Placed);
        Assert.Equal(
            $$"""{"id":"{{Placed.Id}}","price":9.95,"state":"notPaid"}""",
            (await orders.GetAsync<JsonElement>($"{Placed.Id}")).GetRawText());
        Assert.Equal(Placed, await orders.FindAsync(Placed.Id));
        Assert.Equal(new Versioned(Placed, 1), await orders.ReadAsync(Placed.Id));
        Assert.Equal([new Item(Placed.Id, Placed)], await orders.GetManyAsync([Placed.Id, Guid.Empty]));

        var unreadable = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => orders.GetAsync<int>($"{Placed.Id}"));
        Assert.Equal(Certainty.Done, unreadable.Certainty);
        await Assert.ThrowsAsync<CsmrCanceledException>(() => orders.SaveAsync(Placed.Id, Placed, new CancellationToken(canceled: true)));
        Assert.Equal(1, (await orders.Delete(Placed.Id)).Field("version").GetInt64());
        await Cluster.CheckServiceAsync<IOrders>();
    }

    [Fact]
    public async Task Differences_AreAllNamed_AndNothingIsExecuted()
    {
        var lines = (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Cluster.CheckServiceAsync<IWrong>("store")))
            .Message.Split('\n');
        Assert.Contains(
            "'place-order'. There is no such operation. Rename the method, or give it [CsmrName]. The operations are add, cas,", lines[0]);
        Assert.EndsWith("Service 'store' lacks it. Service 'jobs' has it.", lines[1]);
        Assert.EndsWith("'key' is a string, which does not fit Int32. The result is a long, which does not fit String.", lines[2]);
        Assert.EndsWith(
            "Expiry has the member 'ok', but the fields are result, expiresAtMs. The field 'expiresAtMs' can be null. Use Int64?.",
            lines[3]);
        Assert.EndsWith("An item of the list is a record, which does not fit Int64.", lines[4]);

        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Cluster.Service<IWrong>().AddAsync(1, 1));
        Assert.Equal(0, await Store.CountAsync("1"));
        Assert.EndsWith(
            "It must return Task or Task<T>.", Assert.Throws<NotSupportedException>(() => Cluster.Service<ISynchronous>()).Message);
    }

    [Fact]
    public async Task Operation_OfSeveralServices_NeedsOne_AndANewManifestIsNoticed()
    {
        var proxy = new FakeProxy { Description = Described };
        await using var client = new CsmrClient(proxy, TimeSpan.FromMinutes(1), TimeProvider.System);
        Assert.EndsWith("Several services have it: a, b. Name one of them.", await RefuseAsync(null));
        Assert.EndsWith("It was removed: use a", await RefuseAsync("c"));
        Assert.EndsWith("The cluster has no service 'd'. It has a, b, c.", await RefuseAsync("d"));
        await client.Service<INumbers>("a").NextAsync(new CallOptions { Service = "b" });
        proxy.Description = Described.Replace("\"b\"", "\"d\"");
        await client.Service<INumbers>("d").NextAsync();
        Assert.Equal(["b", "d"], proxy.Requests.Select(static request => request.Service));

        async Task<string> RefuseAsync(string? service) =>
            (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => client.Service<INumbers>(service).NextAsync())).Message;
    }

    [Fact]
    public async Task FirstCall_WithoutAGateway_IsNotExecuted_AndTheNextOneAsksAgain()
    {
        var proxy = new FakeProxy { Description = "broken" };
        await using var client = new CsmrClient(proxy, TimeSpan.FromMinutes(1), TimeProvider.System);
        var numbers = client.Service<INumbers>("a");
        var failure =
            await Assert.ThrowsAsync<CsmrUnavailableException>(() => numbers.NextAsync(new() { Timeout = TimeSpan.FromMilliseconds(20) }));
        Assert.Equal((Certainty.NotDone, 0), (failure.Certainty, proxy.Requests.Count));
        proxy.Description = Described;
        Assert.Equal(1, await numbers.NextAsync());
    }

    [Fact]
    public async Task Injection_UsesTheKey_TheAttribute_OrTheSetting_AlsoThroughADecorator()
    {
        var (caller, services) = (new Decorator(Cluster), new ServiceCollection());
        services.AddCsmrRestClient(static options => options.Service = "setting");
        await using var provider = services.AddSingleton<ICsmrCaller>(caller).AddCsmrService<IOrders>().AddCsmrService<IReader>()
            .AddCsmrService<ICounter>("own").BuildServiceProvider();
        var orders = provider.GetRequiredService<IOrders>();
        await orders.SaveAsync(Placed.Id, Placed);
        Assert.Equal((Placed, new Versioned(Placed, 1)), (await orders.FindAsync(Placed.Id), await orders.ReadAsync(Placed.Id)));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => provider.GetRequiredService<IReader>().GetAsync<int>("a"));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => provider.GetRequiredKeyedService<IOrders>("key").GetAsync<int>("a"));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => provider.GetRequiredService<ICounter>().GetAsync());
        Assert.Equal(["store", "store", "store", "setting", "key", "own"], caller.Services);
    }

    private sealed record Order(Guid Id, decimal Price, State State);

    private sealed record Versioned(Order? Result, long? Version);

    private sealed record Item(Guid Key, Order Value);

    private sealed record Expiry(bool Ok, long ExpiresAtMs);

    private sealed class Decorator(ICsmrCaller inner) : ICsmrCaller
    {
        public List<string?> Services { get; } = [];

        public System.Text.Json.JsonSerializerOptions SerializerOptions => inner.SerializerOptions;

        public ICsmrCaller NewSession() => new Decorator(inner.NewSession());

        public Task<CallResult> InvokeAsync(
            string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default)
        {
            Services.Add(options?.Service);
            return inner.InvokeAsync(operation, arguments, options, cancellationToken);
        }
    }
}
