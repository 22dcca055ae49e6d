using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Logs the exceptions of a replica's state machine, for its author. Callers get only the type of an exception: their answer is replicated state, and a stack may differ between replicas.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="silo">The silo.</param>
/// <param name="logger">The log.</param>
internal sealed partial class MachineFaults(string group, string silo, ILogger logger)
{
    private const int KindsMax = 50;
    private const int CharsMax = 4096;

    private static readonly ConditionalWeakTable<GroupPlan, ConcurrentDictionary<(string Operation, string Source), string>> Reporters = [];

    private readonly Dictionary<(string Operation, string? Source), long> _counts = [];

    /// <summary>The group, if all its replicas write to one log. Then only the first one that meets a defect reports it.</summary>
    public GroupPlan? SharedBy { get; init; }

    /// <summary>
    /// Logs the first exception of each operation and place in the code in full, up to 50 of them. The following ones are counted: the 10th, the 100th, the 1000th and so on log their
    /// number.
    /// </summary>
    /// <param name="operation">The operation.</param>
    /// <param name="exception">The exception.</param>
    /// <param name="key">The key of the entity; null for other machines.</param>
    public void Note(string operation, Exception exception, string? key = null)
    {
        var source = GetSource(exception);
        if (SharedBy is not null && Reporters.GetOrCreateValue(SharedBy).GetOrAdd((operation, source), silo) != silo)
        {
            return;
        }

        if (_counts.TryGetValue((operation, source), out var count))
        {
            _counts[(operation, source)] = ++count;
            if (IsPowerOfTen(count))
            {
                LogCount(operation, group, silo, count, source);
            }

            return;
        }

        if (_counts.Count == KindsMax)
        {
            return;
        }

        _counts.Add((operation, source), 1);

        var text = $"{exception.GetType()}: {exception.Message[..Math.Min(exception.Message.Length, CharsMax)]} {FindLine(exception)}";
        LogThrown(operation, key is null ? "" : $" for key '{key}'", group, silo, text, exception);
        if (_counts.Count == KindsMax)
        {
            LogNoMore(group, silo, KindsMax);
        }
    }

    /// <summary>
    /// Gets the exception's type and the first place of its stack. Its text would differ by whether the lines are loaded. Each build
    /// counts apart, because the replay of an earlier one may have no lines.
    /// </summary>
    private static string GetSource(Exception exception)
    {
        var frames = new StackTrace(exception, fNeedFileInfo: false).GetFrames();
        var first = frames.FirstOrDefault();
        var own = frames.Select(static frame => frame.GetMethod()?.Module).FirstOrDefault(static module =>
            module is not null && AssemblyLoadContext.GetLoadContext(module.Assembly) != AssemblyLoadContext.Default);
        var place = $"{exception.GetType()} at {first?.GetMethod()?.DeclaringType}.{first?.GetMethod()?.Name}+{first?.GetILOffset()}";
        return own is null ? place : $"{place} in module {own.ModuleVersionId}";
    }

    /// <summary>Finds the first place of the stack that has a line, which is mostly in the user's code.</summary>
    private static string FindLine(Exception exception)
    {
        var places = (exception.StackTrace ?? "").Split('\n', StringSplitOptions.TrimEntries);
        return Array.Find(places, static place => place.Contains(":line ", StringComparison.Ordinal)) ?? places[0];
    }

    private static bool IsPowerOfTen(long number)
    {
        while (number % 10 == 0)
        {
            number /= 10;
        }

        return number == 1;
    }

    [LoggerMessage(
        EventName = LogEvents.MachineFailed,
        Level = LogLevel.Error,
        Message = "The state machine of group {Group} at {Silo} failed in operation '{Operation}'{OfKey}, whose callers get "
            + "'machine-failed'. Further failures at this place are only counted. {Exception}")]
    private partial void LogThrown(string operation, string ofKey, string group, string silo, string exception, Exception cause);

    [LoggerMessage(Level = LogLevel.Error, Message = "The state machine of group {Group} at {Silo} has failed {Count} times in operation '{Operation}' with {Source}. The first time is logged in full")]
    private partial void LogCount(string operation, string group, string silo, long count, string source);

    [LoggerMessage(Level = LogLevel.Error, Message = "The state machine of group {Group} at {Silo} failed in {Count} different ways. Further ones are not logged until the process restarts")]
    private partial void LogNoMore(string group, string silo, int count);
}
