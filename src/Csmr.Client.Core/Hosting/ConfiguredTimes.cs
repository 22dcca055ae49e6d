using Microsoft.Extensions.Configuration;

namespace Csmr.Client.Hosting;

/// <summary>Checks the times in a section of the application's configuration.</summary>
internal static class ConfiguredTimes
{
    private static readonly string[] Names = ["Timeout", "TryTimeout", "CloseTimeout"];

    /// <summary>Checks a time-out.</summary>
    /// <returns>A sentence that says what is wrong; null if the time is valid.</returns>
    public static string? FindProblem(string setting, TimeSpan time, bool allowsZero = false)
    {
        var isLongEnough = time > TimeSpan.Zero || (allowsZero && time == TimeSpan.Zero);

        // The configuration reads '10' as ten days.
        return isLongEnough && time <= CallOptions.TimeoutMax ? null
            : $"{setting} is {time:c} (days.hours:minutes:seconds). It must be {(isLongEnough ? "at most 24 hours" : "above 0")}. "
                + "Write 00:00:10 for ten seconds.";
    }

    /// <summary>Finds times that are written as a bare number. The configuration would read <c>1</c> as one day.</summary>
    /// <returns>A sentence for each one.</returns>
    public static IEnumerable<string> FindBareNumbers(IConfigurationSection section) => FindBareNumbers(section, Names);

    /// <summary>Does the same for other settings than those of a client.</summary>
    public static IEnumerable<string> FindBareNumbers(IConfigurationSection section, string[] names) =>
        from name in names
        let text = section[name]?.Trim()
        where long.TryParse(text, out var days) && days != 0
        select $"{section.Path}:{name} is {text}, which means days (days.hours:minutes:seconds). Write 00:00:10 for ten seconds.";
}
