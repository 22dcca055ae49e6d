using System.Diagnostics;
using System.Globalization;
using System.Net;
using Csmr.Harness;

namespace Csmr.Load.Compare.Small;

/// <summary>The end of one call.</summary>
/// <param name="SentAt">When it was sent, counted from the first call.</param>
/// <param name="Status">Its status; null if it got no answer in time.</param>
internal readonly record struct CallEnd(TimeSpan SentAt, TimeSpan Took, HttpStatusCode? Status)
{
    public bool IsDone => Status == HttpStatusCode.OK;

    public bool IsRefused => Status == HttpStatusCode.TooManyRequests;
}

/// <summary>Makes calls at a fixed rate, whether or not earlier ones are answered.</summary>
internal static class FixedRate
{
    /// <summary>The time that each call has.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan OverloadTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LoadTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Quick = TimeSpan.FromSeconds(1);

    public static async Task<CallEnd[]> RunAsync(double perSecond, TimeSpan time, Func<int, Task<HttpStatusCode?>> call)
    {
        var watch = Stopwatch.StartNew();
        var calls = new List<Task<CallEnd>>();
        while (calls.Count < perSecond * time.TotalSeconds)
        {
            if (calls.Count <= perSecond * watch.Elapsed.TotalSeconds)
            {
                calls.Add(CallAsync(calls.Count));
            }
            else
            {
                await Task.Delay(1); // pause: until the next call is due
            }
        }

        return await Task.WhenAll(calls);

        async Task<CallEnd> CallAsync(int number)
        {
            var sentAt = watch.Elapsed;
            var status = await call(number);
            return new CallEnd(sentAt, watch.Elapsed - sentAt, status);
        }
    }

    /// <summary>Finds the capacity, offers four times as much, and then a quarter of it.</summary>
    /// <returns>What happened, in words.</returns>
    public static async Task<string> OverloadAsync(int clients, Func<int, Task<HttpStatusCode?>> call)
    {
        await MeasureCapacityAsync(clients, call);
        var capacity = await MeasureCapacityAsync(clients, call);
        var overloaded = RunAsync(4 * capacity, OverloadTime, call);
        await Task.Delay(OverloadTime); // pause: the light load follows at once
        var after = await RunAsync(capacity / 4, 2 * LoadTime, call);
        var ends = await overloaded;

        // The queues are full after the first ten seconds.
        var done = ends.Count(static end => end.IsDone && end.SentAt + end.Took > LoadTime && end.SentAt + end.Took <= OverloadTime);
        var share = done / (OverloadTime - LoadTime).TotalSeconds / capacity;
        var refused = ends.Count(static end => end.IsRefused);
        var recovery = after.LastOrDefault(static end => !end.IsDone || end.Took > Quick).SentAt;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"capacity {capacity:F0} per second; answered {share:F2} of it, in {MedianMs(ends):F0} ms; "
            + $"of {ends.Length} calls, {refused} refused and {ends.Count(static end => !end.IsDone) - refused} failed; "
            + $"answers within 1 s again after {recovery.TotalSeconds:F1} s");
    }

    /// <summary>The median time of the calls that were done.</summary>
    public static double MedianMs(CallEnd[] ends)
    {
        var times = new Distribution();
        times.Add(ends.Where(static end => end.IsDone).Select(static end => end.Took.TotalMilliseconds));
        return times.Quantile(0.5);
    }

    private static async Task<double> MeasureCapacityAsync(int clients, Func<int, Task<HttpStatusCode?>> call)
    {
        var (watch, done) = (Stopwatch.StartNew(), 0);
        await ClosedLoop.RunAsync(
            clients, LoadTime, async (_, random) => Interlocked.Add(ref done, await call(random.Next()) == HttpStatusCode.OK ? 1 : 0));
        HarnessException.Require(done > 0, static () => "no call was done");
        return done / watch.Elapsed.TotalSeconds;
    }
}
