using Csmr.Grains.Replicas.Snapshots;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Replicas;

public sealed class ReplayBudgetTests
{
    [Theory]
    [InlineData(0.1, 4.9, false)]
    [InlineData(0.1, 5, true)]
    [InlineData(30, 32.9, false)]
    [InlineData(30, 33, true)]
    public void Budget_BeginsAtTheCapture_AndIsAsLongAsASlowSnapshot(double snapshotSeconds, double executedSeconds, bool isSpent)
    {
        var budget = new ReplayBudget(TimeSpan.FromSeconds(1), TimeProvider.System);
        budget.NoteExecuted(TimeSpan.FromSeconds(3));
        budget.BeginSnapshot();
        budget.NoteExecuted(TimeSpan.FromSeconds(executedSeconds));

        Assert.True(budget.IsSpent);
        budget.EndSnapshot(TimeSpan.FromSeconds(snapshotSeconds));

        Assert.Equal(isSpent, budget.IsSpent);
    }

    [Fact]
    public void Replica_IsQuiet_AfterASecondWithLittleWork_UntilWorkComes()
    {
        var clock = new FakeTimeProvider();
        var budget = new ReplayBudget(TimeSpan.FromSeconds(1), clock);
        var executed = TimeSpan.Zero;

        Assert.False(IsQuietAfter(passedMs: 1000, executedMs: 900));
        Assert.False(IsQuietAfter(passedMs: 500, executedMs: 0));
        Assert.True(IsQuietAfter(passedMs: 500, executedMs: 15));
        Assert.True(IsQuietAfter(passedMs: 100, executedMs: 15));
        Assert.False(IsQuietAfter(passedMs: 100, executedMs: 15));
        Assert.False(IsQuietAfter(passedMs: 800, executedMs: 0));

        // The ticks of an idle group are rare.
        Assert.True(IsQuietAfter(passedMs: 10_000, executedMs: 100));

        bool IsQuietAfter(int passedMs, int executedMs)
        {
            clock.Advance(TimeSpan.FromMilliseconds(passedMs));
            budget.NoteExecuted(executed += TimeSpan.FromMilliseconds(executedMs));
            return budget.IsQuiet;
        }
    }
}
