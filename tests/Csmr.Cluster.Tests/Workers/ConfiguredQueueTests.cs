using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>Clients and workers meet a queue with settings of its own.</summary>
public sealed class ConfiguredQueueTests : ClockedCluster
{
    [Theory]
    [InlineData("settings: {attemptsMax: 10}", "csmr call configure-queue queue=NAME attemptsMax=10")]
    [InlineData("durability: memory", "copy the data into it")]
    public void ChangedManifest_GetsTheAdviceThatHelps(string changed, string advice)
    {
        var now = Read(Manifest.Replace("settings: {attemptsMax: 4}", changed, StringComparison.Ordinal));
        Assert.EndsWith(advice, Read(Manifest).Advise(now), StringComparison.Ordinal);

        static GroupProperties Read(string manifest)
        {
            var group = SamplePlan.OfText(manifest).Group(new GroupId("jobs"))!;
            return GroupProperties.FromPlan(group, group.Shards[0]);
        }
    }

    [Fact]
    public async Task Client_ChangesAndReadsEachSetting()
    {
        var change = new QueueSettingsChange { LeaseSecondsDefault = 1, AttemptsMax = 2, JobsMax = 3, DeadMax = 5, BodyBytesMax = 70_000 };
        Assert.Equal(new QueueSettings(1, 2, 3, 5, 70_000), await Jobs.ConfigureAsync("mail", change));
        await Jobs.ConfigureAsync("mail", new() { AttemptsMax = 0 });
        Assert.Equal(new QueueSettings(1, 4, 3, 5, 70_000), await Jobs.GetSettingsAsync("mail"));
        Assert.True((await Jobs.EnqueueAsync("mail", new string('a', 69_000))).IsNew);
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Jobs.ConfigureAsync("mail", new() { AttemptsMax = -1 }));
    }

    [Fact]
    public async Task Transaction_WithABodyAboveTheQueuesOwnLimit_IsRolledBackWithItsSettings()
    {
        var steps = Cluster.NewTransaction()
            .Call("note", "put", new { key = "a", value = 1 })
            .Call("limit", "configure-queue", new { queue = "mail", bodyBytesMax = 2 })
            .Call("add", "enqueue", new { queue = "mail", body = 123 });

        Assert.Equal("queue.body-too-large", (await Assert.ThrowsAsync<CsmrRefusedException>(() => steps.RunAsync())).Code);
        Assert.Equal(65_536, (await Jobs.GetSettingsAsync("mail")).BodyBytesMax);
        Assert.Null(await Store.GetAsync("a"));
    }

    [Theory]
    [InlineData(false, 600, 30, 30)]
    [InlineData(true, 600, 90, 600)]
    [InlineData(true, 1, 90, 2)]
    public async Task Worker_FollowsAChangedLease_OnlyWithItsOption(bool usesQueueLease, long changed, double first, double second)
    {
        var leases = new ConcurrentQueue<double>();
        var go = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Jobs.ConfigureAsync("mail", new() { LeaseSecondsDefault = 90 });
        await Jobs.EnqueueAsync("mail", 1);
        await Jobs.EnqueueAsync("mail", 2);
        await using var application =
            await HandlerApplication.WorkAsync<int>(Cluster, HandleAsync, options => options.UsesQueueLease = usesQueueLease);
        await Until.TrueAsync(() => leases.Count == 1, "the first job runs");

        await Jobs.ConfigureAsync("mail", new() { LeaseSecondsDefault = changed });
        Pass(10);
        go.SetResult();
        await UntilJobsAsync();
        Assert.Equal([first, second], leases);

        async Task HandleAsync(CsmrJob<int> job, CancellationToken token)
        {
            var found = await Jobs.FindAsync("mail", job.Number, cancellationToken: token);
            leases.Enqueue((found!.Until!.Value - Time.GetUtcNow()).TotalSeconds);
            await go.Task.WaitAsync(token);
        }
    }
}
