using System.Globalization;
using System.Text;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas.Hangs;

/// <summary>Measures how long the calls of a replica run, by a look at each tick. So a call itself reads no clock.</summary>
/// <param name="limit">The age at which a call hangs.</param>
internal sealed class CallAges(string node, TimeSpan limit, TimeProvider clock)
{
    private const int KeyCharsMax = 100;

    // One look adds at most this part of the limit. If more time has passed, the process was paused, and the call with it.
    private const int LooksMin = 8;

    // The other replicas must know a slow read before its gateway asks one of them.
    private static readonly TimeSpan SlowRead = TimeSpan.FromMilliseconds(50);

    private Dictionary<RunningCall, (TimeSpan Age, LongCall? Named)> _seen = [];
    private long _lookedAt;
    private long _lastNumber;

    /// <summary>Takes the calls that run now.</summary>
    /// <returns>The slow reads and the hanging calls, the oldest first.</returns>
    public LongCall[] Look(RunningCall[] running)
    {
        if (running.Length == 0)
        {
            _seen.Clear();
            return [];
        }

        var passed = TimeSpan.FromTicks(Math.Min(clock.GetElapsedTime(_lookedAt).Ticks, limit.Ticks / LooksMin));
        _lookedAt = clock.GetTimestamp();
        _seen = running.ToDictionary(static call => call, call => AddAge(call, passed));
        return [.. _seen.Values.Select(static seen => seen.Named).OfType<LongCall>().OrderBy(static call => call.Number)];
    }

    // A key is a user's text. It must not begin a line in a log, or control a terminal.
    private static string Shorten(string key)
    {
        var runes = key.EnumerateRunes().Take(KeyCharsMax + 1).ToArray();
        var shown = string.Concat(runes.Take(KeyCharsMax).Select(static rune => IsPrintable(rune) ? rune : Rune.ReplacementChar));
        return runes.Length > KeyCharsMax ? $"{shown}…" : shown;
    }

    private static bool IsPrintable(Rune rune) => Rune.GetUnicodeCategory(rune)
        is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);

    private (TimeSpan Age, LongCall? Named) AddAge(RunningCall call, TimeSpan passed)
    {
        var age = _seen.TryGetValue(call, out var before) ? before.Age + passed : TimeSpan.Zero;
        if (age < (call.Operation.Access == OperationAccess.Read ? SlowRead : limit))
        {
            return (age, null);
        }

        var named = before.Named ?? Name(call);
        return (age, named with { Age = age, IsHanging = age >= limit });
    }

    private LongCall Name(RunningCall call) => new()
    {
        Node = node,
        Number = ++_lastNumber,
        Operation = call.Operation.Title,
        Key = call.Key is { } key ? Shorten(key) : null,
        Build = call.Build.Length > 0 ? call.Build : null,
        ReadDigest = call.Operation.Access == OperationAccess.Read ? LongReads.Digest(call.Packed) : null,
    };
}
