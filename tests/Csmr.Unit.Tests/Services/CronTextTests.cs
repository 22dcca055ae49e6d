using System.Text.Json;
using Cronos;
using Csmr.Composition.Json;
using Csmr.Services.Schedules;

namespace Csmr.Unit.Tests.Services;

/// <summary>Cron expressions and names of time zones, as people and other systems write them.</summary>
public sealed class CronTextTests
{
    [Theory]
    [InlineData("0 12 * * ? *", "leave out the year")]
    [InlineData("*/5 * * * ? *", "leave out the year")]
    [InlineData("0/5 * * * ? *", "leave out the year")]
    [InlineData("15 10 ? * 6 *", "leave out the year")]
    [InlineData("0 18 ? * MON-FRI *", "leave out the year")]
    [InlineData("? 3 * * *", "'?' outside of the day and the weekday")]
    [InlineData("0 0 12 * * ? 2027", "Leave out the year")]
    [InlineData("0 15 10 ? * 6L", "Write weekdays as names")]
    [InlineData("0 15 10 ? * 6#3", "Write weekdays as names")]
    [InlineData("0 0 9 ? * 2-6", "Write weekdays as names")]
    [InlineData("0 0 9 ? * mon,4", "Write weekdays as names")]
    [InlineData("0 0 9 ? * 1/2", "Write weekdays as names")]
    [InlineData("CRON_TZ=Europe/Berlin 0 9 * * *", "Give the zone as timeZone")]
    [InlineData("TZ=UTC @daily", "Give the zone as timeZone")]
    public void Line_OfAnotherSystem_IsRefusedWithItsRemedy(string cron, string remedy) => Assert.Contains(remedy, Check("schedule", cron), StringComparison.Ordinal);

    [Theory]
    [InlineData("0 0 12 * * ?")]
    [InlineData("0 0 9 ? * MON-FRI")]
    [InlineData("0 15 10 ? * FRIL")]
    [InlineData("0 15 10 ? * fri#3")]
    [InlineData("0 0 9 ? * 0-4")]
    [InlineData("0 0 9 * * 1-5")]
    [InlineData("0 9 ? * 1-5")]
    [InlineData("0 9 */2 * MON")]
    [InlineData("0 0 9 13 * FRI")]
    public void Line_WithOneMeaning_IsAccepted(string cron) => Assert.Equal((null, null), (Check("schedule", cron), Check("schedule-v3", cron)));

    [Fact]
    public void Line_OfUnixWithADayAndAWeekday_IsRefusedFromTheThirdVersionOn()
    {
        Assert.Null(Check("schedule", "30 4 1,15 * 5"));
        Assert.Contains("make two schedules", Check("schedule-v3", "30 4 1,15 * 5"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("localtime")]
    [InlineData("posixrules")]
    [InlineData("Factory")]
    [InlineData("right/Europe/Berlin")]
    [InlineData("posix/Europe/Berlin")]
    [InlineData("Europe//Berlin")]
    [InlineData("./Europe/Berlin")]
    [InlineData("Europe/Berln")]
    [InlineData("W. Europe Standard Time")]
    [InlineData("UTC+2")]
    public void Name_OfNoIanaZone_IsRefused(string zone) => Assert.Contains("Use the IANA name", Check("schedule", "@daily", zone), StringComparison.Ordinal);

    /// <summary>An earlier release has accepted them.</summary>
    [Theory]
    [InlineData("0 0 9 ? * 5", "UTC", 9 + 24)]
    [InlineData("0 9 * * *", "us/pacific", 17)]
    [InlineData("0 9 * * *", "right/Europe/Berlin", 8)]
    [InlineData("0 9 * * *", "Etc/GMT-3", 6)]
    public void StoredSchedule_GoesOn(string cron, string zone, int hours) => Assert.Equal((hours * 3_600_000L, null), CronTimes.FindNext(cron, zone, 0));

    /// <summary>Replicas compare lines without the library. Both must agree.</summary>
    [Fact]
    public void Lines_AreTheSame_IfTheLibraryReadsTheSameValues()
    {
        string[][] fields =
        [
            ["0", "00", "*", "*/1", "0-59", "0/30", "0,30", "30,0", "*/30", "58-1", "0,1,58,59"],
            ["*", "0-59", "5", "5-5", "10-20/5", "10,15,20"],
            ["2", "02", "*/12", "0,12", "22-2", "0-2,22,23"],
            ["*", "?", "1-31", "L", "l", "LW", "L-1", "1", "1W", "*/10", "1,11,21,31"],
            ["*", "1-12", "jan", "1", "JUL", "NOV-FEB", "1,2,11,12", "*/6", "1,7"],
            ["*", "?", "0-6", "1-7", "0", "7", "sun", "MON-FRI", "1-5", "5L", "friL", "5#2", "FRI#2", "5#3", "FRI-MON", "0,1,5,6", "1/2", "0,1,3,5", "*/2", "0,2,4,6"],
        ];
        Assert.All(fields.SelectMany(static (texts, field) => texts.SelectMany(one => texts.Select(other => (One: ToLine(one, field), Other: ToLine(other, field))))), static pair =>
            Assert.Equal(Describe(pair.One) == Describe(pair.Other), CronLine.AreSame(pair.One, pair.Other)));

        static string ToLine(string text, int field) => string.Join(' ', Enumerable.Range(0, 6).Select(other => other == field ? text : "*"));
        static string Describe(string cron) => CronExpression.Parse(cron, CronFormat.IncludeSeconds).ToString();
    }

    private static string? Check(string operation, string cron, string timeZone = "UTC")
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(new { queue = "q", name = "a", cron, timeZone });
        return ArgumentBinder.TryBind(ScheduleOperations.Machine.Find(operation)!.Parameters, json, out _, out var problem) ? null : problem.Message;
    }
}
