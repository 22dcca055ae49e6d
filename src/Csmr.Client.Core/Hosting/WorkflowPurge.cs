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
        var count = await TryAsync(id, isRecursive).ConfigureAwait(false);
        return count.Obstacles is [var obstacle, ..]
            ? throw new CsmrRefusedException(NotEnded, obstacle) { Status = CallStatus.Refused }
            : count.Purged;
    }

    /// <summary>Purges those of some instances that can be purged.</summary>
    public async Task<PurgeCount> TryAsync(IEnumerable<string> ids, bool isRecursive) =>
        Join(await RunAllAsync(ids, id => TryAsync(id, isRecursive)).ConfigureAwait(false));

    private static async Task<List<TResult>> RunAllAsync<T, TResult>(IEnumerable<T> items, Func<T, Task<TResult>> run)
    {
        var results = new List<TResult>();
        foreach (var some in items.Chunk(AtOnce))
        {
            results.AddRange(await Task.WhenAll(some.Select(run)).ConfigureAwait(false));
        }

        return results;
    }

    private static PurgeCount Join(List<PurgeCount> counts) =>
        new(counts.Sum(static one => one.Purged), [.. counts.SelectMany(static one => one.Obstacles.Take(1))]);

    private static bool IsSet(CallResult answer, string field) =>
        answer.Json.TryGetProperty(field, out var given) && given.ValueKind == JsonValueKind.True;

    private static string DescribeAlive(string[] line) => line is [var id]
        ? $"The workflow '{id}' has not ended. Terminate it first."
        : $"The workflow '{line[0]}' stays, because its descendant '{line[^1]}' has not ended. Terminate it recursively first.";

    // It looks at the whole family first. A parent that stays may still be rewound, and needs its failed children for that.
    private async Task<PurgeCount> TryAsync(string id, bool isRecursive)
    {
        var family = isRecursive ? await ReadAsync([id]).ConfigureAwait(false) : new Branch([id], [], Obstacle: null);
        return family.Obstacle is { } obstacle ? new PurgeCount(0, [obstacle]) : await DeleteAsync(family).ConfigureAwait(false);
    }

    private async Task<Branch> ReadAsync(string[] line)
    {
        for (var begunAt = time.GetTimestamp(); time.GetElapsedTime(begunAt) < Patience;)
        {
            var answer = await CallAsync("list-children", line).ConfigureAwait(false);
            if (IsSet(answer, "isAlive"))
            {
                return new Branch(line, [], DescribeAlive(line));
            }

            if (!IsSet(answer, "isSending") || answer.Result.GetArrayLength() == 0)
            {
                // A child may have taken an ancestor's id.
                var ids = answer.Result.EnumerateArray().Select(static child => child.GetString()!).Except(line);
                var children = await RunAllAsync(ids, id => ReadAsync([.. line, id])).ConfigureAwait(false);
                return new Branch(line, children, children.Find(static child => child.Obstacle is not null)?.Obstacle);
            }

            await Task.Delay(Pause, time).ConfigureAwait(false);
        }

        return new Branch(line, [], $"The workflow '{line[^1]}' has messages for its children. 'csmr messages list --waiting' shows why.");
    }

    // Children go first, so a purge that breaks off finds the rest when it is repeated.
    private async Task<PurgeCount> DeleteAsync(Branch branch)
    {
        var below = Join(await RunAllAsync(branch.Children, DeleteAsync).ConfigureAwait(false));
        if (below.Obstacles.Count > 0)
        {
            return below;
        }

        try
        {
            var isPurged = (await CallAsync("purge-workflow", branch.Line).ConfigureAwait(false)).Result.GetBoolean();
            return below with { Purged = below.Purged + (isPurged ? 1 : 0) };
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == NotEnded)
        {
            return below with { Obstacles = [branch.Line.Length == 1 ? refusal.Message : DescribeAlive(branch.Line)] };
        }
    }

    private Task<CallResult> CallAsync(string operation, string[] line)
    {
        var arguments = new JsonBuilder().BeginObject().Member("key").Text(line[^1]);
        if (line is [.., var parent, _])
        {
            arguments.Member("parent").Text(parent);
        }

        return host.CallAsync(operation, arguments.EndObject().ToUtf8(), waits: false, CancellationToken.None);
    }

    /// <summary>An instance with its descendants.</summary>
    /// <param name="Line">The ids from the purged instance down to this one.</param>
    /// <param name="Children">Its children.</param>
    /// <param name="Obstacle">Why it cannot be purged; null if it can.</param>
    private sealed record Branch(string[] Line, IReadOnlyList<Branch> Children, string? Obstacle);
}
