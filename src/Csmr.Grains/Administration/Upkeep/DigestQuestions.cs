using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Grains.Replicas;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>Asks the servers for their parts of one verification, and notes why one gives none. Thread-safe.</summary>
internal sealed class DigestQuestions(IGrainFactory grains, TimeProvider clock, string group, string id)
{
    // A broken connection loses a question or its answer without a sign. A server tells of its lag before this time.
    private static readonly TimeSpan RepeatPause = VerificationStore.LagLimit + TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, string> _failures = new(StringComparer.Ordinal);

    /// <summary>A sentence for each node that has not answered.</summary>
    public IReadOnlyDictionary<string, string> Failures => _failures;

    /// <summary>Announces the verification; null if the server does not answer.</summary>
    public async Task<RepairNote[]?> AnnounceAsync(string node)
    {
        try
        {
            return await grains.GetUpkeep(node).ExpectAsync(group, id);
        }
        catch (Exception)
        {
            _failures[node] = $"The server {node} does not answer.";
            return null;
        }
    }

    /// <summary>Waits for the digest of a server that knows of the verification; null if it gives none within the limit.</summary>
    public async Task<StateDigest?> CollectAsync(string node, TimeSpan limit)
    {
        if (_failures.ContainsKey(node))
        {
            return null;
        }

        for (var end = Deadline.After(limit, clock); !end.IsOver;)
        {
            var asking = grains.GetUpkeep(node).GetDigestAsync(group, id);
            asking.Ignore();
            await ((Task)asking).WaitAsync(RepeatPause, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asking.IsCompletedSuccessfully)
            {
                return await asking;
            }

            if (asking.IsCompleted)
            {
                _failures[node] = $"At {node}: {asking.Exception?.InnerException?.Message}";
                return null;
            }
        }

        _failures[node] = $"The server {node} has not read its state within {limit.TotalMinutes:0} minutes.";
        return null;
    }
}
