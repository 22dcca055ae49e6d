using Csmr.Grains;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>What a silo looks after regularly: each tick or each beat, one at a time, as long as it is wanted.</summary>
public sealed class TickerTests
{
    private const int TicksInASecond = 40;

    private readonly CountingTime _time = new();

    [Fact]
    public void Tick_DutyAddedAndRemoved_DoneInBetweenOnly()
    {
        using var ticker = Make();
        var (count, others) = (0, 0);
        var duty = ticker.Add(() => count++);
        duty.IsAwake = ticker.Add(() => others++).IsAwake = true;
        _time.Tick(2);
        ticker.Remove(duty);
        _time.Tick();
        Assert.Equal((2, 3), (count, others));
    }

    [Fact]
    public void Tick_TheOneBeforeIsNotOver_IsLeftOut()
    {
        using var ticker = Make();
        var count = 0;
        ticker.Add(() =>
        {
            count++;
            _time.Fire();
        }).IsAwake = true;
        _time.Tick(2);
        Assert.Equal(2, count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Tick_AllDutiesAreIdle_EachHasItsBeatsAndTheTimerFiresOnceASecond(int beatSeconds)
    {
        using var ticker = Make(beatSeconds);
        var counts = new int[5];
        Ticker.Duty[] duties = [.. Enumerable.Range(0, counts.Length).Select(i => ticker.Add(() => counts[i]++))];
        _time.Tick(TicksInASecond * 3 / 2);
        Array.Clear(counts);
        _time.Firings = 0;
        _time.Tick(6 * TicksInASecond);
        Assert.Equal(6, _time.Firings);
        Assert.All(counts, count => Assert.Equal(6 / beatSeconds, count));

        Array.Clear(counts);
        duties[0].IsAwake = true;
        _time.Tick();
        Assert.Equal(1, counts[0]);
        _time.Tick((6 * TicksInASecond) - 1);
        Assert.Equal([6 * TicksInASecond, .. Enumerable.Repeat(6 / beatSeconds, 4)], counts);
    }

    [Fact]
    public async Task AddTurns_TurnsComeLate_OneWaitsAtMost()
    {
        using var ticker = Make();
        var turns = new ConcurrentExclusiveSchedulerPair();
        var (count, duty) = (0, (Ticker.Duty?)null);
        await Task.Factory.StartNew(
            () =>
            {
                duty = ticker.AddTurns(() => count++);
                duty.IsAwake = true;
                _time.Tick(2);
                Assert.Equal(0, count);
            },
            CancellationToken.None,
            TaskCreationOptions.None,
            turns.ExclusiveScheduler);
        await OnTurnAsync();
        Assert.Equal(1, count);
        _time.Tick();
        await OnTurnAsync();
        Assert.Equal(2, count);
        ticker.Remove(duty!);
        _time.Tick();
        await OnTurnAsync();
        Assert.Equal(2, count);

        // Turns are taken in order: what was queued before this is over.
        Task OnTurnAsync() => Task.Factory.StartNew(static () => { }, CancellationToken.None, TaskCreationOptions.None, turns.ExclusiveScheduler);
    }

    [Theory]
    [InlineData(64, 0, 24)]
    [InlineData(64, 10, 12)]
    [InlineData(64, 20, 6)]
    [InlineData(32, 20, 12)]
    [InlineData(16, 20, 24)]
    public async Task AddTurns_OfManyDutiesEndLate_LeavesTicksOut_AndNoBeat(int duties, int delayMs, int turnsIn24Ticks)
    {
        using var ticker = Make();
        var turns = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        var counts = new int[duties];
        var beats = 0;
        await turns.StartNew(AddDuties, TestContext.Current.CancellationToken);

        for (var tick = 0; tick < 24; tick++)
        {
            await turns.StartNew(TickWhileBusy, TestContext.Current.CancellationToken);
            await turns.StartNew(static () => { }, TestContext.Current.CancellationToken);
        }

        Assert.All(counts, count => Assert.Equal(turnsIn24Ticks, count));

        for (var second = 0; second < 4; second++)
        {
            var before = beats;
            _time.Late += TimeSpan.FromSeconds(2);
            await turns.StartNew(TickWhileBusy, TestContext.Current.CancellationToken);
            await turns.StartNew(() => Assert.Equal(before + 1, beats), TestContext.Current.CancellationToken);
        }

        void AddDuties()
        {
            ticker.AddTurns(() => beats++);
            foreach (var duty in Enumerable.Range(0, duties))
            {
                ticker.AddTurns(() => counts[duty]++).IsAwake = true;
            }
        }

        void TickWhileBusy()
        {
            _time.Fire();
            _time.Late += TimeSpan.FromMilliseconds(delayMs);
        }
    }

    private Ticker Make(int beatSeconds = 1) => new(Options.Create(new ReplicaOptions { BeatSeconds = beatSeconds }), _time);

    private sealed class CountingTime : FakeTimeProvider
    {
        public int Firings { get; set; }

        /// <summary>Calls the callback of the timer.</summary>
        public Action Fire { get; private set; } = static () => { };

        /// <summary>Time that has passed for timestamps, and not for the timer.</summary>
        public TimeSpan Late { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + Late.Ticks;

        public void Tick(int count = 1)
        {
            for (var tick = 0; tick < count; tick++)
            {
                Advance(TimeSpan.FromSeconds(1) / TicksInASecond);
            }
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () =>
            {
                Firings++;
                callback(state);
            };
            return base.CreateTimer(_ => Fire(), state, dueTime, period);
        }
    }
}
