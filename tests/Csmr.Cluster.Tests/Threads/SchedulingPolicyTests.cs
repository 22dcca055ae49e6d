using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Threads;

/// <summary>When the threads of a gateway let others go on.</summary>
public sealed class SchedulingPolicyTests
{
    [Fact]
    public void IsBusy_LooksAtWhatEndedSinceTheLastLook()
    {
        var wakeUps = new SchedulingPolicy();
        Assert.False(wakeUps.IsBusy(SchedulingPolicy.BusyWorkItems - 1));
        Assert.True(wakeUps.IsBusy((2 * SchedulingPolicy.BusyWorkItems) - 1));
        Assert.True(wakeUps.IsBusy(4 * SchedulingPolicy.BusyWorkItems));
        Assert.False(wakeUps.IsBusy(4 * SchedulingPolicy.BusyWorkItems));
    }

    [Fact]
    public void TrySetPolicy_AllThreadsAndBack()
    {
        int[] Policies() => [SchedulingPolicy.GetPolicy(0), SchedulingPolicy.GetPolicy(Environment.ProcessId)]; // this thread, and the first one of the process
        var before = Policies();
        try
        {
            Assert.True(SchedulingPolicy.TrySetPolicy(SchedulingPolicy.BatchPolicy));
            Assert.Equal([SchedulingPolicy.BatchPolicy, SchedulingPolicy.BatchPolicy], Policies());
        }
        finally
        {
            SchedulingPolicy.TrySetPolicy(SchedulingPolicy.UsualPolicy);
        }

        Assert.Equal(before, Policies());
    }
}
