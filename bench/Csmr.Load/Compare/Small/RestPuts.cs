using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;

namespace Csmr.Load.Compare.Small;

/// <summary>Puts over HTTP that may fail. Each one that is under way has a connection of its own.</summary>
internal sealed class RestPuts(Uri url, Func<string, object> body) : IDisposable
{
    // .NET ends with "Out of memory" if sockets take all files that the process may open.
    private const int ConnectionsMax = 10_000;

    private readonly HttpClient _http = new(new SocketsHttpHandler { MaxConnectionsPerServer = ConnectionsMax })
    {
        Timeout = FixedRate.Patience,
    };

    public static RestPuts ToCsmr(Uri server, int valueBytes = 100) =>
        new(new Uri(server, "/v1/put"), key => new { key, value = new string('v', valueBytes) });

    public static RestPuts ToEtcd(Uri member) =>
        new(new Uri(member, "/v3/kv/put"), static key => new { key = Encoding.UTF8.GetBytes(key), value = new byte[100] });

    /// <summary>Puts one of 1,000 keys.</summary>
    /// <returns>The status; null if there was no answer in time.</returns>
    public async Task<HttpStatusCode?> PutAsync(int number)
    {
        try
        {
            using var answer = await _http.PostAsJsonAsync(url, body($"key-{number % 1000}"));
            return answer.StatusCode;
        }
        catch (Exception cause) when (cause is HttpRequestException or SocketException or TaskCanceledException)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();
}
