namespace Csmr.EndToEnd.Tests.Memory;

/// <summary>
/// No accepted work stops a server (docs/inside/memory.md). Each load is larger than the heaps of the servers. Each call is answered or
/// gets 429, no replica stops, and all servers start again.
/// </summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "memory")]
public sealed class SmallHeapTests(ITestOutputHelper output)
{
    [Fact]
    public Task SmallCalls_OnLargeEntities_AreExecutedOnce() => RunAsync(1, 32, static loads => loads.ChangeLargeEntitiesAsync());

    [Fact]
    public Task Import_IntoManyGroups_IsDone() => RunAsync(32, 48, static loads => loads.ImportAsync());

    [Fact]
    public Task LargeCalls_OfAnOrleansClient_AreDoneOrRefused() =>
        RunAsync(1, 1, static loads => loads.SendLargeArgumentsAsync());

    [Fact]
    public Task Reads_OfManyGroups_AreDoneOrRefused() => RunAsync(24, 48, static loads => loads.ReadManyGroupsAsync(), isWide: true);

    [Fact]
    public Task LargeResults_AreAnsweredOrRefused() => RunAsync(16, 48, static loads => loads.ComputeLargeResultsAsync());

    [Fact]
    public Task LargeResults_OfSteps_AreAnsweredOrRefused() => RunAsync(2, 16, static loads => loads.ComputeResultsInStepsAsync());

    [Fact]
    public Task LargeResults_OfOperations_AreAnsweredOrRefused() =>
        RunAsync(1, 64, static loads => loads.ComputeResultsInOperationsAsync());

    [Fact]
    public Task NewIndexes_AreBuiltOnDisk() => RunAsync(1, 1, static loads => loads.BuildIndexesAsync());

    [Fact]
    public Task KeptAnswers_RefuseOnlyFurtherKeys() => RunAsync(2, 32, static loads => loads.KeepAnswersAsync());

    [Fact]
    public Task ExpiryTimes_MoveToDisk() => RunAsync(1, 1, static loads => loads.ExpireKeysAsync());

    [Fact]
    public Task Workflows_MoveToDisk() => RunAsync(1, 4, static loads => loads.StartWorkflowsAsync());

    [Fact]
    public Task JobsAndSchedules_MoveToDisk() => RunAsync(1, 1, static loads => loads.AddJobsAndSchedulesAsync());

    [Fact]
    public Task LaterCallsAndMessages_MoveToDisk() => RunAsync(6, 16, static loads => loads.AddLaterCallsAndMessagesAsync());

    [Fact]
    public Task Server_ThatLeasesHaveFilled_TakesEachKindOfCall() => RunAsync(1, 8, static async loads =>
    {
        await loads.CallAllOperationsAsync();
        await loads.FillRegistryAsync();
        await loads.SendLargeBodiesAsync();
        await loads.CallAllOperationsAsync();
    });

    private async Task RunAsync(int groupsMin, int groupsMax, Func<Loads, Task> work, bool isWide = false)
    {
        var random = SmallCluster.CreateRandom();
        var groups = random.Next(groupsMin, groupsMax + 1);
        output.WriteLine($"seed {SmallCluster.Seed}, {groups} groups");
        await using var cluster = await SmallCluster.StartAsync(isWide ? 1 : groups, wideGroups: isWide ? groups : 1);

        await work(new Loads(cluster, random, output.WriteLine));

        output.WriteLine($"{DateTime.UtcNow:T} refused: {cluster.Refusals}");
        await cluster.RestartAsync($"n{random.Next(1, 4)}");
        await cluster.RestartAsync("n1", "n2", "n3");
        await cluster.RequireAsync("bystander/put", new { key = "a", value = 2 });
        await cluster.VerifyAsync();
        cluster.RequireRunning();
    }
}
