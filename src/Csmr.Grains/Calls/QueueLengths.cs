using System.Collections.Frozen;
using System.Text;
using System.Text.Json;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>
/// The lengths of queues in the last hour, as one gateway has measured them. A gateway measures a group only after it has sent an update
/// there, so a cluster at rest reads nothing. Safe for concurrent use.
/// </summary>
internal sealed class QueueLengths(Plan plan, TimeProvider clock)
{
    /// <summary>The number of a group's queues that are measured: the first ones by name.</summary>
    public const int QueuesMax = 200;

    private static readonly byte[] Arguments = Encoding.UTF8.GetBytes($$"""{"limit":{{QueuesMax}}}""");

    private readonly FrozenDictionary<GroupId, Measured> _groups = plan.Groups
        .Where(static group => group.Definition.Name == "queue")
        .ToFrozenDictionary(static group => group.Id, static _ => new Measured());

    public bool HasQueues => _groups.Count > 0;

    /// <summary>Notes that a call may have changed the queues that it can reach.</summary>
    public void NoteCall(OperationPlan operation)
    {
        if (!HasQueues || operation.Access == OperationAccess.Read)
        {
            return;
        }

        for (var i = 0; i < operation.Steps.Count; i++)
        {
            var (step, groups) = (operation.Steps[i].Operation, operation.Steps[i].Router.Groups);
            for (var k = 0; !step.ChangesNothing && k < groups.Count && _groups.TryGetValue(groups[k], out var group); k++)
            {
                group.MayHaveChanged = true;
            }
        }
    }

    /// <summary>Measures the groups that may have changed.</summary>
    /// <param name="read">Calls <c>queues</c> in a group with these arguments. It returns the answer, or null if there is none.</param>
    public async Task MeasureAsync(Func<GroupId, byte[], Task<byte[]?>> read)
    {
        foreach (var (id, group) in _groups.Where(static group => group.Value.MayHaveChanged))
        {
            group.MayHaveChanged = false;
            if (await read(id, Arguments) is { } answer)
            {
                var sample = Read(answer, group.Samples.LastOrDefault());
                group.Samples = [.. group.Samples.TakeLast(CallHistory.StepCount), sample];
            }
        }
    }

    /// <summary>Lists the measurements of a queue, the oldest first.</summary>
    public QueueLength[] List(GroupId group, string queue) =>
    [
        .. (_groups.GetValueOrDefault(group)?.Samples ?? [])
            .Where(sample => sample.Last is null || string.CompareOrdinal(queue, sample.Last) <= 0)
            .Select(sample => sample.Queues.TryGetValue(queue, out var found)
                ? new QueueLength(sample.AtMs, found.Jobs, found.Dead)
                : new QueueLength(sample.AtMs, 0, 0)),
    ];

    /// <summary>Counts the dead jobs of each group at its newest measurement.</summary>
    public DeadJobs[] CountDead() =>
    [
        .. _groups.Where(static group => group.Value.Samples.Length > 0)
            .Select(static group => (group.Key.Name, Sample: group.Value.Samples[^1]))
            .Select(static last => new DeadJobs(last.Name, last.Sample.AtMs, last.Sample.Queues.Values.Sum(static queue => queue.Dead))),
    ];

    private Sample Read(byte[] answer, Sample? before)
    {
        using var json = JsonDocument.Parse(answer);
        var queues = new Dictionary<string, (string Name, long Jobs, long Dead)>(StringComparer.Ordinal);
        foreach (var queue in json.RootElement.GetProperty("result").EnumerateArray())
        {
            // A name may have a kilobyte, so all samples share it.
            var name = queue.GetProperty("queue").GetString()!;
            name = before?.Queues.GetValueOrDefault(name).Name ?? name;
            queues[name] = (name, queue.GetProperty("jobs").GetInt64(), queue.GetProperty("dead").GetInt64());
        }

        return new Sample(clock.GetUtcNow().ToUnixTimeMilliseconds(), queues, json.RootElement.GetProperty("next").GetString());
    }

    // Last is the last measured name if the group has more queues.
    private sealed record Sample(long AtMs, Dictionary<string, (string Name, long Jobs, long Dead)> Queues, string? Last);

    private sealed class Measured
    {
        public volatile bool MayHaveChanged;
        public volatile Sample[] Samples = [];
    }
}
