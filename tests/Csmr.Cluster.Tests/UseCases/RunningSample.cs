using System.Net;
using System.Text.Json;
using Csmr.Client.Rest;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>A manifest of <c>samples/compositions</c>, running on real silos, called over REST.</summary>
public sealed class RunningSample : IAsyncDisposable
{
    private RunningSample(SiloCluster cluster, RestHost rest) => (Cluster, Rest) = (cluster, rest);

    internal SiloCluster Cluster { get; }

    internal RestHost Rest { get; }

    /// <summary>Makes a .NET client over REST.</summary>
    internal CsmrRestClient NewClient() => new(new CsmrRestClientOptions { Address = Rest.Http.BaseAddress!.ToString(), Timeout = TimeSpan.FromSeconds(30) });

    /// <summary>Starts one.</summary>
    /// <param name="manifest">The file's name.</param>
    /// <param name="clock">The silos' time.</param>
    /// <returns>It, ready.</returns>
    public static Task<RunningSample> StartAsync(string manifest, TimeProvider? clock = null) => StartAsync(SamplePlan.OfManifest(manifest), clock);

    /// <summary>Kills the leader of a group.</summary>
    internal async Task KillLeaderAsync(string group)
    {
        await Cluster.UntilEveryReplicaFollowsAsync(group);
        await Cluster.KillSiloAsync(await Cluster.LeaderAsync(group));
    }

    /// <summary>Waits for the end of a checkpoint, a restore or a move.</summary>
    internal async Task RunJobAsync(string path, string arguments)
    {
        var job = (await CallAsync(path, arguments, HttpStatusCode.Accepted)).GetProperty("job").GetString();
        await Until.TrueAsync(async () => (await Rest.Http.GetStringAsync($"/v1/jobs/{job}")).Contains("\"done\"", StringComparison.Ordinal), $"{path} is done");
    }

    internal static async Task<RunningSample> StartAsync(Plan plan, TimeProvider? clock = null) =>
        await ServeAsync(await SiloCluster.StartAsync(plan, clock: clock is null ? null : _ => clock));

    /// <summary>Starts one with the product's time-outs, for a test that kills a silo.</summary>
    internal static async Task<RunningSample> StartForFailoverAsync(Plan plan) => await ServeAsync(await SiloCluster.StartForFailoverAsync(plan));

    private static async Task<RunningSample> ServeAsync(SiloCluster cluster) => new(cluster, await RestHost.OverAsync(cluster));

    /// <summary>Calls an operation that must be answered with 200.</summary>
    /// <param name="operation">Its name.</param>
    /// <param name="arguments">The JSON object of its arguments.</param>
    /// <param name="key">The idempotency key.</param>
    /// <returns>The answer.</returns>
    public Task<JsonElement> DoneAsync(string operation, string arguments, string? key = null) => CallAsync(operation, arguments, HttpStatusCode.OK, key);

    /// <summary>Calls an operation and gives its result as JSON text.</summary>
    /// <param name="operation">Its name.</param>
    /// <param name="arguments">The JSON object of its arguments.</param>
    /// <param name="key">The idempotency key.</param>
    /// <returns>The result.</returns>
    public async Task<string> ResultAsync(string operation, string arguments, string? key = null) =>
        (await DoneAsync(operation, arguments, key)).GetProperty("result").GetRawText();

    /// <summary>Calls an operation that must be refused, and gives the code.</summary>
    /// <param name="operation">Its name.</param>
    /// <param name="arguments">The JSON object of its arguments.</param>
    /// <param name="key">The idempotency key.</param>
    /// <returns>The code.</returns>
    public async Task<string> RefusedAsync(string operation, string arguments, string? key = null) =>
        (await CallAsync(operation, arguments, HttpStatusCode.Conflict, key)).GetProperty("code").GetString()!;

    /// <summary>Calls an operation.</summary>
    /// <param name="operation">Its name.</param>
    /// <param name="arguments">The JSON object of its arguments.</param>
    /// <param name="status">The status that must come.</param>
    /// <param name="key">The idempotency key.</param>
    /// <returns>The answer or problem.</returns>
    public async Task<JsonElement> CallAsync(string operation, string arguments, HttpStatusCode status, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/{operation}") { Content = Bodies.Json(arguments) };
        if (key is not null)
        {
            request.Headers.Add("Idempotency-Key", key);
        }

        using var response = await Rest.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == status, $"{operation}: {(int)response.StatusCode} {text}");
        using var json = JsonDocument.Parse(text);
        return json.RootElement.Clone();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Rest.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
