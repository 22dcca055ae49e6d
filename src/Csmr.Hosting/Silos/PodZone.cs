using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Reads the zone of this pod from Kubernetes, which writes it beside the pod's address into the endpoints of a service.
/// A server whose zone is unknown starts all the same.
/// </summary>
/// <param name="account">The directory with the pod's token, its namespace and the authority of the API.</param>
/// <param name="environment">Reads an environment variable.</param>
internal sealed class PodZone(string account, Func<string, string?> environment)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static PodZone OfThisProcess { get; } = new("/var/run/secrets/kubernetes.io/serviceaccount", Environment.GetEnvironmentVariable);

    /// <summary>The longest wait. A new pod is listed a moment after it has got its address.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Finds the zone.</summary>
    /// <returns>Null if the pod's host has no zone, or after a warning.</returns>
    public async Task<string?> FindAsync(string service, IPAddress address, TextWriter warnings, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        var reason = "the Kubernetes API does not answer. Check the network policy";
        try
        {
            using var http = Connect();
            var space = Uri.EscapeDataString(Read("namespace"));
            var selector = Uri.EscapeDataString($"kubernetes.io/service-name={service}");
            var path = new Uri($"/apis/discovery.k8s.io/v1/namespaces/{space}/endpointslices?labelSelector={selector}", UriKind.Relative);
            while (true)
            {
                try
                {
                    if (FindEndpoint(JsonElement.Parse(await http.GetStringAsync(path, limit.Token)), address) is { } endpoint)
                    {
                        return endpoint.TryGetProperty("zone", out var zone) ? zone.GetString() : null;
                    }

                    reason = $"the service {service} does not list the address {address}. It needs publishNotReadyAddresses";
                }
                catch (Exception error) when (error is HttpRequestException or SocketException)
                {
                    // Also 403 is tried again, because the role may be made after the pod.
                    reason = error is HttpRequestException { StatusCode: HttpStatusCode.Forbidden }
                        ? "the pod's account may not list endpointslices"
                        : error.Message;
                }

                await Task.Delay(Pause, limit.Token);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException or JsonException)
        {
            reason = error.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The last reason counts.
        }

        await warnings.WriteLineAsync($"The zone of this server is unknown: {reason.TrimEnd('.')}. The balancer cannot spread its replicas "
            + "over zones. Correct this and restart the server, or give --zone");
        return null;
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
        };
    }

    private string Read(string file) => File.ReadAllText(Path.Combine(account, file)).Trim();
}
