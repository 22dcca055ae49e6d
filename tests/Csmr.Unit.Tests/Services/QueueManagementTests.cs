using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>
/// Jobs are found and cancelled, and queues are emptied and limited. Each call is also rolled back once, and follows a snapshot.
/// </summary>
public sealed class QueueManagementTests
{
    private MachineUnderTest _jobs = new(new QueueMachineType()) { Version = Levels.Newest };

    [Fact]
    public void Cancel_OfADelayedJob_FreesItsOrderKeyAndItsId()
    {
        var delayed = Call("enqueue", ("body", "1"), ("id", "a"), ("orderKey", "k"), ("delaySeconds", 2_592_000))["job"];
        var next = Call("enqueue", ("body", "2"), ("orderKey", "k"))["job"];
        Assert.True(Call("take")["job"].IsNull);

        Assert.Equal("(ok: true, state: delayed)", Call("cancel", ("job", delayed)).ToString());
        Assert.Equal("(ok: false, state: null)", Call("cancel", ("job", delayed)).ToString());
        Assert.Equal(next, Call("take")["job"]);
        Assert.Equal("(ok: false, state: taken)", Call("cancel", ("job", next)).ToString());
        Assert.True(Call("enqueue", ("body", "1"), ("id", "a"))["isNew"].AsBool());
    }

    [Fact]
    public void Purge_RemovesWaitingOrDeadJobs_AndLeavesTakenOnes()
    {
        var dead = Call("enqueue", ("body", "0"), ("id", "dead"))["job"];
        for (var attempt = 0; attempt < 5; attempt++)
        {
            Call("abandon", ("job", dead), ("token", Call("take")["token"]), ("reason", "No host."));
        }

        Call("enqueue", ("body", "1"));
        var taken = Call("take");
        Call("enqueue", ("body", "2"));
        Call("enqueue", ("body", "3"), ("delaySeconds", 60));

        Assert.Equal(2, Call("purge")["count"].AsLong());
        Assert.Equal(
            "(state: dead, body: 0, attempts: 5, reason: No host., id: dead, priority: 0, orderKey: null, untilMs: null, value: null)",
            Call("find-job", ("job", dead)).ToString());
        Assert.False(Call("enqueue", ("body", "0"), ("id", "dead"))["isNew"].AsBool());
        Assert.Equal(1, Call("purge", ("dead", true))["count"].AsLong());
        Assert.True(Call("complete", ("job", taken["job"]), ("token", taken["token"]), ("value", "7"))["ok"].AsBool());
        Assert.Equal("7", Call("find-job", ("job", taken["job"]))["value"].ToString());
    }

    [Fact]
    public void TakenMax_HoldsForAllWorkers_AndOutlastsAnEmptyQueue()
    {
        Call("set-limits", ("takenMax", 0));
        Assert.Equal("""[{"queue":"q","jobs":0,"dead":0}]""", _jobs.Call("queues")["queues"].ToString());
        Enqueue(4);
        Assert.Equal(0, Take());

        Call("set-limits", ("takenMax", 2));
        Assert.Equal((2, 0), (Take(), Take()));
        _jobs.TimeMs += 30_000;
        Assert.Equal(2, Take());
        Call("set-limits");
        Assert.Equal(2, Take());
    }

    [Fact]
    public void TakesPerSecond_HoldsInEverySecond_AlsoIfTheLimitIsSentAgain()
    {
        Enqueue(60);
        var (random, times) = (new Random(1), new List<long>());
        for (var end = _jobs.TimeMs + 10_000; _jobs.TimeMs < end; _jobs.TimeMs += random.Next(150))
        {
            Call("set-limits", ("takesPerSecond", 5));
            times.AddRange(Enumerable.Repeat(_jobs.TimeMs, Take(random.Next(1, 4))));
        }

        Assert.All(times.Zip(times.Skip(5)), static pair => Assert.True(pair.Second - pair.First >= 1_000));
        Assert.InRange(times.Count, 45, 50);
    }

    [Fact]
    public void TakesPerSecond_WhenItAllowsATakeAgain_MakesTheLeaderWrite()
    {
        Enqueue(3);
        Call("set-limits", ("takesPerSecond", 2));
        Assert.Equal(2, Take());
        _jobs = _jobs.Travel();
        _jobs.TimeMs += 999;
        Assert.Empty(_jobs.FindDue());

        _jobs.TimeMs += 1;
        var due = _jobs.Apply(Assert.Single(_jobs.FindDue()));
        Assert.True(due.Operation.HasChanged(due.Outcome));
        Assert.Empty(_jobs.FindDue());
    }

    [Fact]
    public void OldestJob_IsDueFromTheEndOfItsDelay_UntilItIsCompleted()
    {
        var dueMs = _jobs.TimeMs + 60_000;
        Call("enqueue", ("body", "1"), ("delaySeconds", 60));
        Assert.True(Call("stats")["oldestAtMs"].IsNull);
        _jobs.TimeMs += 70_000;
        var taken = Call("take");
        Enqueue(1);
        Assert.Equal(dueMs, Call("stats")["oldestAtMs"].AsLong());
        Call("complete", ("job", taken["job"]), ("token", taken["token"]));
        Assert.Equal(_jobs.TimeMs, Call("stats")["oldestAtMs"].AsLong());
    }

    private void Enqueue(int count)
    {
        for (var job = 0; job < count; job++)
        {
            Call("enqueue", ("body", "1"));
        }
    }

    private int Take(int limit = 100) => Call("take-many", ("limit", limit))["jobs"].ToString().Count(static letter => letter == '{');

    private Answer Call(string operation, params (string Name, object? Value)[] arguments) =>
        (_jobs = _jobs.Travel()).CallAfterUndo(operation, [("queue", "q"), .. arguments]);
}
