using System.Diagnostics;
using System.Globalization;
using Csmr.Services.Schedules;

namespace Csmr.Unit.Tests.Services;

/// <summary>The times of schedules in all zones, around each change of their clocks. The expected times come from the C library's <c>zdump</c> and a clock that goes minute by minute.</summary>
public sealed class ZoneChangeTests
{
    private const string Names = "/usr/share/zoneinfo/tzdata.zi";
    private const string Zdump = "/usr/bin/zdump";
    private const long Minute = 60;
    private const long Hour = 3_600;

    [Theory]
    [InlineData(2027, 2027, true)]
    [InlineData(2038, 2038, true, Traits = ["Long", "seeds"])]
    [InlineData(2010, 2020, false, Traits = ["Long", "seeds"])] // zones skip a day, change their offset, and give up summer time
    [InlineData(2050, 2050, false, Traits = ["Long", "seeds"])]
    public void Times_AroundEachChangeOfEachZone_AreThoseOfZdump(int firstYear, int lastYear, bool withAliases)
    {
        var changes = ReadChanges(ListZones(withAliases), firstYear, lastYear);
        Assert.Contains(changes, static change => change.Zone == "Europe/Dublin");
        Assert.Empty(changes.Select(FindDifference).OfType<string>());
    }

    /// <summary>The data list the changes up to 2037 or 2038, and then give a rule.</summary>
    [Theory]
    [InlineData("Australia/Sydney")]
    [InlineData("Australia/Lord_Howe")]
    public void Midnight_OfEachNewYear_HasTheSummerTimeOfTheSouth(string zone) => Assert.All(Enumerable.Range(2027, 16), year =>
    {
        var midnight = new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.FromHours(11)).ToUnixTimeMilliseconds();
        Assert.Equal(midnight, CronTimes.FindNext("0 0 1 1 *", zone, midnight - (Hour * 1000)).AtMs);
    });

    /// <summary>The small letters come first, because .NET keeps each zone that it has found under its name in any letter case.</summary>
    [Fact]
    public void Names_OfAllZones_AreKnownInAnyLetterCase() => Assert.All(ListZones(withAliases: true), static name =>
    {
        var small = ServerZones.Find(name.ToLowerInvariant());
        Assert.NotNull(small);
        Assert.Equal(small.Id, ServerZones.Find(name)?.Id);
        Assert.Equal(small.Id, ServerZones.Find(name.ToUpperInvariant())?.Id);
    });

    private static string[] ListZones(bool withAliases)
    {
        Assert.SkipUnless(File.Exists(Names) && File.Exists(Zdump), "The test needs the packages tzdata and libc-bin.");
        return
        [
            .. File.ReadLines(Names).Select(static line => line.Split(' '))
                .Select(words => words switch { ["Z", var name, ..] => name, ["L", _, var name] when withAliases => name, _ => null })
                .OfType<string>().Where(static name => name != "Factory" && File.Exists($"/usr/share/zoneinfo/{name}")),
        ];
    }

    private static string? FindDifference(ClockChange change)
    {
        foreach (var (cron, repeats, matches) in ListLines(change))
        {
            long[] expected = [.. ListRuns(change, repeats, matches)];
            for (var after = change.At - (2 * Hour); after <= change.At + (2 * Hour); after += Hour / 2)
            {
                foreach (var afterMs in (long[])[(after * 1000) - 1, after * 1000])
                {
                    var (found, next) = (CronTimes.FindNext(cron, change.Zone, afterMs).AtMs, Array.Find(expected, run => run * 1000 > afterMs));
                    if (next > 0 ? found != next * 1000 : !(found > change.End * 1000))
                    {
                        return $"'{cron}' in {change.Zone} after {Show(afterMs)}: {Show(found ?? 0)}, and not {Show(next * 1000)}";
                    }
                }
            }
        }

        return null;
    }

    private static IEnumerable<(string Cron, bool Repeats, Func<DateTime, bool> Matches)> ListLines(ClockChange change)
    {
        yield return ("*/15 * * * *", true, static time => time.Minute % 15 == 0);
        yield return ("@hourly", true, static time => time.Minute == 0);

        // The skipped or repeated times begin here.
        var first = ToTime(change.At + Math.Min(change.Before, change.After));
        yield return ($"*/20 {first.Hour} {first.Day} {first.Month} *", true, time => (time.Date, time.Hour, time.Minute % 20) == (first.Date, first.Hour, 0));
        foreach (var minutes in (int[])[-1, 0, 29, 30, 60, 120])
        {
            var daily = first.AddMinutes(minutes);
            yield return ($"{daily.Minute} {daily.Hour} * * *", false, time => time.TimeOfDay == daily.TimeOfDay);
        }
    }

    /// <summary>A run is due if the clock shows a wanted time, or has jumped over one. A time of day that the clock has shown before counts only for periodic lines.</summary>
    private static IEnumerable<long> ListRuns(ClockChange change, bool repeats, Func<DateTime, bool> matches)
    {
        var shown = change.Start + change.Before;
        for (var moment = change.Start + Minute; moment <= change.End; moment += Minute)
        {
            var local = moment + (moment < change.At ? change.Before : change.After);
            var isDue = repeats && matches(ToTime(local));
            for (; shown < local; shown += Minute)
            {
                isDue |= matches(ToTime(shown + Minute));
            }

            if (isDue)
            {
                yield return moment;
            }
        }
    }

    // With -V, each change has two lines: the second before it, and its first second.
    private static ClockChange[] ReadChanges(string[] zones, int firstYear, int lastYear)
    {
        using var zdump = Process.Start(new ProcessStartInfo(Zdump, ["-V", "-c", $"{firstYear},{lastYear + 1}", .. zones]) { RedirectStandardOutput = true, UseShellExecute = false })!;
        var lines = zdump.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. lines.Chunk(2).Select(static pair => new ClockChange(pair[1][0], ReadMoment(pair[1]), ReadOffset(pair[0]), ReadOffset(pair[1])))];

        static long ReadMoment(string[] words) =>
            DateTimeOffset.ParseExact(string.Join(' ', words[2..6]), "MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).ToUnixTimeSeconds();

        static long ReadOffset(string[] words) => long.Parse(words[^1]["gmtoff=".Length..], CultureInfo.InvariantCulture);
    }

    private static DateTime ToTime(long seconds) => DateTime.UnixEpoch.AddSeconds(seconds);

    private static string Show(long ms) => DateTime.UnixEpoch.AddMilliseconds(ms).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);

    private sealed record ClockChange(string Zone, long At, long Before, long After)
    {
        public long Start => At - (3 * Hour);

        public long End => At + (6 * Hour);
    }
}
