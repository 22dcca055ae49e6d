using System.Collections.Concurrent;
using Csmr.Client;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>A work queue that is ordered by customer (<c>docs/use/services/queue.md</c>).</summary>
public sealed class CustomerWorkTests
{
    [Fact]
    public async Task Jobs_OfOneCustomer_AreDoneInOrder_AlsoIfAttemptsFail()
    {
        const int Tasks = 12;
        string[] customers = ["anna", "ben", "carl", "dora"];
        var stop = TestContext.Current.CancellationToken;
        await using var sample = await RunningSample.StartAsync("customer-work.yaml");
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await using var client = sample.NewClient();
        foreach (var task in Enumerable.Range(0, Tasks))
        {
            await Task.WhenAll(customers.Select(customer => client.InvokeAsync("submit", new { customer, task, priority = task % 3 }, cancellationToken: stop)));
        }

        var (queue, done) = (client.Service<IJobQueue>(), new ConcurrentQueue<Work>());
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Until.TrueAsync(WorkAsync, "all jobs are done")));
        Assert.All(customers, customer => Assert.Equal(Enumerable.Range(0, Tasks), done.Where(work => work.Customer == customer).Select(static work => work.Task)));

        async Task<bool> WorkAsync()
        {
            var jobs = (await queue.TakeManyAsync("work", 3, 600, cancellationToken: stop)).ToLookup(static job => job.Attempt == 1 && job.Job % 5 == 0);
            await Task.WhenAll(jobs[true].Select(job => queue.FailAsync("work", job, "try again", cancellationToken: stop)));
            jobs[false].ToList().ForEach(job => done.Enqueue(job.As<Work>()!));
            Assert.DoesNotContain(false, await queue.CompleteManyAsync("work", [.. jobs[false]], cancellationToken: stop));
            return done.Count >= Tasks * customers.Length;
        }
    }

    private sealed record Work(string Customer, int Task);
}
