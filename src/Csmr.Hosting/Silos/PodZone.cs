using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Reads the zone of this pod from Kubernetes, which writes it beside the pod's address into the endpoints of a service.
/// A server whose zone is unknown starts all the same, and keeps asking: after the failure of a zone, the API may return last.
/// </summary>
/// <param name="account">The directory with the pod's token, its namespace and the authority of the API.</param>
/// <param name="environment">Reads an environment variable.</param>
internal sealed class PodZone(string account, Func<string, string?> environment)
{
    private const string NoAnswer = "the Kubernetes API does not answer. Check the network policy";

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    private volatile string _reason = NoAnswer;
    private volatile string? _zone;

    public static PodZone OfThisProcess => new("/var/run/secrets/kubernetes.io/serviceaccount", Environment.GetEnvironmentVariable);

    /// <summary>The longest wait at the start. A new pod is listed a moment after it has got its address.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Waits for the zone until <see cref="Limit"/>, and warns if it is still unknown then.</summary>
    /// <returns>Gives the zone; null while it is unknown, and if the pod's host has none.</returns>
    public async Task<Func<string?>> ReadAsync(string service, IPAddress address, TextWriter warnings, CancellationToken stop)
    {
        string? trouble = null;
        try
        {
            await AskUntilListedAsync(service, address, stop).WaitAsync(Limit, stop);
        }
        catch (TimeoutException)
        {
            trouble = $"{_reason.TrimEnd('.')}. The server keeps asking. Until then, the balancer cannot spread its replicas over zones";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException or JsonException)
        {
            trouble = $"{error.Message.TrimEnd('.')}. The balancer cannot spread its replicas over zones. "
                + "Correct this and restart the server, or give --zone";
        }

        if (trouble is not null)
        {
            await warnings.WriteLineAsync($"The zone of this server is unknown: {trouble}", CancellationToken.None);
        }

        return () => _zone;
    }

    private async Task AskUntilListedAsync(string service, IPAddress address, CancellationToken stop)
    {
        var selector = Uri.EscapeDataString($"kubernetes.io/service-name={service}");
        for (var pause = FirstPause; ; pause = pause * 1.5 < PauseMax ? pause * 1.5 : PauseMax)
        {
            // Kubernetes renews the token, so each request reads it again.
            using var http = Connect();
            var path = $"/apis/discovery.k8s.io/v1/namespaces/{Uri.EscapeDataString(Read("namespace"))}/endpointslices";
            try
            {
                var slices = await http.GetStringAsync(new Uri($"{path}?labelSelector={selector}", UriKind.Relative), stop);
                if (FindEndpoint(JsonElement.Parse(slices), address) is { } endpoint)
                {
                    _zone = endpoint.TryGetProperty("zone", out var zone) ? zone.GetString() : null;
                    return;
                }

                _reason = $"the service {service} does not list the address {address}. It needs publishNotReadyAddresses";
            }
            catch (Exception error) when (error is HttpRequestException or SocketException or { InnerException: TimeoutException })
            {
                // Also 403 is tried again, because the role may be made after the pod.
                _reason = error switch
                {
                    HttpRequestException { StatusCode: HttpStatusCode.Forbidden } => "the pod's account may not list endpointslices",
                    OperationCanceledException => NoAnswer,
                    _ => error.Message,
                };
            }

            await Task.Delay(pause, stop);
        }
    }

    private static JsonElement? FindEndpoint(JsonElement slices, IPAddress address) => List(slices, "items")
        .SelectMany(static slice => List(slice, "endpoints"))
        .Where(endpoint => List(endpoint, "addresses")
        .Any(text => IPAddress.TryParse(text.GetString(), out var its) && its.Equals(address)))
        .Cast<JsonElement?>()
        .FirstOrDefault();

    private static JsonElement[] List(JsonElement owner, string name) =>
        owner.TryGetProperty(name, out var list) && list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray()] : [];

    private HttpClient Connect()
    {
        if (environment("KUBERNETES_SERVICE_HOST") is not { Length: > 0 } host
            || !ushort.TryParse(environment("KUBERNETES_SERVICE_PORT"), out var port))
        {
            throw new IOException("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set, so this is no pod");
        }

        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPem(Read("ca.crt"));
        var token = new AuthenticationHeaderValue("Bearer", Read("token"));
        return new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = policy } })
        {
            BaseAddress = new UriBuilder(Uri.UriSchemeHttps, host, port).Uri,
            DefaultRequestHeaders = { Authorization = token },
            Timeout = TimeSpan.FromSeconds(10),
        };
    }

    private string Read(string file) => File.ReadAllText(Path.Combine(account, file)).Trim();
}
