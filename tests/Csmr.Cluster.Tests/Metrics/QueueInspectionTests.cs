using Csmr.Gateway.Console;
using Csmr.Grains.Administration;
using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Services.Queues;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Metrics;

/// <summary>A leader finds dead jobs and jobs that no worker takes, and raises no false alarm.</summary>
public sealed class QueueInspectionTests
{
    private readonly QueueMachineType _type = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly IStateMachine _machine;
    private readonly QueueInspection _inspection;

    public QueueInspectionTests()
    {
        _machine = _type.Create(MachineSettings.Defaults(_type.Definition));
        _machine.Raise(Levels.Newest);
        _inspection = new QueueInspection(new GroupId("jobs"), _clock);
    }

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public void Jobs_ThatNoWorkerTakes_AreNamedAfterHalfAMinute_AlsoIfMoreArrive()
    {
        Enqueue();
        Assert.Equal([0, 0], CountUntaken(0, 29));
        Enqueue(("priority", 5));
        Assert.Equal(new TroubledQueue("jobs", "mail", 0, 2, IsPaused: false), Assert.Single(Inspect(1).Worst));
        Call("set-limits", ("takenMax", 0));
        Assert.True(Assert.Single(Inspect(1).Worst).IsPaused);
    }

    [Fact]
    public void Worker_WithALongJob_CountsUntilItsLeaseEnds()
    {
        Enqueue();
        Enqueue();
        Call("take", ("leaseSeconds", 100));
        Assert.Equal([0, 0, 0, 2], CountUntaken(0, 99, 1, 30));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Worker_ThatWorksBetweenTheLooks_Counts(bool leavesAnOldJob)
    {
        if (leavesAnOldJob)
        {
            Enqueue(("priority", -1));
        }

        for (var round = 0; round < 3; round++)
        {
            Enqueue();
            Assert.Equal(0, Inspect(30).Untaken);
            var taken = Call("take");
            Call("complete", ("job", taken.Fields[0]), ("token", taken.Fields[2]));
        }
    }

    [Fact]
    public void Jobs_BehindADelayedOne_NeedNoWorkerYet()
    {
        Enqueue(("orderKey", "k"), ("delaySeconds", 100));
        Enqueue(("orderKey", "k"), ("delaySeconds", 1));
        Enqueue(("orderKey", "k"));
        Assert.Equal([0, 0, 0, 3], CountUntaken(1, 98, 1, 30));
    }

    [Fact]
    public void Job_WhoseLastLeaseEndsWithoutACall_IsDead_AndFreesItsOrderKey()
    {
        Call("configure-queue", ("attemptsMax", 1));
        Enqueue(("orderKey", "k"));
        Enqueue(("orderKey", "k"));
        Call("take");
        Assert.Equal(1, Inspect(30).Dead.Count);
        Assert.Equal(1, Inspect(30).Untaken);
    }

    [Fact]
    public void Answer_CountsAllQueuesOnce_AndNamesTheWorstOnlyWithThePermission()
    {
        var former = _inspection.Inspect([new QueueFigures(0, 9_999, 0) { Name = "old" }]);
        _clock.Advance(TimeSpan.FromSeconds(1));
        var newest = _inspection.Inspect(Enumerable.Range(1, 300).Select(static dead =>
            new QueueFigures(0, dead, 0) { Name = $"q{dead}", OriginalGroup = new GroupId("home") }));
        var gateway = new SiloReport("g", new Space(1, 2), null, [], [new("jobs", NowMs + 1, 7), new("older", NowMs, 50)]);
        SiloReport[] reports = [gateway, gateway with { Dead = [], Queues = [former] }, gateway with { Dead = [], Queues = [newest] }];

        var jobs = ConsoleAnswers.Servers(reports, showsNames: true).Jobs!;
        Assert.Equal((45_150 + 50, 300), (jobs.Dead, jobs.QueueCount));
        Assert.Equal(["q300", "q299", "q298", "q297", "q296"], jobs.Queues.Select(static queue => queue.Queue));
        Assert.All(
            ConsoleAnswers.Servers(reports, showsNames: false).Jobs!.Queues,
            static queue => Assert.Equal(("home", null), (queue.Group, queue.Queue)));
    }

    private long[] CountUntaken(params int[] pauses) => Array.ConvertAll(pauses, seconds => Inspect(seconds).Untaken);

    private QueueReport Inspect(int afterSeconds)
    {
        _clock.Advance(TimeSpan.FromSeconds(afterSeconds));
        return _inspection.Inspect(((IMeasuredStateMachine)_machine).CaptureFigures(NowMs));
    }

    private void Enqueue(params (string Name, object? Value)[] arguments) =>
        Call("enqueue", [("body", Value.OfJson("1"u8.ToArray())), .. arguments]);

    private Outcome Call(string operation, params (string Name, object? Value)[] arguments)
    {
        var definition = _type.Definition.Find(operation)!;
        var values = new Value[definition.Parameters.Count];
        foreach (var (name, value) in arguments.Append(("queue", "mail")))
        {
            values[definition.IndexOf(name)] = value as Value? ?? (value is int number ? Value.Of(number) : Value.Of((string?)value));
        }

        return _machine.Apply(new Invocation(definition, values), new ApplyContext(new Slot(1), NowMs, default));
    }
}
