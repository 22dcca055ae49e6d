using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Csmr.Load;

/// <summary>One kind of call in a measurement.</summary>
/// <param name="Name">For the table.</param>
/// <param name="Next">Makes a client's next call: operation and arguments.</param>
public sealed record CallKind(string Name, Func<Random, (string Operation, object Arguments)> Next)
{
    /// <summary>The status of each answer. Another one ends the measurement.</summary>
    public HttpStatusCode Status { get; init; } = HttpStatusCode.OK;

    /// <summary>Whether each call has an idempotency key.</summary>
    public bool IsKeyed { get; init; }
}

/// <summary>A closed loop of calls of a composition's operations over REST, any operation with any arguments.</summary>
/// <param name="url">The server.</param>
public sealed class RestLoop(Uri url) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler()) { BaseAddress = url };

    /// <summary>Measures one kind of call.</summary>
    /// <param name="kind">The kind.</param>
    /// <param name="clients">How many clients.</param>
    /// <param name="time">How long.</param>
    /// <param name="beside">Calls that are made beside them and not measured.</param>
    /// <param name="besideShare">How many of those for each measured one.</param>
    /// <returns>What it gave.</returns>
    public Task<Measured> MeasureAsync(CallKind kind, int clients, TimeSpan time, CallKind? beside = null, double besideShare = 0)
    {
        ArgumentNullException.ThrowIfNull(kind);
        var owed = 0.0;
        var gate = new Lock();
        return ClosedLoop.RunAsync(
            clients,
            time,
            (_, random) => CallAsync(kind, random),
            beside is null ? null : (_, random) => IsDue() ? CallAsync(beside, random) : ValueTask.CompletedTask);

        bool IsDue()
        {
            lock (gate)
            {
                owed += besideShare;
                if (owed < 1)
                {
                    return false;
                }

                owed--;
                return true;
            }
        }
    }

    /// <summary>Counts the log entries of all groups since they were formed.</summary>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The number.</returns>
    public async Task<long> CountEntriesAsync(CancellationToken cancellationToken)
    {
        using var groups = JsonDocument.Parse(await _http.GetStringAsync(new Uri("/v1/groups", UriKind.Relative), cancellationToken));
        return groups.RootElement.GetProperty("groups").EnumerateArray()
            .Sum(static group => group.GetProperty("replicas").EnumerateArray().Max(static replica => replica.TryGetProperty("lastSlot", out var slot) ? slot.GetInt64() : 0));
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async ValueTask CallAsync(CallKind kind, Random random)
    {
        var (operation, arguments) = kind.Next(random);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/{operation}") { Content = JsonContent.Create(arguments) };
        if (kind.IsKeyed)
        {
            request.Headers.Add("Idempotency-Key", Guid.NewGuid().ToString("N"));
        }

        using var answer = await _http.SendAsync(request);
        if (answer.StatusCode != kind.Status)
        {
            throw new InvalidOperationException($"{operation}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
        }
    }
}
