using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Threads;

/// <summary>When the thread pool gets another thread, and when it begins anew.</summary>
public sealed class ThreadPoolSizeTests
{
    [Fact]
    public void Look_WorkWaitsAndNoneEnds_RaisesAgainAndAgain()
    {
        var pool = new ThreadPoolSize(ThreadPoolSize.BacklogMin);
        Assert.Equal(ThreadPoolSize.Change.None, pool.Look(finished: 7, waiting: 1, threads: 1));
        for (var time = 0; time < 3; time++)
        {
            for (var look = 1; look < ThreadPoolSize.StalledChecksMax; look++)
            {
                Assert.Equal(ThreadPoolSize.Change.None, pool.Look(finished: 7, waiting: 1, threads: 1));
            }

            Assert.Equal(ThreadPoolSize.Change.Raise, pool.Look(finished: 7, waiting: 1, threads: 1));
        }
    }

    [Fact]
    public void Look_IdleOrBusy_LeavesItAlone()
    {
        var pool = new ThreadPoolSize(ThreadPoolSize.BacklogMin);
        for (var look = 0; look < 2 * ThreadPoolSize.StableChecks; look++)
        {
            Assert.Equal(ThreadPoolSize.Change.None, pool.Look(finished: 7, waiting: 0, threads: 1));
            Assert.Equal(ThreadPoolSize.Change.None, pool.Look(finished: 100 + look, waiting: 5, threads: 1));
        }
    }

    [Fact]
    public void Look_CalmAfterARaise_BeginsAnewOnce()
    {
        var pool = new ThreadPoolSize(ThreadPoolSize.BacklogMin);
        for (var look = 0; look <= ThreadPoolSize.StalledChecksMax; look++)
        {
            pool.Look(finished: 7, waiting: 1, threads: 1);
        }

        var changes = Enumerable.Range(1, 3 * ThreadPoolSize.StableChecks).Select(look => pool.Look(finished: 7 + look, waiting: 1, threads: 1)).ToArray();
        Assert.Equal(ThreadPoolSize.StableChecks - 1, Array.IndexOf(changes, ThreadPoolSize.Change.Begin));
        Assert.Single(changes, static change => change != ThreadPoolSize.Change.None);
    }

    [Fact]
    public void Look_TheRunTimeHasAddedAThread_BeginsAnewUntilItIsGone()
    {
        var pool = new ThreadPoolSize(int.MaxValue);
        var changes = Enumerable.Range(1, (2 * ThreadPoolSize.StableChecks) + 1).Select(look => pool.Look(finished: look, waiting: 1, threads: 2)).ToArray();
        Assert.Equal(2, changes.Count(static change => change == ThreadPoolSize.Change.Begin));
        Assert.Equal(ThreadPoolSize.StableChecks - 1, Array.IndexOf(changes, ThreadPoolSize.Change.Begin));
        Assert.All(Enumerable.Range(1, 2 * ThreadPoolSize.StableChecks), look => Assert.Equal(ThreadPoolSize.Change.None, pool.Look(finished: -look, waiting: 1, threads: 1)));
    }

    [Fact]
    public void Look_APauseNowAndThen_KeepsNoGrownPool()
    {
        var pool = new ThreadPoolSize(int.MaxValue);
        var changes = Enumerable.Range(1, ThreadPoolSize.StableChecks).Select(look => pool.Look(finished: look / 2, waiting: 1, threads: 2)).ToArray();
        Assert.Equal(ThreadPoolSize.Change.Begin, changes[^1]);
    }

    [Fact]
    public void Look_MoreThreadsWhereOneIsNotEnough_LeavesThem()
    {
        var pool = new ThreadPoolSize(backlogMin: 0);
        Assert.All(Enumerable.Range(1, 2 * ThreadPoolSize.StableChecks), look => Assert.Equal(ThreadPoolSize.Change.None, pool.Look(finished: look, waiting: 1, threads: 2)));
    }

    [Fact]
    public void Look_ACrowdWaits_GetsItsUsualSizeUntilItIsGone()
    {
        var pool = new ThreadPoolSize(ThreadPoolSize.BacklogMin);
        Assert.True(pool.IsSingle);
        Assert.Equal([ThreadPoolSize.Change.Begin], Changes(pool, ThreadPoolSize.BacklogMin + 4));
        Assert.False(pool.IsSingle);
        Assert.Empty(Changes(pool, (ThreadPoolSize.BacklogMin / 4) + 1));
        Assert.False(pool.IsSingle);
        Assert.Equal([ThreadPoolSize.Change.Begin], Changes(pool, (ThreadPoolSize.BacklogMin / 4) - 1));
        Assert.True(pool.IsSingle);
        Assert.Empty(Changes(pool, ThreadPoolSize.BacklogMin - 1));
        Assert.True(pool.IsSingle);
    }

    [Fact]
    public void Look_ACrowdWaitsWhereOneThreadIsNeverEnough_LeavesItAlone()
    {
        var pool = new ThreadPoolSize(backlogMin: 0);
        Assert.Empty(Changes(pool, 10 * ThreadPoolSize.BacklogMin));
        Assert.Empty(Changes(pool, 0));
        Assert.False(pool.IsSingle);
    }

    [Fact]
    public void Look_ACrowdWaitsWhereOneThreadIsAlwaysEnough_LeavesItAlone()
    {
        var pool = new ThreadPoolSize(int.MaxValue);
        Assert.Empty(Changes(pool, 10 * ThreadPoolSize.BacklogMin));
        Assert.True(pool.IsSingle);
    }

    [Fact]
    public void Look_ACrowdComesAndGoesWhileAThreadBlocks_LeavesTheRaisedPoolAlone()
    {
        var pool = new ThreadPoolSize(ThreadPoolSize.BacklogMin);
        while (pool.Look(finished: 7, waiting: 1, threads: 1) != ThreadPoolSize.Change.Raise)
        {
        }

        Assert.Empty(Changes(pool, 2 * ThreadPoolSize.BacklogMin));
        Assert.Empty(Changes(pool, 0));
        Assert.True(pool.IsSingle);
    }

    // What many looks in a row ask for while work goes on.
    private static ThreadPoolSize.Change[] Changes(ThreadPoolSize pool, long waiting) =>
        [.. Enumerable.Range(1000, 10 * ThreadPoolSize.BacklogChecks).Select(finished => pool.Look(finished, waiting, threads: 1)).Where(static change => change != ThreadPoolSize.Change.None)];
}
