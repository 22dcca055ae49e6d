using Microsoft.DurableTask.Protobuf;

#pragma warning disable CS0612 // The protocol calls the chunks deprecated, but the SDK for .NET sends them.

namespace Csmr.TaskHub.Protocol;

/// <summary>Joins the chunks in which a worker sends a large turn. WF2: nothing is stored before the last one. Thread-safe.</summary>
internal sealed class TurnChunks
{
    // A worker may die between two chunks, so the oldest turn makes room.
    private const int TurnsMax = 16;

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, List<OrchestratorResponse>> _begun = [];

    /// <summary>Returns whether the turn goes on. If not, <paramref name="whole"/> is the turn, or null if a chunk is missing.</summary>
    public bool Add(OrchestratorResponse chunk, out OrchestratorResponse? whole)
    {
        whole = chunk;
        if (chunk is { IsPartial: false, ChunkIndex: null })
        {
            return false;
        }

        lock (_lock)
        {
            var chunks = _begun.Remove(chunk.CompletionToken, out var earlier) ? earlier : [];
            var index = chunk.ChunkIndex ?? chunks.Count;
            if (index > chunks.Count)
            {
                whole = null;
                return false;
            }

            // A worker repeats a chunk if it has got no answer.
            chunks = [.. chunks.Take(index), chunk];

            // A turn past its limit fails, so its other chunks are not needed.
            if (!chunk.IsPartial || chunks.Sum(static one => (long)one.CalculateSize()) > LargeResults.MessageBytesMax)
            {
                whole = chunks[0].Clone();
                whole.Actions.AddRange(chunks.Skip(1).SelectMany(static one => one.Actions));
                return false;
            }

            _begun.Add(chunk.CompletionToken, chunks);
            if (_begun.Count > TurnsMax)
            {
                _begun.RemoveAt(0);
            }

            return true;
        }
    }
}
