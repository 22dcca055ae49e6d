using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Calls;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Client;

/// <summary>What a call takes that waits goes to a client that is there and wants it.</summary>
public sealed class ClientWaitTests(ClientWaitTests.Shared shared) : IClassFixture<ClientWaitTests.Shared>
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: jobs, version: 1}
        services: {jobs: {machine: queue}}
        expose: [jobs]
        """;

    private static readonly CallOptions Patient = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) };

    [Fact]
    public async Task Job_PutInAfterAWaitingWasCancelled_IsTheNextWorkersFirstAttempt()
    {
        await using var client = new CsmrClient(shared.Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
        var jobs = client.Service<IJobQueue>();
        for (var i = 0; i < 5; i++)
        {
            using var tired = new CancellationTokenSource();
            var cancelled = jobs.TakeAsync("q", options: Patient, cancellationToken: tired.Token);
            await UntilWaitingAsync("q");
            await tired.CancelAsync();
            await Assert.ThrowsAsync<CsmrCanceledException>(() => cancelled);

            // Behind the one that was cancelled.
            var next = jobs.TakeAsync("q", options: Patient);
            await jobs.EnqueueAsync("q", i);
            var job = (await next)!;
            Assert.Equal((i, 1), (job.As<int>(), job.Attempt));
            Assert.True(await jobs.CompleteAsync("q", job));
        }
    }

    /// <summary>Such a client is killed, or its process stands still: it never says that it does not wait any more.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Job_ForWhichAClientWaitsThatIsGone_IsNotTakenForIt(bool isAnswered)
    {
        var queue = $"gone-{isAnswered}";
        var silo = shared.Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>();
        var gone = new GoneCaller(isAnswered);
        var waiting = silo.GetGrain<IProxyGrain>(0).InvokeAsync(new InvocationRequest
        {
            Operation = "take",
            Arguments = Encoding.UTF8.GetBytes($$"""{"queue": "{{queue}}"}"""),
            WaitWhile = AnswerTag.None,
            TimeoutMs = 60_000,
            Caller = silo.CreateObjectReference<IWaitingCaller>(gone).GetGrainId().ToString(),
            Wait = 7,
        });
        await using var client = new CsmrClient(silo);
        var jobs = client.Service<IJobQueue>();
        Assert.Equal(7, await gone.Asked.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));
        await jobs.EnqueueAsync(queue, "work");
        gone.MayAnswer.SetResult();
        Assert.True((await waiting).IsUnwanted);
        Assert.Equal(1, (await jobs.TakeAsync(queue, options: Patient))!.Attempt);
    }

    /// <summary>As with a silo of an older build, which goes on waiting.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Job_TakenForACallThatWasCancelled_IsGivenBack(bool isSession)
    {
        var proxy = new FakeProxy();
        await using var client = new CsmrClient(proxy, TimeSpan.FromSeconds(20), TimeProvider.System);
        var answer = new TaskCompletionSource<InvocationReply>();
        var isAsked = new TaskCompletionSource();
        var isGivenBack = new TaskCompletionSource<InvocationRequest>();
        proxy.Script.Enqueue(_ =>
        {
            isAsked.SetResult();
            return answer.Task;
        });
        proxy.Script.Enqueue(request =>
        {
            isGivenBack.SetResult(request);
            return Task.FromResult(Answer("""{"result":true,"isDead":false}"""));
        });
        using var tired = new CancellationTokenSource();
        var jobs = (isSession ? (ICsmrCaller)client.NewSession() : client).Service<IJobQueue>();
        var taking = jobs.TakeAsync("q", cancellationToken: tired.Token);
        await isAsked.Task;
        await tired.CancelAsync();
        await Assert.ThrowsAsync<CsmrCanceledException>(() => taking);
        answer.SetResult(Answer("""{"result":3,"body":"work","token":9,"attempt":1,"expiresAtMs":30000}"""));
        var given = await isGivenBack.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal("abandon", given.Operation);
        var arguments = JsonElement.Parse(given.Arguments);
        Assert.Equal(("q", 3, 9), (arguments.GetProperty("queue").GetString(), arguments.GetProperty("job").GetInt32(), arguments.GetProperty("token").GetInt32()));

        // Nobody has seen it: it must not be dead for that.
        Assert.False(arguments.GetProperty("countAttempt").GetBoolean());
    }

    /// <summary>One cluster for the tests that leave it as it is.</summary>
    public sealed class Shared : IAsyncLifetime
    {
        internal SiloCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));

        public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
    }

    /// <summary>A later call may overtake the first try of a call that waits.</summary>
    private Task UntilWaitingAsync(string queue) => Until.TrueAsync(
        () => shared.Cluster.ServicesOf("gateway").GetRequiredService<CallRunner>().FindWaiters(new GroupId("jobs"), queue).Length > 0,
        $"a call waits for {queue}");

    private static InvocationReply Answer(string body) => new() { Status = CallStatus.Done, Certainty = Certainty.Done, Body = Encoding.UTF8.GetBytes(body) };

    private sealed class GoneCaller(bool isAnswered) : IWaitingCaller
    {
        public TaskCompletionSource<long> Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The job comes while the silo asks, so the silo's next try would take it.</summary>
        public TaskCompletionSource MayAnswer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<bool> IsWaitingAsync(long wait)
        {
            Asked.TrySetResult(wait);
            await (isAnswered ? MayAnswer : new TaskCompletionSource()).Task;
            return false;
        }
    }
}
