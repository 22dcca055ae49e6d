using System.Text.Json;

namespace Csmr.Client.Hosting;

/// <summary>The result of a purge of several instances.</summary>
/// <param name="Purged">The number of deleted instances, with their descendants.</param>
/// <param name="Obstacles">One sentence for each instance that stays, because it or a descendant has not ended.</param>
internal sealed record PurgeCount(int Purged, IReadOnlyList<string> Obstacles);

/// <summary>Deletes instances of workflows for an SDK or an operator. WF10: an instance stays if a descendant stays.</summary>
internal sealed class WorkflowPurge(IWorkflowHost host, TimeProvider time)
{
    private const string NotEnded = "workflow.not-ended";
    private const int AtOnce = 100;

    // A client often purges right after a recursive termination, which is still on its way to the descendants.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Purges one instance, and returns the number of deleted ones.</summary>
    /// <exception cref="CsmrRefusedException">It or a descendant has not ended.</exception>
    public async Task<int> RunAsync(string id, bool isRecursive)
    {
        var count = await TryAsync(id, isRecursive, ancestors: []).ConfigureAwait(false);
        return count.Obstacles is [var obstacle, ..]
            ? throw new CsmrRefusedException(NotEnded, obstacle) { Status = CallStatus.Refused }
            : count.Purged;
    }

    /// <summary>Purges those of some instances that can be purged.</summary>
    public Task<PurgeCount> TryAsync(IEnumerable<string> ids, bool isRecursive) => TryAllAsync(ids, isRecursive, ancestors: []);

    private async Task<PurgeCount> TryAllAsync(IEnumerable<string> ids, bool isRecursive, string[] ancestors)
    {
        var counts = new List<PurgeCount>();
        foreach (var some in ids.Chunk(AtOnce))
        {
            counts.AddRange(await Task.WhenAll(some.Select(id => TryAsync(id, isRecursive, ancestors))).ConfigureAwait(false));
        }

        return new PurgeCount(counts.Sum(static one => one.Purged), [.. counts.SelectMany(static one => one.Obstacles.Take(1))]);
    }

    // Children go first, so a purge that breaks off finds the rest when it is repeated. A child may have taken an ancestor's id.
    private async Task<PurgeCount> TryAsync(string id, bool isRecursive, string[] ancestors)
    {
        var parent = ancestors.LastOrDefault();
        if ((isRecursive ? await ListChildrenAsync(id, parent).ConfigureAwait(false) : []) is not { } children)
        {
            return new PurgeCount(0, [$"The workflow '{id}' still has messages for its children. 'csmr messages list --waiting' shows why."]);
        }

        string[] line = [.. ancestors, id];
        var below = await TryAllAsync(children.Except(line), isRecursive, line).ConfigureAwait(false);
        if (below.Obstacles.Count > 0)
        {
            return below;
        }

        try
        {
            var isPurged = (await CallAsync("purge-workflow", id, parent).ConfigureAwait(false)).Result.GetBoolean();
            return below with { Purged = below.Purged + (isPurged ? 1 : 0) };
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == NotEnded)
        {
            var text = parent is null ? refusal.Message
                : $"The workflow '{ancestors[0]}' stays, because its descendant '{id}' has not ended. Terminate it recursively first.";
            return below with { Obstacles = [text] };
        }
    }

    /// <summary>Returns null if a child has not got all its messages in time.</summary>
    private async Task<IEnumerable<string>?> ListChildrenAsync(string id, string? parent)
    {
        for (var begunAt = time.GetTimestamp(); time.GetElapsedTime(begunAt) < Patience;)
        {
            var answer = await CallAsync("list-children", id, parent).ConfigureAwait(false);
            var isSending = answer.Json.TryGetProperty("isSending", out var given) && given.ValueKind == JsonValueKind.True;
            if (!isSending || answer.Result.GetArrayLength() == 0)
            {
                return answer.Result.EnumerateArray().Select(static child => child.GetString()!);
            }

            await Task.Delay(Pause, time).ConfigureAwait(false);
        }

        return null;
    }

    private Task<CallResult> CallAsync(string operation, string id, string? parent)
    {
        var arguments = new JsonBuilder().BeginObject().Member("key").Text(id);
        if (parent is not null)
        {
            arguments.Member("parent").Text(parent);
        }

        return host.CallAsync(operation, arguments.EndObject().ToUtf8(), waits: false, CancellationToken.None);
    }
}
