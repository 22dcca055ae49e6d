using System.Net;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Cluster.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>A real cluster executes a call, and the answer is lost on its way.</summary>
/// <param name="shared">The cluster.</param>
[Collection(nameof(ServedCluster))]
public sealed class LostAnswerTests(ServedCluster shared)
{
    private static readonly CallOptions Waiting = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>Aspire's service defaults add this handler to all HTTP clients of an application. It repeats POST too.</summary>
    [Fact]
    public async Task Write_ThatTheStandardHandlerRepeats_IsExecutedOnce()
    {
        var posts = 0;
        var services = new ServiceCollection();
        services.ConfigureHttpClientDefaults(static http => http.AddStandardResilienceHandler(static options => options.Retry.Delay = TimeSpan.Zero));
        services.AddCsmrRestClient(options => (options.Address, options.Timeout) = (shared.Address.ToString(), TimeSpan.FromMinutes(1)))
            .AddHttpMessageHandler(() => new Line((answer, _) => Task.FromResult(Interlocked.Increment(ref posts) == 1 ? new HttpResponseMessage(HttpStatusCode.BadGateway) : answer)));
        await using var provider = services.BuildServiceProvider();
        await provider.GetRequiredService<ICsmrCaller>().InvokeAsync("add", new { key = "aspire", amount = 100 }, cancellationToken: Stop);
        Assert.True(posts > 1);
        Assert.Equal(100, await ReadAsync("aspire"));
    }

    [Fact]
    public async Task Write_WhoseAnswersComeAfterTheTimeoutOfTheHttpClient_IsUnknown_AndExecutedOnce()
    {
        using var enough = new CancellationTokenSource();
        var executed = 0;
        using var http = new HttpClient(new Line(LoseAsync) { InnerHandler = new SocketsHttpHandler() }) { Timeout = TimeSpan.FromSeconds(1) };
        await using var client = new CsmrRestClient(http, new CsmrRestClientOptions { Address = $"{shared.Address},{shared.Address}", Timeout = TimeSpan.FromMinutes(1) });
        var failure = await Assert.ThrowsAsync<CsmrCanceledException>(() => client.InvokeAsync("add", new { key = "slow", amount = 100 }, cancellationToken: enough.Token));
        Assert.Equal(Certainty.Unknown, failure.Certainty);
        Assert.Equal(100, await ReadAsync("slow"));

        async Task<HttpResponseMessage> LoseAsync(HttpResponseMessage answer, CancellationToken timeout)
        {
            if (answer.IsSuccessStatusCode && Interlocked.Increment(ref executed) == 2)
            {
                await enough.CancelAsync();
            }

            return await new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(timeout);
        }
    }

    /// <summary>The job comes while the call waits, so a later try of the gateway gets it.</summary>
    [Theory]
    [InlineData("orleans", false)]
    [InlineData("orleans", true)]
    [InlineData("rest", false)]
    [InlineData("rest", true)]
    public async Task WaitingTake_WhoseAnswerIsLost_GetsTheSameJob(string transport, bool isSession)
    {
        var (queue, lost) = ($"lost-{transport}-{isSession}", 0);
        var proxy = new FakeProxy { Otherwise = async request => await shared.Cluster.Invoker.InvokeAsync(request) is var reply && IsLost(reply.Body) ? throw new IOException("lost") : reply };
        using var http = new HttpClient(new Line(async (answer, token) => IsLost(await answer.Content.ReadAsByteArrayAsync(token)) ? throw new IOException("lost") : answer)
        {
            InnerHandler = new SocketsHttpHandler(),
        });
        await using var rest = new CsmrRestClient(http, new CsmrRestClientOptions { Address = shared.Address.ToString() });
        await using var orleans = new CsmrClient(proxy, TimeSpan.FromMinutes(1), TimeProvider.System);
        var client = transport == "rest" ? (ICsmrCaller)rest : orleans;
        var (jobs, direct) = ((isSession ? client.NewSession() : client).Service<IJobQueue>("api"), shared.Orleans.Service<IJobQueue>("api"));

        var taking = jobs.TakeAsync(queue, leaseSeconds: 600, Waiting, Stop);
        await shared.UntilWaitingAsync(queue);
        await direct.EnqueueAsync(queue, "first", cancellationToken: Stop);
        await direct.EnqueueAsync(queue, "second", cancellationToken: Stop);

        var job = (await taking)!;
        Assert.Equal(("first", 1, true), (job.As<string>(), job.Attempt, lost > 1));
        Assert.Equal("second", (await direct.TakeAsync(queue, cancellationToken: Stop))!.As<string>());

        bool IsLost(byte[] answer) => answer.AsSpan().IndexOf("first"u8) >= 0 && Interlocked.Increment(ref lost) == 1;
    }

    /// <summary>Both may be under way at once, if the first gateway only seems to be gone.</summary>
    [Fact]
    public async Task WaitingTakes_WithOneKey_TakeOneJobTogether()
    {
        const string Take = """{"queue": "twins", "leaseSeconds": 600}""";
        var (jobs, takes) = (shared.Orleans.Service<IJobQueue>("api"), Enumerable.Range(0, 3).Select(_ => shared.Cluster.CallAsync("take", Take, "twins", 60_000, waitWhile: AnswerTag.None)).ToArray());
        await Until.TrueAsync(() => shared.Runner.FindWaiters(new GroupId("jobs"), "twins").Length == takes.Length, "all wait");
        for (var i = 0; i < takes.Length; i++)
        {
            await jobs.EnqueueAsync("twins", i, cancellationToken: Stop);
        }

        Assert.Single((await Task.WhenAll(takes)).Select(static reply => AnswerTag.Of(reply.Body)).Distinct());
        Assert.Equal(1, (await jobs.TakeAsync("twins", cancellationToken: Stop))!.As<int>());
    }

    /// <summary>A gateway was frozen with the first attempt, and goes on when the group may have dropped the answer.</summary>
    [Fact]
    public async Task Attempt_ThatArrivesAfterItsHour_IsNotExecuted()
    {
        var proxy = new FakeProxy { Otherwise = static _ => Task.FromResult(FakeProxy.Failed(CallStatus.Overloaded, Certainty.NotDone)) };
        await using var client = new CsmrClient(proxy, TimeSpan.FromMinutes(1), TimeProvider.System);
        client.Caller.GroupTimeMs -= NumberedKeys.LifeMs + 60_000;
        proxy.Description = "no description";
        await Assert.ThrowsAsync<CsmrUnavailableException>(() => client.InvokeAsync("add", new { key = "late", amount = 1 }, null, Stop));
        Assert.Equal(CallStatus.Expired, (await shared.Cluster.Invoker.InvokeAsync(proxy.Requests.Single(), null, Stop)).Status);
    }

    /// <summary>A session is the owner of its locks. A numbered key must not be.</summary>
    [Fact]
    public async Task Locks_TakenWithOneNumberedKey_ExcludeEachOther()
    {
        await shared.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = shared.Address.ToString(), Timeout = TimeSpan.FromMinutes(1) });
        Assert.True((await client.DescribeAsync(Stop)).GetProperty("numberedKeys").GetBoolean());
        client.Caller.Cluster.Learn();
        await Until.TrueAsync(() => client.Caller.Cluster.IsDescribed, "the client knows the cluster");
        var (first, second) = (await client.InvokeAsync("acquire", new { key = "numbered" }, null, Stop), await client.InvokeAsync("acquire", new { key = "numbered" }, null, Stop));
        Assert.Equal((true, false), (first.Result.GetBoolean(), second.Result.GetBoolean()));
        Assert.Equal($"{first.RequestId[..^1]}2", second.RequestId);
    }

    private async Task<int> ReadAsync(string key) => (await shared.Orleans.InvokeAsync("get", new { key }, cancellationToken: Stop)).ResultAs<int>();

    /// <summary>The way of the answers to calls.</summary>
    private sealed class Line(Func<HttpResponseMessage, CancellationToken, Task<HttpResponseMessage>> carry) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = await base.SendAsync(request, cancellationToken);
            return request.Method == HttpMethod.Post ? await carry(answer, cancellationToken) : answer;
        }
    }
}
