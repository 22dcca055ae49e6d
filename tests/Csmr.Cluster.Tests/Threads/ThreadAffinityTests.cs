using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Threads;

/// <summary>Which threads stay on one processor.</summary>
public sealed class ThreadAffinityTests
{
    [Fact]
    public async Task Look_ThreadsOfThePoolStay_OthersRunAnywhere()
    {
        var all = ThreadAffinity.GetProcessors(0);
        int[] last = [all[^1]];
        var home = new ThreadAffinity(all, all[^1]);
        using var mayAnswer = new ManualResetEventSlim();
        try
        {
            Assert.True(await IsPlacedAsync(isEnough: true, last));
            var (runs, own) = (new TaskCompletionSource(), new TaskCompletionSource<int[]>());

            // It begins where the thread of the pool is that starts it.
            await Task.Run(() => new Thread(() =>
            {
                runs.SetResult();
                mayAnswer.Wait();
                own.SetResult(ThreadAffinity.GetProcessors(0));
            }) { Name = "own" }.Start());
            await runs.Task;
            Assert.True(await IsPlacedAsync(isEnough: true, last));
            mayAnswer.Set();
            Assert.Equal(all, await own.Task);
            Assert.True(await IsPlacedAsync(isEnough: false, all));
        }
        finally
        {
            mayAnswer.Set();
            home.Look(isEnough: false);
            home.Look(isEnough: false);
        }

        // Other tests may have the pool grow at any time, and a new thread is in its place with the second look.
        async Task<bool> IsPlacedAsync(bool isEnough, int[] expected)
        {
            const int LooksMax = 1000;
            Assert.True(home.Look(isEnough));
            for (var look = 0; look < LooksMax; look++)
            {
                Assert.True(home.Look(isEnough));
                var ofThePool = await Task.Run(static () => ThreadAffinity.GetProcessors(0));
                if (ofThePool.SequenceEqual(expected))
                {
                    return true;
                }
            }

            return false;
        }
    }

    [Fact]
    public void IsTaken_WhereThreadsWaitLongerThanTheyRun_ForAWhile()
    {
        const int Ms = 1_000_000;
        var waits = new ProcessorContention();
        bool Take(int looks, ref long run, ref long wait, int waitMs)
        {
            var isTaken = false;
            for (; looks > 0; looks--)
            {
                (run, wait) = (run + (10 * Ms), wait + (waitMs * Ms));
                isTaken = waits.IsTaken(run, wait);
            }

            return isTaken;
        }

        var (run, wait) = (0L, 0L);
        Assert.False(Take(4 * ProcessorContention.WindowChecks, ref run, ref wait, waitMs: 13));
        Assert.False(Take(ProcessorContention.WindowChecks - 1, ref run, ref wait, waitMs: 17));
        Assert.True(Take(1, ref run, ref wait, waitMs: 17));
        Assert.True(Take(ProcessorContention.AwayChecks - 1, ref run, ref wait, waitMs: 0));
        Assert.False(Take(1, ref run, ref wait, waitMs: 0));
        Assert.False(Take(4 * ProcessorContention.WindowChecks, ref run, ref wait, waitMs: 13));
    }
}
