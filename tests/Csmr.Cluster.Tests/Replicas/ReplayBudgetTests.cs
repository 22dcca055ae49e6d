using Csmr.Grains.Replicas.Tables;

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
        var budget = new ReplayBudget();
        budget.NoteExecuted(TimeSpan.FromSeconds(3));
        budget.BeginSnapshot();
        budget.NoteExecuted(TimeSpan.FromSeconds(executedSeconds));

        Assert.True(budget.IsSpent);
        budget.EndSnapshot(TimeSpan.FromSeconds(snapshotSeconds));

        Assert.Equal(isSpent, budget.IsSpent);
    }
}
