using Csmr.Machines.RowMachines;
using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Q2 and Q3: no call does work for each job of a long queue.</summary>
public sealed class LargeQueueTests
{
    private const int Jobs = (2 * JobQueue.SweptAtOnce) + 5;

    private MachineUnderTest _jobs = new(new QueueMachineType(), ("attemptsMax", Value.Of(1))) { Version = Levels.Newest };

    private int RowCount => _jobs.CaptureItems().Count() - 1;

    [Fact]
    public void Delays_OfVeryManyJobs_EndInSeveralCalls()
    {
        Repeat(JobQueue.EndedAtOnce + 5, _ => Call("enqueue", ("body", "1"), ("delaySeconds", 1)));
        _jobs.TimeMs += 1000;

        Assert.Equal(Value.Of(5), Call("stats")["delayed"]);
        _jobs.TimeMs++;
        Assert.True(_jobs.Apply(Assert.Single(_jobs.FindDue()))["ok"].AsBool());

        Assert.Empty(_jobs.FindDue());
        Assert.Equal(Value.Of(JobQueue.EndedAtOnce + 5), Call("stats")["ready"]);
    }

    [Fact]
    public void Steps_OfOneCallAfterVeryManyLeasesHaveEnded_FitItsImages()
    {
        Answer last = null!;
        Repeat(9000, job => Call("enqueue", ("body", "1"), ("orderKey", $"{job}".PadRight(250, 'k'))));
        Repeat(9000, _ => last = Call("take"));
        _jobs.TimeMs += 60_000;
        var context = new ApplyContext(new Slot(1), _jobs.TimeMs, SessionId.None);
        var enqueue = _jobs.Invocation("enqueue", ("queue", "q"), ("body", "1"));

        var bytes = Enumerable.Range(0, 64).Sum(_ => ((IUndoableStateMachine)_jobs.Machine).ApplyAndSave(enqueue, context).Length);

        Assert.InRange(bytes, 1, IRecordingMachine.SavedBytesMax / 4);
        Assert.False(Call("complete", ("job", last["job"].AsLong()), ("token", last["token"].AsLong()))["ok"].AsBool());
        Repeat(20, _ => _jobs.Pass(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(Value.Of(9000), Call("stats")["dead"]);
    }

    [Fact]
    public void Purge_OfManyJobs_TakesEffectAtOnce_AndTheLeaderRemovesTheRows()
    {
        Repeat(Jobs, job => Call("enqueue", ("body", "1"), ("id", $"i{job}"), ("orderKey", $"k{job % 7}"), ("delaySeconds", job % 2)));
        var taken = Call("take");

        Assert.Equal(Value.Of(Jobs - 1), _jobs.CallAfterUndo("purge", ("queue", "q"))["count"]);

        Assert.InRange(RowCount, 2 * JobQueue.SweptAtOnce, 2 * Jobs);
        _jobs = _jobs.Travel();
        var added = Call("enqueue", ("body", "2"), ("id", $"i{Jobs - 1}"), ("orderKey", "k0"));
        Assert.True(added["isNew"].AsBool());
        Assert.Equal(added["job"], Call("enqueue", ("body", "2"), ("id", $"i{Jobs - 1}"))["job"]);
        Assert.Equal((1, 1, 0, 0), Count());
        Assert.Equal(Value.Null, Call("find-job", ("job", Jobs - 1))["state"]);
        Assert.Equal(Value.Null, Call("take")["job"]);
        _jobs.CheckIndexes();

        _jobs.Pass(TimeSpan.FromMilliseconds(1));
        _jobs.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Empty(_jobs.FindDue());
        _jobs.CheckIndexes();
        Complete(taken);
        Complete(Call("take"));
        Assert.Equal(0, RowCount);
    }

    [Fact]
    public void Purges_OfAllPartsThatFollowEachOther_LeaveNoRow()
    {
        for (var round = 0; round < 2; round++)
        {
            Repeat(3 * Jobs, _ => Call("enqueue", ("body", "1")));
            Repeat(Jobs, _ => Complete(Call("take"), ("value", "1")));
            Repeat(Jobs, _ => Call("take"));
            _jobs.TimeMs += 60_000;
            Assert.Equal((Jobs, 0, 0, Jobs), Count());

            Value[] counts = [Call("purge-results")["count"], Call("purge", ("dead", true))["count"], Call("purge")["count"]];

            Assert.All(counts, static count => Assert.Equal(Value.Of(Jobs), count));
            Assert.Equal("[]", $"{_jobs.Call("queues")["queues"]}");
            _jobs.CheckIndexes();
        }

        Repeat(9, _ => _jobs.Pass(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(0, RowCount);
    }

    [Fact]
    public void Purge_WhileTheLastOneIsSwept_RemovesOnlyTheNewRows()
    {
        Repeat(2 * Jobs, job => Call("enqueue", ("body", "1"), ("id", $"i{job}"), ("orderKey", $"k{job % 7}")));
        Call("purge");
        var purgedRows = RowCount;
        Repeat(3, job => Call("enqueue", ("body", "2"), ("id", $"new{job}"), ("orderKey", $"k{job % 2}")));
        var taken = Call("take");

        Assert.Equal(Value.Of(2), _jobs.CallAfterUndo("purge", ("queue", "q"))["count"]);

        Assert.Equal((0, 1, 0, 0), Count());
        Complete(taken);
        Assert.Equal(purgedRows, RowCount);
        _jobs.CheckIndexes();
        Repeat(5, _ => _jobs.Pass(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(0, RowCount);
    }

    [Fact]
    public void RedriveAll_OfVeryManyJobs_IsRefused_AndTakesSeveralCallsWithALimit()
    {
        const int Dead = (int)QueueOperations.RedrivenAtOnce + 1;
        Call("configure-queue", ("jobsMax", 2 * Dead));
        Repeat(Dead, _ => Call("enqueue", ("body", "1")));
        Repeat((Dead / 100) + 1, _ => Call("take-many", ("limit", 100)));
        _jobs.TimeMs += 60_000;
        Call("stats");
        Repeat(11, _ => _jobs.Pass(TimeSpan.FromMilliseconds(1)));

        Assert.Equal(QueueOperations.Full, Call("redrive-all-v3").Code);

        var first = Call("redrive-all-v3", ("limit", Dead));
        Assert.Equal((Value.Of(Dead - 1), Value.Of(false)), (first["count"], first["isWhole"]));
        Assert.Equal(Value.Of(1), Call("redrive-all-v3")["count"]);
    }

    [Theory]
    [InlineData(2, "purge", false)]
    [InlineData(1, "purge", true)]
    [InlineData(1, "redrive-all-v3", null)]
    public void Operation_OnAllJobs_TakesThoseWhoseLeasesHaveEnded(int attemptsMax, string operation, bool? dead)
    {
        const int Taken = 1000;
        Call("configure-queue", ("attemptsMax", attemptsMax));
        Repeat(Taken, job => Call("enqueue", ("body", "1"), ("orderKey", $"{job}".PadRight(256, 'k'))));
        Repeat(Taken, _ => Call("take"));
        _jobs.TimeMs += 60_000;

        var answer = dead is null ? Call(operation) : Call(operation, ("dead", dead));

        Assert.Equal(Value.Of(Taken), answer["count"]);
        Assert.Equal((dead is null ? Taken : 0, 0, 0, 0), Count());
    }

    [Fact]
    public void Purges_OfManyQueues_AreSweptAFewAtATime()
    {
        foreach (var queue in Enumerable.Range(0, QueueMachine.LongCallsMax + 1).Select(static number => $"q{number}"))
        {
            Repeat(JobQueue.SweptAtOnce + 1, _ => _jobs.Call("enqueue", ("queue", queue), ("body", "1")));
            _jobs.Call("purge", ("queue", queue));
        }

        Call("enqueue", ("body", "1"));
        Complete(Call("take"), ("value", "1"), ("ttlSeconds", 1));
        _jobs.TimeMs += 1000;

        Assert.Equal(["q0", "q1", "q2", "q3", "q"], ListDue());
        Assert.Equal(["q4", "q", "q0", "q1", "q2"], ListDue());
        Repeat(2, _ => _jobs.Pass(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(0, RowCount);
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(3600, QueueMachine.LongCallsMax)]
    public void Results_ThatHaveGatheredInManyQueues_AreDroppedAFewQueuesAtATime(int seconds, int calls)
    {
        foreach (var queue in Enumerable.Range(0, 5).Select(static number => $"q{number}"))
        {
            Repeat(JobQueue.FewResultsMax + 1, _ =>
            {
                _jobs.Call("enqueue", ("queue", queue), ("body", "1"));
                var taken = _jobs.Call("take", ("queue", queue));
                _jobs.Call(
                    "complete", ("queue", queue), ("job", taken["job"].AsLong()), ("token", taken["token"].AsLong()), ("value", "1"),
                    ("ttlSeconds", 1));
            });
        }

        _jobs.TimeMs += seconds * 1000;

        Assert.Equal(calls, ListDue().Length);
        Repeat(3, _ => _jobs.Pass(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(0, RowCount);
    }

    private static void Repeat(int times, Action<int> action) => Enumerable.Range(0, times).ToList().ForEach(action);

    private string[] ListDue() => [.. _jobs.FindDue().Select(static call => call[0].AsString())];

    private Answer Call(string operation, params (string, object?)[] arguments) => _jobs.Call(operation, [("queue", "q"), .. arguments]);

    private void Complete(Answer taken, params (string, object?)[] more) =>
        Assert.True(Call("complete", [("job", taken["job"].AsLong()), ("token", taken["token"].AsLong()), .. more])["ok"].AsBool());

    private (long Ready, long Taken, long Delayed, long Dead) Count()
    {
        var stats = Call("stats");
        return (stats["ready"].AsLong(), stats["taken"].AsLong(), stats["delayed"].AsLong(), stats["dead"].AsLong());
    }
}
