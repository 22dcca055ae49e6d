using System.Collections.Concurrent;

namespace Csmr.Calls;

/// <summary>
/// Decides which atomic calls may be executed tentatively (M7). If the calls of an operation mostly meet others, as when all of them append to one log, the groups would save and put
/// back state for nothing. Only speed depends on it. Safe for concurrent use.
/// </summary>
internal sealed class TentativeRate
{
    // Of 1,024. A new operation begins as if every call succeeded.
    private const int Always = 1_024;
    private const int Enough = 400;

    // While too few succeed, one call in so many is still tried.
    private const int ProbeEvery = 16;

    private readonly ConcurrentDictionary<string, Rate> _rates = new(StringComparer.Ordinal);

    /// <summary>Whether the next call of an operation may be executed tentatively.</summary>
    public bool Allows(string operation)
    {
        var rate = _rates.GetOrAdd(operation, static _ => new Rate());
        return Volatile.Read(ref rate.Successes) >= Enough || Interlocked.Increment(ref rate.Calls) % ProbeEvery == 0;
    }

    /// <summary>Notes how a call ended that was allowed.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="isFinal">Whether its tentative answers were final.</param>
    public void Note(string operation, bool isFinal)
    {
        if (_rates.TryGetValue(operation, out var rate))
        {
            // Two calls at once may lose one of the notes.
            var successes = Volatile.Read(ref rate.Successes);
            Volatile.Write(ref rate.Successes, successes + (((isFinal ? Always : 0) - successes) / 8));
        }
    }

    private sealed class Rate
    {
        public int Successes = Always;
        public int Calls;
    }
}
