using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Csmr.UserCode.Counting;

/// <summary>
/// A time-out ends a match at some replicas only, so replicas match without one. In its place, a pattern that may be slow gets the engine
/// that needs linear time. The code that <see cref="CountedCall"/> adds calls the public methods.
/// </summary>
[DebuggerNonUserCode]
public static class Regexes
{
    private const int KeptMax = 200;

    private static readonly ConcurrentDictionary<Recipe, Regex> Kept = new();

    /// <summary>Returns the expression that matches in the place of the user's. Generated ones count their steps themselves.</summary>
    /// <param name="written">The user's expression.</param>
    /// <param name="mayBeLinear">False if the code reads all captures of a group. The linear engine keeps only the last one.</param>
    /// <param name="meter">The call's meter.</param>
    public static Regex? Choose(Regex? written, bool mayBeLinear, Meter meter) =>
        meter.IsReplicated && written?.GetType() == typeof(Regex) && MayBeSlow(written.ToString(), written.MatchTimeout)
            ? Get(written.ToString(), written.Options, written.MatchTimeout, mayBeLinear, meter)
            : written;

    /// <summary>Returns the expression for a static method of <see cref="Regex"/>.</summary>
    public static Regex Get(string pattern, RegexOptions options, TimeSpan timeout, bool mayBeLinear, Meter meter)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        var recipe = meter.IsReplicated
            ? new Recipe(pattern, options, Regex.InfiniteMatchTimeout, mayBeLinear && MayBeSlow(pattern, timeout))
            : new Recipe(pattern, options, timeout, IsLinear: false);
        if (Kept.TryGetValue(recipe, out var kept))
        {
            return kept;
        }

        if (Kept.Count >= KeptMax)
        {
            Kept.Clear();
        }

        var linear = recipe.IsLinear ? TryMakeLinear(pattern, options) : null;
        return Kept.GetOrAdd(recipe, linear ?? new Regex(pattern, options, recipe.Timeout));
    }

    public static TimeSpan NoTimeout() => Regex.InfiniteMatchTimeout;

    /// <summary>Returns null if the linear engine lacks a part of the pattern, such as a lookahead or a backreference.</summary>
    internal static Regex? TryMakeLinear(string pattern, RegexOptions options)
    {
        try
        {
            return new Regex(pattern, options | RegexOptions.NonBacktracking, Regex.InfiniteMatchTimeout);
        }
        catch (Exception cause) when (cause is NotSupportedException or ArgumentException)
        {
            return null;
        }
    }

    // The linear engine needs long for its start. Only a repeated group makes the other one take exponential time.
    private static bool MayBeSlow(string pattern, TimeSpan timeout) =>
        (timeout != Regex.InfiniteMatchTimeout && pattern.AsSpan().ContainsAny("+*{"))
        || pattern.Contains(")+", StringComparison.Ordinal)
        || pattern.Contains(")*", StringComparison.Ordinal)
        || pattern.Contains("){", StringComparison.Ordinal);

    private readonly record struct Recipe(string Pattern, RegexOptions Options, TimeSpan Timeout, bool IsLinear);
}
