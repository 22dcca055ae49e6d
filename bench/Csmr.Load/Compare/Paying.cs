namespace Csmr.Load.Compare;

/// <summary>A put pays the hot account, and a pair of puts pays any account.</summary>
internal sealed class Paying(string name, Func<string, string, Task> pay) : ILoadTarget
{
    // It comes behind all other keys, so Orleans holds its lock for the shortest time.
    public const string HotKey = "shop";

    public string Name => name;

    public Task OpenAsync(int clients) => Task.CompletedTask;

    public ValueTask PutAsync(int client, int key, int value) => new(pay(Data.Keys[key], HotKey));

    public ValueTask PutPairAsync(int client, int one, int other, int value) => new(pay(Data.Keys[one], Data.Keys[other]));

    public ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

    public ValueTask LockAsync(int client) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
