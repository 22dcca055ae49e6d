using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Client;

/// <summary>Follows every change of a store.</summary>
public static class CsmrChangeExtensions
{
    internal const string Operation = "$changes";

    private const int WaitSeconds = 10;

    private static readonly CallOptions Options = new() { OnlyReads = true, Timeout = TimeSpan.FromSeconds(WaitSeconds + 5) };
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } };
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns all keys of a store, and then each change, in order. If the cluster does not answer, for example during a restart, the method keeps retrying.</summary>
    /// <param name="caller">A client.</param>
    /// <param name="prefix">The prefix of the keys; not null. Leave it out for all keys.</param>
    /// <param name="after">The <see cref="StoreChange.Id"/> of the last event that the program has; null to begin with all keys, or <see
    /// cref="StoreChange.Now"/>.</param>
    /// <param name="store">A store that the manifest lists under <c>changes</c>; null if there is only one.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The events. The enumeration does not end by itself.</returns>
    /// <exception cref="CsmrException">The call is invalid, the service refuses it, or the client was disposed of.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public static async IAsyncEnumerable<StoreChange> FollowChangesAsync(
        this ICsmrCaller caller, string? prefix = "", string? after = null, string? store = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(caller);
        prefix = Omitted.Require(prefix);
        while (true)
        {
            StoreChange[] changes = [];
            try
            {
                var arguments = new { store, prefix, after, waitSeconds = WaitSeconds };
                (changes, after, _) = await caller.ReadChangesAsync(arguments, Options, cancellationToken).ConfigureAwait(false);
            }
            catch (CsmrException cause) when (cause is CsmrUnavailableException or CsmrOutcomeUnknownException && cause.InnerException is not ObjectDisposedException)
            {
                await Task.Delay(cause.RetryAfter ?? Pause, cancellationToken).ConfigureAwait(false);
            }

            foreach (var change in changes)
            {
                yield return change;
            }
        }
    }

    internal static async Task<ChangesPage> ReadChangesAsync(
        this ICsmrCaller caller, object arguments, CallOptions options, CancellationToken cancellationToken)
    {
        var page = await caller.InvokeAsync(Operation, arguments, options, cancellationToken).ConfigureAwait(false);
        var changes = page.Result.Deserialize<StoreChange[]>(Json)!.Select(change => change with { Format = page.Format });
        return new ChangesPage([.. changes], page.Field("next").GetString(), page.Json.TryGetProperty("more", out _));
    }
}

/// <summary>Some events, the id to go on with, and whether the gateway knows of further ones.</summary>
internal sealed record ChangesPage(StoreChange[] Changes, string? Next, bool HasMore);
