using System.Text;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;

namespace Csmr.Providers.Tests;

/// <summary>Keys and values of grain states. Later releases must read them.</summary>
public sealed class StoredStateTests(SharedServer shared)
{
    private static readonly GrainId Grain = GrainId.Create("order", "a/b");

    [Theory]
    [InlineData("""{"b":1.0,"$a":[1e400,"ü"],"a":12345678901234567890123}""", "state")]
    [InlineData("""{"a":"\ud800"}""", "bytes")]
    [InlineData("""{"a":1,"a":2}""", "bytes")]
    [InlineData("{} and more", "bytes")]
    [InlineData("null", "bytes")]
    [InlineData("", "bytes")]
    [InlineData("30", "state")]
    [InlineData("31", "bytes")]
    public async Task State_OfAnySerializer_IsReadBack_AndIsJsonIfItCanBe(string text, string member)
    {
        text = int.TryParse(text, out var depth) ? new string('[', depth) + new string(']', depth) : text;
        var (client, service) = (await shared.GetClientAsync(), Silos.NewName());
        using var silo = Silos.Build(
            client, static silo =>
                silo.AddCsmrGrainStorageAsDefault(static options => options.GrainStorageSerializer = new Texts()), service);
        await silo.Services.GetStorage().WriteStateAsync("a", Grain, new GrainState<string>(text), Silos.Stop);
        var read = new GrainState<string>();
        await silo.Services.GetStorage().ReadStateAsync("a", Grain, read, Silos.Stop);
        Assert.Equal(text, read.State!.Replace("\\u00FC", "ü", StringComparison.Ordinal));
        var stored = await client.Service<IKeyValueStore>("grains").GetAsync($"{service}/a/order/a%2Fb", cancellationToken: Silos.Stop);
        Assert.Equal(["write", member], stored!.Value.EnumerateObject().Select(static part => part.Name));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task State_ThatIsRead_HasNoEntriesAndJobs(bool isBinary)
    {
        var cluster = SharedServer.InMemory();
        using var silo = Silos.Build(cluster, silo => silo.AddCsmrGrainStorageAsDefault().ConfigureServices(services => _ = isBinary
            ? services.AddSingleton<IGrainStorageSerializer>(static all =>
                new OrleansGrainStorageSerializer(all.GetRequiredService<Serializer>()))
            : services));
        var (storage, state) = (silo.Services.GetStorage(), new GrainState<Order>(new Order()));
        state.State!.Pay("first");
        await storage.WriteStateAsync("order", Grain, state, Silos.Stop);
        await storage.ReadStateAsync("order", Grain, state, Silos.Stop);
        await storage.WriteStateAsync("order", Grain, state, Silos.Stop);
        Assert.Equal(["first"], state.State.Payments);
        Assert.Equal(["first"], await Outbox.ReadEntriesAsync(cluster));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Clear_TakesEntriesAndJobsAlong_AndDeletesTheKeyIfAsked(bool deletes, long keys)
    {
        var cluster = SharedServer.InMemory();
        using var silo = Silos.Build(cluster, silo => silo.AddCsmrGrainStorageAsDefault(options => options.DeleteStateOnClear = deletes));
        var state = new GrainState<Order>(new Order());
        state.State!.Pay("last");
        await silo.Services.GetStorage().ClearStateAsync("order", Grain, state, Silos.Stop);
        Assert.Equal(["last"], await Outbox.TakeJobsAsync(cluster));
        Assert.Equal(keys, await cluster.Service<IKeyValueStore>("grains").CountAsync("", cancellationToken: Silos.Stop));
    }

    [Fact]
    public async Task State_ThatOrleansWouldNotReadBack_IsNotWritten()
    {
        var cluster = SharedServer.InMemory();
        using var silo = Silos.Build(cluster, static silo => silo.AddCsmrGrainStorageAsDefault());
        var refusal = await Assert.ThrowsAsync<OrleansException>(() =>
            silo.Services.GetStorage().WriteStateAsync("order", Grain, new GrainState<Unmarked>(new Unmarked(1)), Silos.Stop));
        Assert.Contains("[GenerateSerializer]", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, await cluster.Service<IKeyValueStore>("grains").CountAsync("", cancellationToken: Silos.Stop));
    }

    private sealed record Unmarked(int Number);

    private sealed class Texts : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new($"{input}");

        public T Deserialize<T>(BinaryData input) => (T)(object)Encoding.UTF8.GetString(input);
    }
}
