using System.Text.Json;
using Csmr.Client;
using Microsoft.Extensions.Configuration;

namespace Csmr.Extensions;

/// <summary>Follows the keys of a store with a prefix. The application keeps its last settings while the cluster is away.</summary>
internal sealed class CsmrConfigurationProvider(ICsmrCaller client, bool ownsClient, string prefix, CsmrConfigurationOptions options)
    : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _following;

    /// <summary>Waits for the first settings. A later call does nothing, because the settings are current.</summary>
    public override void Load()
    {
        if (_following is not null)
        {
            return;
        }

        _following = Task.Run(KeepFollowingAsync, CancellationToken.None);
        try
        {
            Blocking.Run(StartAsync);
        }
        catch (Exception cause) when (options.IsOptional && cause is CsmrUnavailableException or TimeoutException)
        {
            _loaded.TrySetResult();
            Report(cause);
        }
        catch (Exception cause) when (cause is CsmrException or TimeoutException)
        {
            Dispose();
            throw new InvalidOperationException($"The settings cannot be read from the store '{options.Service}'. {cause.Message}", cause);
        }
    }

    public void Dispose()
    {
        _end.Cancel();
        if (ownsClient)
        {
            ((IDisposable)client).Dispose();
        }
    }

    public override string ToString() => $"CSMR store '{options.Service}', prefix '{prefix}'";

    private async Task StartAsync()
    {
        // A follower waits for the cluster silently. This read fails with the reason.
        await client.NewSession().Service<IKeyValueStore>(options.Service)
            .GetAsync("-", new CallOptions { Timeout = options.StartTimeout }, _end.Token).ConfigureAwait(false);
        await _loaded.Task.WaitAsync(options.StartTimeout, _end.Token).ConfigureAwait(false);
    }

    private async Task KeepFollowingAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                await FollowAsync().ConfigureAwait(false);
            }
            catch (Exception cause)
            {
                if (_end.IsCancellationRequested || _loaded.TrySetException(cause) || cause.InnerException is ObjectDisposedException)
                {
                    return;
                }

                Report(cause);
                await Task.Delay(RetryPause, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task FollowAsync()
    {
        var values = new SortedDictionary<string, JsonElement>(StringComparer.Ordinal);
        var isSynced = false;
        var isWhole = false;
        var changes =
            client.FollowChangesAsync(prefix, store: options.Service, cancellationToken: _end.Token).GetAsyncEnumerator(_end.Token);
        await using var ending = changes.ConfigureAwait(false);
        while (true)
        {
            // The changes of one page make one reload. A mark says whether they end with a whole call.
            var next = changes.MoveNextAsync();
            if (!next.IsCompletedSuccessfully && isWhole)
            {
                Publish(values);
            }

            await next.ConfigureAwait(false);
            var change = changes.Current;
            Apply(values, change);
            isSynced = change.Type == StoreChangeType.Synced || (isSynced && change.Type != StoreChangeType.Reset);
            isWhole = isSynced && (change.Type == StoreChangeType.Synced || change.IsLast);
        }
    }

    private void Apply(SortedDictionary<string, JsonElement> values, StoreChange change)
    {
        switch (change.Type)
        {
            case StoreChangeType.Reset:
                values.Clear();
                break;
            case StoreChangeType.Put:
                values[change.Key[prefix.Length..]] = change.Value.Clone();
                break;
            case StoreChangeType.Delete or StoreChangeType.Expire:
                values.Remove(change.Key[prefix.Length..]);
                break;
        }
    }

    private void Publish(SortedDictionary<string, JsonElement> values)
    {
        var settings = SettingNames.Flatten(values);
        var isChanged = settings.Count != Data.Count || settings.Except(Data).Any();
        Data = settings;
        if (!_loaded.TrySetResult() && isChanged)
        {
            try
            {
                OnReload();
            }
            catch (Exception cause)
            {
                // The application's listeners throw, for example if its options are invalid.
                Report(cause);
            }
        }
    }

    private void Report(Exception cause) => options.OnError?.Invoke(cause);
}
