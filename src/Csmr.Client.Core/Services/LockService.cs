using System.Globalization;
using System.Text.Json;

namespace Csmr.Client;

/// <inheritdoc cref="ILockService"/>
internal sealed class LockService(ServiceCaller caller) : ILockService
{
    /// <summary>The caller; null if it does not finish calls before it closes.</summary>
    public IClosingCaller? Owner => caller.Owner;

    async Task<LockGrant> ILockService.AcquireAsync(
        string key, string? owner, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        owner = Omitted.Read(owner);

        // Without an owner's name, only this call can release the lock. With a name, another task may share it.
        var given = options ?? new CallOptions();
        given = owner is null && given.IdempotencyKey is null && !caller.IsSession ? given with { OnLateAnswer = late => ReleaseLateAsync(key, late) } : given;
        return ParseGrant(await caller.InvokeAsync("acquire", given, cancellationToken, ("key", key), ("owner", owner), ("leaseSeconds", leaseSeconds)).ConfigureAwait(false));
    }

    async Task<IReadOnlyList<LockGrant>> ILockService.AcquireAllAsync(
        IReadOnlyCollection<string> keys, string? owner, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(keys);
        owner = Omitted.Read(owner);
        if (keys.Count == 0)
        {
            return [];
        }

        var transaction = caller.NewTransaction();
        foreach (var (index, key) in keys.Index())
        {
            var id = GetStepId(index);
            transaction.Call(id, caller.GetName("acquire"), ServiceCaller.WithoutNulls(("key", key), ("owner", owner), ("leaseSeconds", leaseSeconds)), require: $"${id}.ok");
        }

        var given = (options ?? new CallOptions()) with { Service = null };
        given = owner is null && given.IdempotencyKey is null && !caller.IsSession ? given with { OnLateAnswer = late => ReleaseLateAsync(keys, late) } : given;
        try
        {
            var service = options?.Service is { } named ? _ => Task.FromResult<string?>(named) : caller.FindServiceOf("acquire");
            return ParseGrants(await transaction.RunInAsync(service, given, cancellationToken).ConfigureAwait(false), keys.Count);
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == CsmrTransaction.NotMet)
        {
            return [];
        }
    }

    async Task<bool> ILockService.ReleaseAsync(string key, string? owner, long? token, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync(
            "release", options, cancellationToken, ("key", key), ("owner", Omitted.Read(owner)), ("token", Omitted.Read(token)))
            .ConfigureAwait(false);
        return answer.Result.GetBoolean();
    }

    async Task<LockGrant> ILockService.RenewAsync(
        string key, string? owner, long? leaseSeconds, long? token, CallOptions? options, CancellationToken cancellationToken) =>
        ParseGrant(await caller.InvokeAsync(
            "renew", options, cancellationToken, ("key", key), ("owner", Omitted.Read(owner)), ("leaseSeconds", leaseSeconds),
            ("token", Omitted.Read(token))).ConfigureAwait(false));

    async Task<bool> ILockService.CheckAsync(string key, long token, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("check", options, cancellationToken, ("key", key), ("token", token)).ConfigureAwait(false);
        return answer.Result.GetBoolean();
    }

    async Task<LockHolder> ILockService.QueryAsync(string key, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("query", options, cancellationToken, ("key", key)).ConfigureAwait(false);
        return new LockHolder(
            answer.Result.GetBoolean(), answer.Field("owner").GetString(), answer.Field("token").AsLong(), answer.Field("expiresAtMs").AsTime());
    }

    async Task<LockGrant> ILockService.ClaimAsync(string key, string owner, LockMode mode, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(mode);
        var answer = await caller.InvokeAsync(
            "claim", options, cancellationToken, ("key", key), ("owner", owner), ("leaseSeconds", leaseSeconds), mode.Places is { } places ? ("places", places) : ("shared", true)).ConfigureAwait(false);
        return new LockGrant(answer.Field("isHeld").GetBoolean(), answer.Result.GetInt64(), answer.Field("expiresAtMs").AsTime());
    }

    IAsyncEnumerable<ListedLock> ILockService.ListAsync(string? prefix, CallOptions? options, CancellationToken cancellationToken) =>
        caller.ReadPagesAsync(
            "list", ("prefix", Omitted.Read(prefix, "")), static (item, _) => ParseListed(item), options, cancellationToken);

    async Task<IReadOnlyList<LockClaim>> ILockService.ListClaimsAsync(string key, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("claims", options, cancellationToken, ("key", key)).ConfigureAwait(false);
        return [.. answer.Result.EnumerateArray().Select(ParseClaim)];
    }

    private static ListedLock ParseListed(JsonElement item) => new(
        item.GetProperty("key").GetString()!,
        item.GetProperty("owner").GetString(),
        item.GetProperty("token").GetInt64(),
        item.GetProperty("expiresAtMs").AsTime());

    private static LockClaim ParseClaim(JsonElement item) => new(
        item.GetProperty("owner").GetString(),
        item.GetProperty("token").GetInt64(),
        item.GetProperty("isHeld").GetBoolean(),
        item.GetProperty("places").AsLong(),
        item.GetProperty("expiresAtMs").AsTime());

    private async Task ReleaseLateAsync(string key, CallResult late)
    {
        if (ParseGrant(late) is { IsHeld: true, Token: { } token })
        {
            await ((Task)((ILockService)this).ReleaseAsync(key, token: token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReleaseLateAsync(IReadOnlyCollection<string> keys, CallResult late)
    {
        foreach (var (key, grant) in keys.Zip(ParseGrants(late, keys.Count)))
        {
            await ((Task)((ILockService)this).ReleaseAsync(key, token: grant.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static LockGrant ParseGrant(CallResult answer) => ParseGrant(answer.Json);

    private static LockGrant ParseGrant(JsonElement answer) =>
        new(answer.GetProperty("result").GetBoolean(), answer.GetProperty("token").AsLong(), answer.GetProperty("expiresAtMs").AsTime());

    private static LockGrant[] ParseGrants(CallResult answer, int count) => [.. Enumerable.Range(0, count).Select(index => ParseGrant(answer.Result.GetProperty(GetStepId(index))))];

    private static string GetStepId(int index) => string.Create(CultureInfo.InvariantCulture, $"lock-{index + 1}");
}
