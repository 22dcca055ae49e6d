using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.UseCases;

namespace Csmr.Cluster.Tests.Client;

/// <summary>The order of claims is replicated state (F1).</summary>
public sealed class FairLockTests
{
    [Fact]
    public async Task Clients_GetTheLockInTheOrderOfTheirClaims_AlsoAfterAFailover()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var sample = await RunningSample.StartForFailoverAsync(SamplePlan.OfText("{apiVersion: csmr/v3, kind: Composition, metadata: {name: fair}, services: {locks: {machine: lock}}, expose: [locks]}"));
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await using var client = sample.NewClient();
        var (locks, order, turns) = (client.Service<ILockService>(), new List<int>(), new List<Task>());
        await using (await locks.HoldAsync("door", cancellationToken: stop))
        {
            foreach (var number in Enumerable.Range(0, 8))
            {
                turns.Add(TakeTurnAsync(number));
                await Until.TrueAsync(async () => (await sample.DoneAsync("claims", """{"key": "door"}""")).GetProperty("result").GetArrayLength() == number + 2, "the claim waits");
            }

            await sample.KillLeaderAsync("locks");
            Assert.Empty(order);
        }

        await Task.WhenAll(turns);
        Assert.Equal(Enumerable.Range(0, 8), order);

        async Task TakeTurnAsync(int number)
        {
            await using var held = await locks.HoldInTurnAsync("door", cancellationToken: stop);
            order.Add(number);
        }
    }
}
