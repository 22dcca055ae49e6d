using System.Text.Json;

namespace Csmr.Client;

/// <inheritdoc cref="IRegistry"/>
internal sealed class Registry(ServiceCaller caller) : IRegistry
{
    /// <summary>The caller; null if it does not finish calls before it closes.</summary>
    public IClosingCaller? Owner => caller.Owner;

    public JsonSerializerOptions Format => caller.Format;

    async Task<RegistryLease> IRegistry.RegisterAsync<T>(string key, T value, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        // If the caller has given up, a late registration would mislead others until its lease ends. Its token is unique, so a newer registration of the key stays.
        var given = options?.IdempotencyKey is null ? (options ?? new CallOptions()) with { OnLateAnswer = late => ReleaseLateAsync(key, late) } : options;
        var answer = await caller.InvokeAsync(
            "register", given, cancellationToken, ("key", key), ("value", caller.ToValue(value)), ("leaseSeconds", leaseSeconds))
            .ConfigureAwait(false);
        return new RegistryLease(answer.Result.GetInt64(), answer.Field("expiresAtMs").AsTime()!.Value);
    }

    async Task<DateTimeOffset?> IRegistry.RefreshAsync(string key, long token, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync("refresh", options, cancellationToken, ("key", key), ("token", token), ("leaseSeconds", leaseSeconds)).ConfigureAwait(false);
        return answer.Field("expiresAtMs").AsTime();
    }

    async Task<bool> IRegistry.UnregisterAsync(string key, long token, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("unregister", options, cancellationToken, ("key", key), ("token", token)).ConfigureAwait(false)).Result.GetBoolean();

    async Task<Registration?> IRegistry.FindAsync(string key, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("find", options, cancellationToken, ("key", key)).ConfigureAwait(false);
        return answer.Field("token").AsLong() is { } token ? new Registration(key, answer.Result, token) { Format = answer.Format } : null;
    }

    async Task<RegistrationPage> IRegistry.ListAsync(string? prefix, string? after, long? limit, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync(
            "list", options, cancellationToken, ("prefix", Omitted.Read(prefix, "")), ("after", after), ("limit", limit))
            .ConfigureAwait(false);
        return new RegistrationPage([.. answer.Result.EnumerateArray().Select(ParseRegistration)], answer.Field("next").GetString());
    }

    private async Task ReleaseLateAsync(string key, CallResult late) =>
        await ((Task)((IRegistry)this).UnregisterAsync(key, late.Result.GetInt64())).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Registration ParseRegistration(JsonElement item) =>
        new(item.GetProperty("key").GetString()!, item.GetProperty("value"), item.GetProperty("token").GetInt64())
        {
            Format = caller.Format,
        };
}
