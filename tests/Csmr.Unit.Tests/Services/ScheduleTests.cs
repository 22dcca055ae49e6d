using System.Globalization;
using System.Text.Json;
using Csmr.Composition.Json;
using Csmr.Machines;
using Csmr.Services.Schedules;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Recurring jobs (N1). Each call is also rolled back once.</summary>
public sealed class ScheduleTests
{
    private MachineUnderTest _schedules = new(new ScheduleMachineType()) { Version = Levels.Newest, TimeMs = ToMs("2026-01-01 00:10") };

    [Theory]
    [InlineData("all", 30, "01:00 02:00 03:00")]
    [InlineData("Once", 30, "01:00")]
    [InlineData(null, 30, "01:00")]
    [InlineData("skip", 1, "")]
    [InlineData("skip", 0, "03:00")]
    public void Runs_ThatWereMissed_FollowTheRule(string? missed, int minutesLate, string expected)
    {
        Define("0 * * * *", ("missed", missed));
        _schedules.TimeMs = ToMs("2026-01-01 03:00") + (minutesLate * 60_000L);
        Assert.Equal(expected, string.Join(' ', Work().Select(static due => due[^5..])));
        _schedules.TimeMs = ToMs("2026-01-01 04:00");
        Assert.Equal(["01-01 04:00"], Work());
    }

    /// <summary>In Berlin, 02:30 does not exist on 29 March 2026, and exists twice on 25 October.</summary>
    [Theory]
    [InlineData("2026-03-28 00:00", "03-28 01:30, 03-29 01:00, 03-30 00:30")]
    [InlineData("2026-10-24 00:00", "10-24 00:30, 10-25 00:30, 10-26 01:30")]
    public void NightlyJob_WhenTheClocksChange_RunsOnceEachNight(string start, string expected)
    {
        _schedules.TimeMs = ToMs(start);
        Define("30 2 * * *", ("timeZone", "europe/berlin"), ("missed", "all"));
        _schedules.Pass(TimeSpan.FromDays(3));
        Assert.Equal(expected, string.Join(", ", Work()));
    }

    /// <summary>The zone's data call the winter time its daylight time.</summary>
    [Theory]
    [InlineData("30 1 27-29 3 *", "2027-03-26 00:00", 96, "03-27 01:30, 03-28 01:00, 03-29 00:30")]
    [InlineData("0 1 * * *", "2027-03-27 23:30", 2, "03-28 01:00")]
    [InlineData("0 * * * *", "2027-03-27 23:30", 3, "03-28 00:00, 03-28 01:00, 03-28 02:00")]
    [InlineData("0 * * * *", "2027-10-30 23:30", 3, "10-31 00:00, 10-31 01:00, 10-31 02:00")]
    [InlineData("30 1 * * *", "2027-10-30 23:30", 3, "10-31 00:30")]
    public void Schedule_InDublin_RunsOnceAtEachTime(string cron, string start, int hours, string expected)
    {
        _schedules.TimeMs = ToMs(start);
        Define(cron, ("timeZone", "Europe/Dublin"), ("missed", "all"));
        _schedules.Pass(TimeSpan.FromHours(hours));
        Assert.Equal(expected, string.Join(", ", Work()));
    }

    [Fact]
    public void Time_ThatIsNotAfterTheLastRun_IsNotStored()
    {
        Call("schedule", ("name", "a"), ("cron", "0 * * * *"));
        Call("plan-run", ("name", "a"), ("basis", Assert.Single(_schedules.FindDue())["basis"]), ("dueAtMs", _schedules.TimeMs));
        Assert.Empty(Work());
        _schedules.Pass(TimeSpan.FromHours(1));
        Assert.Equal(["01-01 01:00"], Work());
    }

    [Theory]
    [InlineData("0 * * * *", null, " 0  *\t* * * ", null, true)]
    [InlineData("0 * * * *", null, "0 * * * *", "utc", true)]
    [InlineData("0 * * * *", "GMT", "@Hourly", "Etc/UTC", true)]
    [InlineData("0 * * * mon-fri", "Asia/Tokyo", "00 0 0-23 ? 1-12 MON,2-5", " asia/tokyo", true)]
    [InlineData("0 */1 * * *", "US/Pacific", "0 * * * *", "America/Los_Angeles", true)]
    [InlineData("0 * * * *", "Europe/Kiev", "0 * * * *", "Europe/Kyiv", true)]
    [InlineData("0 * * * *", null, "1 * * * *", null, false)]
    [InlineData("0 * * * *", null, "0 * * * *", "Asia/Kolkata", false)]
    public void Schedule_ThatIsSentAgain_KeepsItsRunsIfItMeansTheSame(string cron, string? zone, string again, string? zoneAgain, bool keepsRuns)
    {
        Define(cron, ("timeZone", zone), ("missed", "all"));
        _schedules.Pass(TimeSpan.FromHours(2));
        Define(again, ("timeZone", zoneAgain), ("missed", "all"));
        Assert.Equal(keepsRuns ? ["01-01 01:00", "01-01 02:00"] : [], Work());
    }

    [Theory]
    [InlineData(Replay.Schedules, true, "01-01 01:00")]
    [InlineData(Levels.Newest, true, "")]
    [InlineData(Levels.Newest, false, "")]
    public void Skip_AfterAFailedAttempt_GivesNoLateRun(int level, bool isAbandoned, string expected)
    {
        _schedules = new(new ScheduleMachineType()) { Version = Replay.Schedules, TimeMs = ToMs("2026-01-01 00:10") };
        Define("0 * * * *", ("missed", "skip"), ("graceSeconds", 2));
        _schedules.TimeMs = ToMs("2026-01-01 01:00");
        Call("abandon-run", ("name", "a"), ("token", Call("take-run")["token"]));
        var second = Call("take-run", ("leaseSeconds", 9));
        _schedules.Raise(level);
        _schedules.Pass(TimeSpan.FromSeconds(8));
        Assert.True(Call(isAbandoned ? "abandon-run" : "extend-run", ("name", "a"), ("token", second["token"]))["ok"].AsBool());

        _schedules.TimeMs += 9_000;
        Assert.Equal(expected.Length == 0, _schedules.Copy().Call("take-run", ("queue", "q")).Outcome.IsNegative);
        Assert.Equal(expected, string.Join(", ", Work()));
        _schedules.TimeMs = ToMs("2026-01-01 02:00");
        Assert.Equal(["01-01 02:00"], Work());
    }

    [Fact]
    public void Time_ThatAFormerLeaderSendsLate_GetsNoSecondRun()
    {
        Call("schedule", ("name", "a"), ("cron", "0 * * * *"));
        var late = Assert.Single(_schedules.FindDue());
        _schedules.Pass(TimeSpan.FromHours(1));
        Call("complete-run", ("name", "a"), ("token", Call("take-run")["token"]));
        _schedules.Apply(late);
        Assert.Empty(Work());
    }

    [Fact]
    public void Time_OfAnEarlierExpression_IsNotStored()
    {
        Call("schedule", ("name", "a"), ("cron", "0 * * * *"));
        var late = Assert.Single(_schedules.FindDue());
        Call("schedule", ("name", "a"), ("cron", "30 1 * * *"));
        _schedules.Apply(late);
        _schedules.Pass(TimeSpan.FromHours(2));
        Assert.Equal(["01-01 01:30"], Work());
    }

    [Fact]
    public void Run_WhoseWorkerIsTooSlow_GoesToAnotherOne()
    {
        Define("0 * * * *", ("missed", "skip"), ("graceSeconds", 600));
        _schedules.TimeMs = ToMs("2026-01-01 01:00");
        Define("0 * * * *", ("missed", "skip"), ("graceSeconds", 600), ("body", "7"));
        var slow = Call("take-run", ("leaseSeconds", 100));
        _schedules.Pass(TimeSpan.FromSeconds(99));
        Assert.Equal(_schedules.TimeMs + 100_000, Call("extend-run", ("name", "a"), ("token", slow["token"]))["expiresAtMs"].AsLong());
        Assert.Empty(Work());

        _schedules.Pass(TimeSpan.FromSeconds(100));
        var second = Call("take-run");
        Assert.Equal((slow["dueAtMs"], "7", 2), (second["dueAtMs"], second["body"].ToString(), second["attempt"].AsLong()));
        Assert.False(Call("complete-run", ("name", "a"), ("token", slow["token"]))["ok"].AsBool());
        Call("abandon-run", ("name", "a"), ("token", second["token"]), ("delaySeconds", 5));
        Assert.Empty(Work());
        _schedules.Pass(TimeSpan.FromSeconds(5));
        Assert.Equal(["01-01 01:00"], Work());
    }

    [Fact]
    public void Zone_ThatTheLeaderLacks_IsShownAsAProblem()
    {
        Define("0 * * * *", ("timeZone", "Mars/Olympus"));
        Assert.Contains("\"problem\":\"timeZone is no time zone", _schedules.Call("schedules", ("queue", "q"))["schedules"].ToString(), StringComparison.Ordinal);
        Assert.Empty(_schedules.FindDue());
        _schedules.TimeMs += 60_000;
        Assert.Single(_schedules.FindDue());
    }

    [Theory]
    [InlineData(" 30\t2  * * mon-FRI\r\n", "utc", null)]
    [InlineData("*/5 * * * * *", "Asia/Kolkata", null)]
    [InlineData("@daily", "AMERICA/SAO_PAULO", null)]
    [InlineData("61 * * * *", "UTC", "cron")]
    [InlineData("* * *", "UTC", "cron")]
    [InlineData(" ", "UTC", "cron")]
    [InlineData("H * * * *", "UTC", "cron")]
    [InlineData("0 0 30 2 *", "UTC", "cron")]
    [InlineData("* * * * *", "Europe", "timeZone")]
    [InlineData("* * * * *", "zone.tab", "timeZone")]
    [InlineData("* * * * *", "a\0b", "timeZone")]
    [InlineData("* * * * *", " ", "timeZone")]
    public void Gateway_ChecksTheExpressionAndTheZone(string cron, string timeZone, string? wrong)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(new { queue = "q", name = "a", cron, timeZone });
        Assert.Equal(wrong is null, ArgumentBinder.TryBind(_schedules.Type.Definition.Find("schedule")!.Parameters, json, out _, out var problem));
        Assert.Equal(wrong, problem?.Argument);
    }

    private static long ToMs(string utc) => DateTimeOffset.Parse(utc + "Z", CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    private void Define(string cron, params (string Name, object? Value)[] further)
    {
        Call("schedule", [("name", "a"), ("cron", cron), .. further]);
        _schedules.Pass(TimeSpan.Zero);
    }

    /// <summary>Completes all runs that are due, and returns their times.</summary>
    private List<string> Work()
    {
        var times = new List<string>();
        for (_schedules.Pass(TimeSpan.Zero); Call("take-run") is { Outcome.IsNegative: false } run; _schedules.Pass(TimeSpan.Zero))
        {
            _schedules = _schedules.Travel();
            times.Add(DateTimeOffset.FromUnixTimeMilliseconds(run["dueAtMs"].AsLong()).ToString("MM-dd HH:mm", CultureInfo.InvariantCulture));
            Assert.True(Call("complete-run", ("name", "a"), ("token", run["token"]))["ok"].AsBool());
        }

        return times;
    }

    private Answer Call(string operation, params (string Name, object? Value)[] arguments) => _schedules.CallAfterUndo(operation, [("queue", "q"), .. arguments]);
}
