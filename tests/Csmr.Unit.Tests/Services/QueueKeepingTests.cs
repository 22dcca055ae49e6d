using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>A queue drops nothing by itself. Old log entries still do.</summary>
public sealed class QueueKeepingTests
{
    private MachineUnderTest _jobs = null!;

    [Theory]
    [InlineData(Levels.KeepsFailedWork, 5, "queue.full")]
    [InlineData(Levels.KeepsFailedWork - 1, 2, "")]
    public void DeadJobs_Stay_AndTakeThePlacesOfLivingOnes(int level, long dead, string code)
    {
        Begin(level);
        for (var job = 0; job < 5; job++)
        {
            Assert.Equal("", Call("enqueue", ("body", "1")).Code);
            End("abandon");
        }

        _jobs = _jobs.Copy();
        var items = _jobs.CaptureItems().ToList();
        _jobs = _jobs.Fresh();
        items.ForEach(_jobs.Take);

        Assert.Equal((dead, 5 - dead), (Call("stats")["dead"].AsLong(), Call("stats")["dropped"].AsLong()));
        Assert.Equal(code, Call("enqueue", ("body", "1")).Code);
        Assert.Equal(Value.Of(true), Call("discard", ("job", 9))["ok"]);
        Assert.Equal("", Call("enqueue", ("body", "1")).Code);
    }

    [Theory]
    [InlineData(Levels.KeepsFailedWork, true)]
    [InlineData(Levels.KeepsFailedWork - 1, false)]
    public void Results_Stay_HoweverManyTheyAre(int level, bool keepsFirst)
    {
        Begin(level);
        Complete(jobs: 10_001);

        _jobs = _jobs.Copy();

        Assert.Equal(keepsFirst, !Call("result-of", ("job", 1))["value"].IsNull);
    }

    [Fact]
    public void Results_WithoutEnd_CanBeRemoved()
    {
        Begin(Levels.Newest);
        Complete(jobs: 3);

        Assert.Equal(Value.Of(true), Call("discard", ("job", 1))["ok"]);
        Assert.Equal(Value.Of(2), Call("purge-results")["count"]);
        Assert.Equal("[]", $"{_jobs.Call("queues")["queues"]}");
    }

    private void Begin(int level) => _jobs =
        new(new QueueMachineType(), ("attemptsMax", Value.Of(1)), ("deadMax", Value.Of(2)), ("jobsMax", Value.Of(3))) { Version = level };

    private void Complete(int jobs)
    {
        for (var job = 0; job < jobs; job++)
        {
            Call("enqueue", ("body", "1"));
            End("complete", ("value", "7"), ("ttlSeconds", 0));
        }
    }

    private void End(string operation, params (string, object?)[] arguments)
    {
        var held = Call("take");
        Call(operation, [("job", held["job"]), ("token", held["token"]), .. arguments]);
    }

    private Answer Call(string operation, params (string, object?)[] arguments) => _jobs.Call(operation, [("queue", "q"), .. arguments]);
}
