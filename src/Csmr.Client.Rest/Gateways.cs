using System.Net.Http.Headers;

namespace Csmr.Client.Rest;

/// <summary>The addresses of the gateways. Requests go to one of them until it fails, and then to the next one. Thread-safe.</summary>
/// <param name="http">The HTTP client.</param>
/// <param name="addresses">The addresses, each with a slash at its end.</param>
/// <param name="apiKey">The key; null if there is none.</param>
internal sealed class Gateways(HttpClient http, Uri[] addresses, string? apiKey)
{
    private readonly AuthenticationHeaderValue? _access = string.IsNullOrWhiteSpace(apiKey) ? null : new AuthenticationHeaderValue("Bearer", apiKey.Trim());
    private int _current;

    /// <summary>The position of the gateway in use.</summary>
    public int Current => Volatile.Read(ref _current);

    public int Count => addresses.Length;

    /// <summary>The time after which the application's HTTP client gives a request up.</summary>
    public TimeSpan RequestMax => http.Timeout > TimeSpan.Zero ? http.Timeout : TimeSpan.MaxValue;

    /// <summary>Moves on from a gateway that has failed. Many requests may fail there together, and only the first of them moves on.</summary>
    /// <returns>The position behind it.</returns>
    public int Avoid(int gateway)
    {
        var next = (gateway + 1) % addresses.Length;
        Interlocked.CompareExchange(ref _current, next, gateway);
        return next;
    }

    /// <summary>Sends a request to one gateway.</summary>
    /// <returns>The complete answer.</returns>
    public async Task<HttpResponseMessage> SendAsync(int gateway, Func<Uri, HttpRequestMessage> create, CancellationToken cancellationToken)
    {
        using var request = create(addresses[gateway]);
        request.Headers.Authorization = _access ?? request.Headers.Authorization;
        return await http.SendAsync(request, HttpCompletionOption.ResponseContentRead, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads a path at one gateway after the other, until one answers. Each gets an equal part of the time.</summary>
    /// <param name="path">The path, without a slash at its beginning.</param>
    /// <param name="limit">The time for all gateways.</param>
    /// <param name="read">Reads an answer. It throws if the answer is of no use.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="CsmrException">No gateway has answered, or one has refused the request.</exception>
    public async Task<T> GetAsync<T>(string path, TimeSpan limit, Func<HttpResponseMessage, Task<T>> read, CancellationToken cancellationToken)
    {
        for (var (gateway, left) = (Current, Count - 1); ; (gateway, left) = (Avoid(gateway), left - 1))
        {
            using var part = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            part.CancelAfter(limit / Count);
            try
            {
                using var response = await SendAsync(gateway, address => new HttpRequestMessage(HttpMethod.Get, new Uri(address, path)), part.Token).ConfigureAwait(false);
                return await read(response).ConfigureAwait(false);
            }
            catch (Exception cause) when (cause is not CsmrInvalidCallException && !cancellationToken.IsCancellationRequested)
            {
                if (left == 0)
                {
                    throw new CsmrUnavailableException(Explain(cause).Message, cause);
                }
            }
        }
    }

    /// <summary>Says that no gateway was reached, with the last reason.</summary>
    public IOException Explain(Exception cause) =>
        new($"No gateway was reached at {string.Join(", ", addresses.Select(static address => address.ToString().TrimEnd('/')))}. {cause.GetBaseException().Message}", cause);
}
