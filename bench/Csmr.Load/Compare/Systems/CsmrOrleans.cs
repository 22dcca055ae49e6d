using Csmr.Client;

namespace Csmr.Load.Compare.Systems;

/// <summary>CSMR by its client library, over Orleans: all clients share one connection, as Orleans' clients do.</summary>
/// <param name="client">The client.</param>
/// <param name="name">As tables name it.</param>
public sealed class CsmrOrleans(CsmrClient client, string name) : ILoadTarget
{
    private readonly IKeyValueStore _store = client.Service<IKeyValueStore>("api");
    private static readonly CallOptions Patiently = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) };

    private readonly IJobQueue _jobs = client.Service<IJobQueue>("api");
    private readonly ILockService _locks = client.Service<ILockService>("api");

    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public Task OpenAsync(int clients) => Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask PutAsync(int client, int key, int value) => await _store.PutAsync(Data.Keys[key], Data.Values[value]);

    /// <inheritdoc/>
    public async ValueTask GetAsync(int client, int key) => Require(await _store.GetAsync(Data.Keys[key]) is not null);

    /// <inheritdoc/>
    public ValueTask LockAsync(int client) => LockAsync($"lock-{client}", client, null);

    /// <inheritdoc/>
    public ValueTask PassLockAsync(int client) => LockAsync("passed", client, Patiently);

    /// <inheritdoc/>
    public async ValueTask PassJobAsync(int client, int value)
    {
        await _jobs.EnqueueAsync("jobs", Data.Values[value]);
        Require(await _jobs.TakeAsync("jobs") is { } job && await _jobs.CompleteAsync("jobs", job));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => client.DisposeAsync();

    private async ValueTask LockAsync(string key, int client, CallOptions? options)
    {
        var owner = $"client-{client}";
        Require((await _locks.AcquireAsync(key, owner, 600, options)).IsHeld);
        Require(await _locks.ReleaseAsync(key, owner));
    }

    private static void Require(bool isDone)
    {
        if (!isDone)
        {
            throw new InvalidOperationException("refused");
        }
    }
}
