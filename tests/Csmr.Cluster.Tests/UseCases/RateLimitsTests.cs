using Csmr.Client;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>Rate limits for an API (<c>docs/use/cases/rate-limits.md</c>).</summary>
[Trait("Long", "system")]
public sealed class RateLimitsTests
{
    [Fact]
    public async Task Requests_AreAdmittedUpToTheLimit_AndAgainAfterTheWindow()
    {
        await using var sample = await RunningSample.StartAsync("rate-limits.yaml");
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        var answers = await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => sample.Cluster.CallAsync("admit", """{"client": "anna", "burst": 10, "burstSeconds": 3600, "daily": 100}""")));
        Assert.Equal((10, 30), (answers.Count(static answer => answer.Status == CallStatus.Done), answers.Count(static answer => answer.Code == "kv.out-of-bounds")));

        // Refused requests have not counted for the other limit.
        Assert.Equal("kv.out-of-bounds", await sample.RefusedAsync("admit", """{"client": "anna", "burst": 99, "burstSeconds": 3600, "daily": 10}"""));
        Assert.Equal("""{"burst":11,"daily":11}""", await sample.ResultAsync("admit", """{"client": "anna", "burst": 99, "burstSeconds": 3600, "daily": 99}"""));

        // A window also ends in the group to which its key was moved.
        const string Ben = """{"client": "ben", "burst": 1, "burstSeconds": 2, "daily": 100}""";
        await sample.DoneAsync("admit", Ben);
        await sample.RunJobAsync("groups/bursts/moves", """{"into": "days"}""");
        foreach (var daily in new[] { 2, 3 })
        {
            await Until.TrueAsync(async () => await sample.ResultAsync("burst-end", """{"key": "ben"}""") == "false", "the window has ended");
            Assert.Equal($$"""{"burst":1,"daily":{{daily}}}""", await sample.ResultAsync("admit", Ben));
        }
    }
}
