using Csmr.Client;

namespace Csmr.EndToEnd.Tests;

/// <summary>Calls of one Orleans client that travel together, when the process that takes them is killed.</summary>
[Collection(SharedCluster.Name)]
[Trait("Long", "chaos")]
public sealed class ClientBatchTests(SharedCluster shared)
{
    private const int Callers = 60;
    private const int CallsBefore = 1_500;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    // Orleans itself gives a call up after two minutes.
    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Session_TheGatewayIsKilled_EachCallIsExecutedOnce()
    {
        var cluster = await shared.GetWholeAsync();
        var gateway = cluster.Gateways[0];
        await using var client = await CsmrClient.ConnectAsync(
            new CsmrClientOptions { ClusterId = SharedCluster.Name, Gateways = [gateway.OrleansGateway] }, TestContext.Current.CancellationToken);
        var session = client.NewSession();
        var (answered, isOver, isUnderWay) = (0, false, new TaskCompletionSource());
        var callers = Enumerable.Range(0, Callers).Select(_ => Task.Run(async () =>
        {
            while (!Volatile.Read(ref isOver))
            {
                await session.InvokeAsync("add", new { key = "sum", amount = 1 }, new CallOptions { Timeout = Limit });
                if (Interlocked.Increment(ref answered) == CallsBefore)
                {
                    isUnderWay.SetResult();
                }
            }
        })).ToArray();
        await isUnderWay.Task.WaitAsync(Limit, TestContext.Current.CancellationToken);
        await gateway.KillAsync();
        await gateway.StartAsync();
        Volatile.Write(ref isOver, true);
        await Task.WhenAll(callers);

        var sum = await session.InvokeAsync("get", new { key = "sum" });
        Assert.Equal(answered, sum.ResultAs<int>());
    }

    /// <summary>The calls have far more time than the test: a caller that waits for an answer which cannot come would not end.</summary>
    [Fact]
    public async Task Client_OneOfTwoGatewaysIsKilled_ItsCallsEndAndTheOthersGoOn()
    {
        var cluster = await shared.GetWholeAsync();
        await using var client = await CsmrClient.ConnectAsync(
            new CsmrClientOptions { ClusterId = SharedCluster.Name, Gateways = [.. cluster.Gateways.Select(static gateway => gateway.OrleansGateway)], Timeout = TimeSpan.FromHours(1) },
            TestContext.Current.CancellationToken);
        var (answered, isOver) = (0, false);
        var callers = Enumerable.Range(0, Callers).Select(_ => Task.Run(async () =>
        {
            while (!Volatile.Read(ref isOver))
            {
                try
                {
                    await client.InvokeAsync("add", new { key = "tries", amount = 1 });
                    Interlocked.Increment(ref answered);
                }
                catch (Exception cause) when (cause is CsmrOutcomeUnknownException or CsmrUnavailableException)
                {
                    // It was under way, or no other connection was there yet.
                }
            }
        })).ToArray();

        // All calls go over one of them; nothing says which.
        foreach (var gateway in cluster.Gateways)
        {
            await UntilAnsweredAsync();
            await gateway.KillAsync();
            await UntilAnsweredAsync();
            await gateway.StartAsync();
            await cluster.WaitWholeAsync(Limit, TestContext.Current.CancellationToken);
        }

        Volatile.Write(ref isOver, true);
        await Task.WhenAll(callers).WaitAsync(EndLimit, TestContext.Current.CancellationToken);

        async Task UntilAnsweredAsync()
        {
            var enough = Volatile.Read(ref answered) + CallsBefore;
            while (Volatile.Read(ref answered) < enough)
            {
                await Task.Delay(20, TestContext.Current.CancellationToken); // pause: between two looks at a count
            }
        }
    }
}
