using System.Text;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>A limit for the number of checkpoints never costs the one that is being restored.</summary>
public sealed class RetentionTests
{
    [Fact]
    public async Task Checkpoint_ThatIsRestored_IsDeletedNeitherByTheSavedStateNorByAnotherCheckpoint()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), silo => silo.Services.Configure<CheckpointOptions>(static kept => kept.KeptMax = 2));

        // Another silo than the keeper is asked.
        var checkpoints = cluster.ServicesOf("n1").GetRequiredService<IClusterCheckpoints>();
        foreach (var day in new[] { "monday", "tuesday" })
        {
            await cluster.CallAsync("put", $$"""{"key": "day", "value": "{{day}}"}""");
            await DoneAsync(checkpoints.CreateAsync(day, services: null));
        }

        await cluster.CallAsync("put", """{"key": "day", "value": "today"}""");
        var saved = (await DoneAsync(checkpoints.SaveAndRestoreAsync("monday", services: null, key: "once"))).SavedAs!;
        Assert.Contains("monday", await ReadAsync(), StringComparison.Ordinal);

        // A repetition names the same way back.
        await cluster.CallAsync("put", """{"key": "day", "value": "later"}""");
        Assert.Equal(saved, (await DoneAsync(checkpoints.SaveAndRestoreAsync("monday", services: null, key: "once"))).SavedAs);
        Assert.Equal([saved, "tuesday", "monday"], await ListAsync());
        await DoneAsync(checkpoints.RestoreAsync(saved, services: null, key: null));
        Assert.Contains("today", await ReadAsync(), StringComparison.Ordinal);

        // A restore that takes long.
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var slow = cluster.ServicesOf("gateway").GetRequiredService<JobList>()
            .Start(new JobStatus { Kind = "restore", Checkpoint = "monday", SavedAs = saved }, _ => end.Task);
        await DoneAsync(checkpoints.CreateAsync("wednesday", services: null));
        await DoneAsync(checkpoints.CreateAsync("thursday", services: null));
        Assert.Equal(["thursday", "wednesday", saved, "monday"], await ListAsync());
        var refused = await Assert.ThrowsAsync<JobRefusedException>(async () => await checkpoints.DeleteAsync(await checkpoints.FindAsync("monday")));
        Assert.Equal(JobRefusal.Conflict, refused.Reason);

        end.SetResult();
        await DoneAsync(Task.FromResult(slow));
        await DoneAsync(checkpoints.CreateAsync("friday", services: null));
        Assert.Equal(["friday", "thursday"], await ListAsync());

        async Task<string> ReadAsync() => Encoding.UTF8.GetString((await cluster.CallAsync("get", """{"key": "day"}""")).Body);

        async Task<IEnumerable<string>> ListAsync() => (await checkpoints.ListAsync()).Items.Select(static kept => kept.Checkpoint.Id);

        async Task<JobStatus> DoneAsync(Task<JobStatus> begun)
        {
            var job = await begun;
            await Until.TrueAsync(async () => (job = (await checkpoints.FindJobAsync(job.Id))!).State != JobState.Running, "the job ends");
            Assert.True(job.State == JobState.Done, $"{job}");
            return job;
        }
    }
}
