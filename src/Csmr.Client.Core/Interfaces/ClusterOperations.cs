using System.Text.Json;

namespace Csmr.Client;

/// <summary>The operations that a cluster describes. They are loaded when an interface needs them. Thread-safe.</summary>
/// <param name="describe">Loads the JSON of <c>GET /v1/operations</c>.</param>
/// <param name="timeout">The client's time for a call.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterOperations(Func<Task<byte[]>> describe, TimeSpan timeout, TimeProvider time)
{
    private readonly Lock _lock = new();
    private Task<ILookup<string, DescribedOperation>>? _loading;
    private long _loadingSince;
    private volatile ILookup<string, DescribedOperation>? _known;

    /// <summary>The operations by their names, as they were last loaded; null if they are not.</summary>
    public ILookup<string, DescribedOperation>? Known => _known;

    /// <summary>Whether the cluster has further operations, which this client may not call.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Asks a gateway, until one answers or the time of a call is over.</summary>
    /// <returns>The operations; null if the gateway does not show them to this client.</returns>
    public async Task<ILookup<string, DescribedOperation>?> LoadAsync(CallOptions? options, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(CallOptions.GetTimeout(options, timeout), time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        Exception? failure = null;
        while (!over.IsCancellationRequested && failure?.GetBaseException() is not ObjectDisposedException)
        {
            var loading = JoinLoadingAsync();
            try
            {
                var loaded = await loading.WaitAsync(RetryOptions.Default.TryTimeout, time, over.Token).ConfigureAwait(false);
                return loaded.Count > 0 ? loaded : null;
            }
            catch (Exception cause)
            {
                failure = over.IsCancellationRequested ? failure : cause;
            }

            await Task.Delay(LeaseKeeper.RetryPause, time, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw cancellationToken.IsCancellationRequested
            ? new CsmrCanceledException(Certainty.NotDone, cancellationToken)
            : new CsmrUnavailableException(
                $"The call was not sent, because no gateway has described its operation. {failure?.Message ?? "The time is over."}",
                failure);
    }

    // Calls that begin together share one request, unless its gateway is silent.
    private Task<ILookup<string, DescribedOperation>> JoinLoadingAsync()
    {
        lock (_lock)
        {
            if (_loading is not { IsCompleted: false } || time.GetElapsedTime(_loadingSince) > RetryOptions.Default.TryTimeout)
            {
                (_loadingSince, _loading) = (time.GetTimestamp(), ReadAsync());
            }

            return _loading;
        }
    }

    private async Task<ILookup<string, DescribedOperation>> ReadAsync()
    {
        var json = JsonElement.Parse(await describe().ConfigureAwait(false));
        IsPartial = json.TryGetProperty("partial", out _);
        var loaded = json.GetProperty("operations").Deserialize<DescribedOperation[]>(JsonArguments.Options)!
            .ToLookup(static one => one.Name, StringComparer.Ordinal);
        _known = loaded.Count > 0 ? loaded : null;
        return loaded;
    }
}

/// <summary>The parts of an operation's description that an interface must fit.</summary>
internal sealed record DescribedOperation(
    string Name, string Service, string? Removed, DescribedValue[] Arguments, DescribedValue[] Answer, DescribedRefusal[]? Refusals = null)
{
    /// <summary>The entities of its service; null unless the list is partial.</summary>
    public string[]? Entities { get; init; }

    /// <summary>Whether it runs a method of a user's class. Each of those declares this refusal.</summary>
    public bool IsOfClass => Array.Exists(Refusals ?? [], static refusal => refusal.Code == "entity.invalid-argument");
}

/// <summary>A refusal that an operation declares.</summary>
internal sealed record DescribedRefusal(string Code);

/// <summary>An argument, a field, or the elements of a list. Elements have no name.</summary>
internal sealed record DescribedValue(
    string Name, string Type, DescribedValue? Element, DescribedValue[]? Fields, bool Optional, bool Nullable, string? Schema = null);
