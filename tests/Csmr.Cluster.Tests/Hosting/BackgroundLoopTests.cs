using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>The rule for failures of background loops.</summary>
public sealed class BackgroundLoopTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>, IDisposable
{
    private static readonly OnFailure Retry = OnFailure.Retry(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5));

    // All tests of the process share the counter.
    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly HastyClock _clock = new();
    private readonly ApplicationLifetime _lifetime = new(NullLogger<ApplicationLifetime>.Instance);
    private readonly StopReason _reason = new();
    private readonly LogLines _log = new();
    private readonly CancellationTokenSource _stop = new();

    [Fact]
    public async Task Rounds_ChooseTheirPausesAndTheEnd()
    {
        await RunAsync(Retry, static () => 7, static () => 3, End);

        Assert.Equal([7, 3], _clock.Pauses);
        Assert.Equal(0, CountFailures());
        Assert.Empty(_log.Messages);
    }

    [Fact]
    public async Task Retry_DoublesThePause_UntilARoundSucceeds()
    {
        await RunAsync(Retry, Fail, Fail, Fail, Fail, Fail, static () => 9, Fail, End);

        Assert.Equal([1, 2, 4, 5, 5, 9, 1], _clock.Pauses);
        Assert.Equal((6, 6), (CountFailures(), _log.Messages.Count));
        Assert.All(_log.Messages, line => Assert.Equal((_name, "FormatException: broken"), (line["Loop"], line["Reason"])));
        Assert.False(_lifetime.ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task Cancellation_WithoutAStop_IsAFailure()
    {
        await RunAsync(Retry, static () => throw new TaskCanceledException(), End);

        Assert.Equal(1, CountFailures());
    }

    [Fact]
    public async Task Failure_ThatTheLoopReports_IsCountedAndNotLoggedAgain()
    {
        await RunAsync(Retry, static () => throw new IOException(), End);

        Assert.Equal(1, CountFailures());
        Assert.Empty(_log.Messages);
    }

    [Fact]
    public async Task StopServer_LogsEachFailure_AndEndsTheLoop()
    {
        await RunAsync(OnFailure.StopServer, static () => throw new IOException("full"));

        Assert.Equal((1, true), (CountFailures(), _lifetime.ApplicationStopping.IsCancellationRequested));
        Assert.Equal("IOException: full", Assert.Single(_log.Messages)["Reason"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Exception_DuringAStop_IsNoFailure(bool isOfHost)
    {
        Action stop = isOfHost ? _lifetime.StopApplication : _stop.Cancel;
        await RunAsync(OnFailure.StopServer, () =>
        {
            stop();
            return Fail();
        });

        Assert.Equal((0, null), (CountFailures(), _reason.Text));
        Assert.Empty(_log.Messages);
    }

    [Fact]
    public async Task Stop_EndsALoopWithoutPauses()
    {
        await RunAsync(Retry, () =>
        {
            _stop.Cancel();
            return 0;
        });

        Assert.Equal(0, CountFailures());
    }

    [Fact]
    public async Task Server_WhoseLoopStopsIt_EndsWithTheReason()
    {
        var cancellation = TestContext.Current.CancellationToken;
        var round = new TaskCompletionSource();
        var settings = healthy.Cluster.SettingsOf("looping") with
        {
            Further = silo => silo.Services.AddHostedService(all => new LateLoop(round.Task, all.GetRequiredService<LoopContext>())),
        };
        await using var silos = new SiloSet([settings]) { EndProcess = static _ => { } };
        await silos.StartAsync(cancellation);
        round.SetException(new FormatException("broken"));

        var end = await Assert.ThrowsAsync<StartException>(() => silos.WaitForStopAsync(cancellation));

        Assert.Equal(StartException.Trouble, end.ExitCode);
        Assert.EndsWith("its background loop 'test' has failed (FormatException: broken)", end.Message, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _log.Dispose();
        _stop.Dispose();
    }

    private static int? Fail() => throw new FormatException("broken");

    private static int? End() => null;

    /// <summary>Runs a loop, and requires that it ends after exactly these rounds. Each returns its pause in seconds.</summary>
    private async Task RunAsync(OnFailure onFailure, params Func<int?>[] rounds)
    {
        using var logs = new LoggerFactory([_log]);
        using var loop = new ScriptedLoop(_name, onFailure, new LoopContext(_clock, _lifetime, _reason, logs), rounds);
        await loop.StartAsync(_stop.Token);
        await loop.ExecuteTask!;
        Assert.Equal(rounds.Length, loop.EndedAfter);
    }

    private long CountFailures()
    {
        var counts = new List<long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Name == "csmr.loop.failures")
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => counts.AddRange(Equals(tags[0].Value, _name) ? [count] : []));
        listener.Start();
        listener.RecordObservableInstruments();
        return Assert.Single(counts);
    }

    private sealed class ScriptedLoop(string name, OnFailure onFailure, LoopContext context, Func<int?>[] rounds)
        : BackgroundLoop(name, onFailure, context)
    {
        private int _count;

        public int EndedAfter { get; private set; }

        protected override Task<TimeSpan?> RunOnceAsync(CancellationToken stopping) =>
            Task.FromResult(rounds.ElementAtOrDefault(_count++)?.Invoke() * TimeSpan.FromSeconds(1));

        protected override bool TryReport(Exception cause) => cause is IOException;

        protected override void OnEnded() => EndedAfter = _count;
    }

    private sealed class LateLoop(Task round, LoopContext context) : BackgroundLoop("test", OnFailure.StopServer, context)
    {
        protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
        {
            await round.WaitAsync(stopping);
            return null;
        }
    }

    /// <summary>Notes each pause in seconds, and ends it at once.</summary>
    private sealed class HastyClock : TimeProvider
    {
        public ConcurrentQueue<double> Pauses { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Pauses.Enqueue(dueTime.TotalSeconds);
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
