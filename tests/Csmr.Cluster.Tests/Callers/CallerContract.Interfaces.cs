using Csmr.Client;

namespace Csmr.Cluster.Tests.Callers;

/// <content>Interfaces of an application.</content>
public abstract partial class CallerContract
{
    private interface IOwnStore
    {
        Task<Sum> AddAsync(string key, long amount, long? minimum = null, CallOptions? options = null, CancellationToken token = default);

        Task<long?> GetAsync(string key);

        Task TakeAsync(string name);
    }

    [Fact]
    public async Task OwnInterface_IsCalledAndChecked_AlsoInASession()
    {
        var (store, key, once) = (Client.Service<IOwnStore>("api"), $"{own}-sum", new CallOptions { IdempotencyKey = $"{own}-sum" });
        var first = await store.AddAsync(key, 5, options: once, token: Stop);
        Assert.Equal((5, (await Store.GetAsync(key, cancellationToken: Stop))!.Version), (first.Result, first.Version));
        Assert.Equal(first, await store.AddAsync(key, 5, options: once));
        Assert.Equal("kv.out-of-bounds", (await Assert.ThrowsAsync<CsmrRefusedException>(() => store.AddAsync(key, -6, minimum: 0))).Code);
        Assert.Equal(5, await Client.NewSession().Service<IOwnStore>().GetAsync(key));

        var wrong = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => store.TakeAsync("mail"));
        Assert.Equal(("interface-mismatch", Certainty.NotDone), (wrong.Code, wrong.Certainty));
        Assert.Equal(
            "IOwnStore.TakeAsync does not fit the operation 'take'. There is no argument 'name'. The arguments are queue, leaseSeconds. "
            + "The method needs a parameter for the argument 'queue'.",
            wrong.Message);
    }

    private sealed record Sum(long Result, long Version);
}
