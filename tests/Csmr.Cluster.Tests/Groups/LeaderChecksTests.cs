using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>How many questions the leaders of five groups on one node get.</summary>
public sealed class LeaderChecksTests
{
    private readonly Leader[] _leaders = [.. Enumerable.Range(0, 5).Select(static _ => new Leader())];

    [Fact]
    public async Task Run_LeadersAreIdle_AsksOneUntilTheMarkChanges()
    {
        var options = new GatewayOptions { ProbeTimeout = TimeSpan.FromSeconds(60), ProbePause = TimeSpan.FromSeconds(60) };
        LeaderFinder[] groups = [.. _leaders.Select(leader => FakeReplicas.FinderOf(options, leader))];
        var checks = new LeaderChecks(groups);
        await checks.RunAsync();
        Assert.Equal(1, await CountQuestionsAsync());
        Assert.Equal(1, await CountQuestionsAsync());
        Assert.All(groups, static group => Assert.True(group.IsAnswered));

        Array.ForEach(_leaders, static leader => leader.Mark++);
        _leaders[2].Mark = 0;
        Assert.Equal(5, await CountQuestionsAsync());
        Assert.Equal(2, await CountQuestionsAsync());

        async Task<int> CountQuestionsAsync()
        {
            var before = _leaders.Sum(static leader => leader.Questions);
            Assert.Equal(5, (await checks.RunAsync()).Count(static serves => serves));
            return _leaders.Sum(static leader => leader.Questions) - before;
        }
    }

    [Fact]
    public async Task Answer_ThatIsTooLateForItsCheck_CountsOnce()
    {
        var late = new LateLeader();
        var checks = new LeaderChecks([FakeReplicas.FinderOf(new GatewayOptions { ProbeTimeout = TimeSpan.FromMilliseconds(20) }, late)]);
        Assert.Equal((false, false), (Assert.Single(await checks.RunAsync()), checks.TakeIsAnswered()));

        await Until.TrueAsync(() => late.IsAsked, "the leader is asked");
        late.Answer.SetResult(FakeReplica.Leading with { Replica = 0 });

        await Until.TrueAsync(checks.TakeIsAnswered, "the answer counts");
        Assert.False(checks.TakeIsAnswered());
    }

    private sealed class LateLeader : FakeReplica
    {
        private volatile bool _isAsked;

        public TaskCompletionSource<ReplicaStatus> Answer { get; } = new();

        public bool IsAsked => _isAsked;

        public override Task<ReplicaStatus> StatusAsync(bool withDigest)
        {
            _isAsked = true;
            return Answer.Task;
        }
    }

    private sealed class Leader : FakeReplica
    {
        public long Mark { get; set; } = 7;

        public int Questions { get; private set; }

        public override Task<ReplicaStatus> StatusAsync(bool withDigest)
        {
            Questions++;
            return Task.FromResult(Leading with { Replica = 0, IdleMark = Mark });
        }
    }
}
