using System.Text.Json;
using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>A queue has settings of its own. Each call is also rolled back once, and follows a snapshot.</summary>
public sealed class QueueSettingsTests
{
    private MachineUnderTest _jobs =
        new(new QueueMachineType(), ("attemptsMax", Value.Of(2)), ("deadMax", Value.Of(1))) { Version = Levels.Newest };

    [Fact]
    public void Change_HoldsForOneQueue_KeepsOtherSettings_AndZeroLeavesNothing()
    {
        var empty = _jobs.Snapshot();
        Configure("attemptsMax", 10);
        var answer = Configure("jobsMax", 7);

        Assert.Equal("30 10 7 1 65536", Show(answer["settings"]));
        Assert.Equal("30 2 100000 1 65536", Show(answer["defaults"]));
        Assert.Equal("30 10 7 1 65536", Read("q"));
        Assert.Equal("30 2 100000 1 65536", Read("other"));
        Call("configure-queue", ("attemptsMax", 0), ("jobsMax", 0));
        Assert.Equal(empty, _jobs.Snapshot());
    }

    [Fact]
    public void LimitsAndSettings_DoNotReplaceEachOther()
    {
        Call("set-limits", ("takenMax", 3));
        Configure("attemptsMax", 10);
        Assert.Equal(3, Call("stats")["takenMax"].AsLong());
        Call("set-limits");
        Assert.True(Call("stats")["takenMax"].IsNull);
        Assert.Equal("30 10 100000 1 65536", Read("q"));
    }

    [Theory]
    [InlineData(29_999, 0)]
    [InlineData(30_000, 1)]
    public void MoreAttempts_SaveAJob_OnlyBeforeItsLastLeaseEnds(long passedMs, long dead)
    {
        Enqueue();
        Assert.False(Fail());
        Call("take");
        _jobs.TimeMs += passedMs;
        Configure("attemptsMax", 3);
        _jobs.TimeMs += 1;
        Assert.Equal(dead, Call("stats")["dead"].AsLong());
    }

    [Fact]
    public void FewerAttempts_LetAJobPastThemDie_AtItsNextFailure()
    {
        Configure("attemptsMax", 10);
        Enqueue();
        Assert.Equal([false, false, false], [Fail(), Fail(), Fail()]);
        Configure("attemptsMax", 1);
        Assert.Equal(1, Call("stats")["ready"].AsLong());
        Assert.True(Fail());
    }

    [Fact]
    public void Lease_ChangesOnlyForNewAttemptsThatNameNone()
    {
        Enqueue(3);
        var held = Call("take");
        Configure("leaseSecondsDefault", 5);
        Assert.Equal(_jobs.TimeMs + 30_000, Call("extend", ("job", held["job"]), ("token", held["token"]))["expiresAtMs"].AsLong());
        Assert.Equal(_jobs.TimeMs + 5_000, Call("take-many", ("limit", 1))["expiresAtMs"].AsLong());
        Assert.Equal(_jobs.TimeMs + 9_000, Call("take", ("leaseSeconds", 9))["expiresAtMs"].AsLong());
    }

    [Fact]
    public void SmallerSizes_KeepAllJobs_AndRefuseNewOnes()
    {
        Enqueue(3);
        Assert.Equal([false, true], [Fail(), Fail()]);
        Call("configure-queue", ("jobsMax", 1), ("bodyBytesMax", 1));
        Assert.Equal("queue.body-too-large", Call("enqueue", ("body", "12")).Code);
        Assert.Equal("queue.full", Call("enqueue", ("body", "1")).Code);
        Assert.Equal("queue.full", Call("redrive-all-v3").Code);
        Assert.Equal(2, Call("stats")["ready"].AsLong());
    }

    [Fact]
    public void DeadJobs_AboveTheManifestsNumber_OutlastAMove_AndNoChangeDropsThem()
    {
        Call("configure-queue", ("attemptsMax", 1), ("deadMax", 3));
        Enqueue(3);
        Assert.Equal([true, true], [Fail(), Fail()]);
        Call("take");
        _jobs.TimeMs += 30_000;
        var items = _jobs.CaptureItems().ToList();
        _jobs = _jobs.Fresh();
        items.ForEach(_jobs.Take);

        Assert.Equal("", Configure("deadMax", 2).Code);
        Assert.Equal("", Configure("deadMax", 0).Code);
        Assert.Equal(3, Call("purge", ("dead", true))["count"].AsLong());
        Assert.Equal("30 1 100000 1 65536", Show(Configure("deadMax", 0)["settings"]));
    }

    private static string Show(Value settings) =>
        string.Join(' ', JsonElement.Parse(settings.AsJson()).EnumerateObject().Select(static setting => setting.Value));

    private string Read(string queue) => Show(_jobs.Call("queue-settings", ("queue", queue))["settings"]);

    private Answer Configure(string setting, long value) => Call("configure-queue", (setting, value));

    private void Enqueue(int count = 1)
    {
        for (var job = 0; job < count; job++)
        {
            Call("enqueue", ("body", "123"));
        }
    }

    private bool Fail()
    {
        var taken = Call("take");
        return Call("abandon", ("job", taken["job"]), ("token", taken["token"]))["isDead"].AsBool();
    }

    private Answer Call(string operation, params (string Name, object? Value)[] arguments)
    {
        _jobs = _jobs.Travel();
        return _jobs.CallAfterUndo(operation, [("queue", "q"), .. arguments]);
    }
}
