using System.Text;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <summary>A group that is only its log, executed by a replica of each of two builds. Whatever they do must be the same.</summary>
internal sealed class TwinGroup
{
    private readonly IBuiltPlan[] _builds;
    private readonly bool _isSmall;
    private readonly List<byte[]> _log = [];
    private IBuiltReplica[] _replicas;
    private long _slot;

    /// <summary>Makes one.</summary>
    /// <param name="plan">The group.</param>
    /// <param name="builds">Today's build, and the other one.</param>
    /// <param name="isSmall">Whether there is room for few results.</param>
    public TwinGroup(GroupPlan plan, IBuiltPlan[] builds, bool isSmall)
    {
        (Plan, _builds, _isSmall) = (plan, builds, isSmall);
        _replicas = Array.ConvertAll(builds, build => build.Start(plan.Id.Name, isSmall, null));
        Configuration = GroupConfiguration.Initial([.. plan.Replicas.Select(static replica => new Member(replica.Id, replica.IsWitness, IsLearner: false, replica.Node))]);
    }

    public GroupPlan Plan { get; }

    public string Name => Plan.Id.Name;

    /// <summary>By group, the number of the last message that it is known to have.</summary>
    public Dictionary<string, long> Known { get; } = new(StringComparer.Ordinal);

    /// <summary>The configuration that was chosen last.</summary>
    public GroupConfiguration Configuration { get; set; }

    public long TimeMs { get; set; }

    /// <summary>The invariant at which both replicas have stopped; null while they run, or if only one has stopped.</summary>
    public string? BothStoppedAt { get; private set; }

    /// <summary>Whether the builds differ after the last entry, in bytes where the other build refuses a restored state.</summary>
    public bool DiffersOnBadState { get; private set; }

    /// <summary>Executes the next entry.</summary>
    /// <param name="entry">The packed entry.</param>
    /// <returns>What came of it.</returns>
    public ExecutedEntry Execute(byte[] entry)
    {
        _slot++;
        _log.Add(entry);
        ExecutedEntry[] done = [ExecuteToday(entry), _replicas[1].Execute(_slot, entry)];
        for (var i = 0; i < done[0].Replies.Length; i++)
        {
            RequireOfEntry("B2", "a reply", done[0].Replies[i], done[1].Replies[i]);
        }

        RequireOfEntry("B2", "an answer that waited", done[0].Released, done[1].Released);
        Require("B3", "a state cut", [.. done[0].Cuts.SelectMany(static part => part)], [.. done[1].Cuts.SelectMany(static part => part)]);
        if (done[0].Digest != done[1].Digest)
        {
            RequireOfEntry("B1", "the state", _replicas[0].Snapshot(), _replicas[1].Snapshot());
        }

        return done[0];
    }

    /// <summary>Executes the whole log again, beside a third build.</summary>
    public void ReplayBeside(IBuiltPlan build)
    {
        var twin = new TwinGroup(Plan, [_builds[0], build], _isSmall);
        _log.ForEach(entry => twin.Execute(entry));
    }

    /// <summary>Answers reads.</summary>
    /// <param name="invocations">The packed invocations.</param>
    /// <returns>The replies.</returns>
    public CommandReply[] Read(params IReadOnlyList<ReadOnlyMemory<byte>> invocations)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads(invocations, writer);
        var batch = writer.ToArray();
        var read = Array.ConvertAll(_replicas, replica => replica.Read(batch));
        Require("B2", "the answer to a read", read[0], read[1]);
        return CommandBatch.ReadReplies(read[0], invocations.Count);
    }

    /// <summary>Compares what an invocation touches: it decides about the order of what waits.</summary>
    /// <param name="invocation">The packed invocation.</param>
    public void CompareFootprints(byte[] invocation)
    {
        var touched = Array.ConvertAll(_replicas, replica => replica.FootprintOf(invocation));
        if (!string.Equals(touched[0], touched[1], StringComparison.Ordinal))
        {
            throw new ViolationException("B5", $"group {Name}: {TextOf(invocation)} touches '{touched[0]}' today, and '{touched[1]}' there");
        }
    }

    /// <summary>The groups for which messages lie in the outbox.</summary>
    public IReadOnlyList<(string To, long Newest)> Outgoing() => _replicas[0].Outgoing();

    /// <summary>Packs messages to another group.</summary>
    public byte[] PackOutgoing(string to, long after, int bytesMax)
    {
        var packed = Array.ConvertAll(_replicas, replica => replica.PackOutgoing(to, after, bytesMax));
        Require("B3", $"a message to {to}", packed[0], packed[1]);
        return packed[0];
    }

    /// <summary>The updates that a leader proposes without a call. They are no replicated state, so the builds may differ.</summary>
    /// <param name="build">The build that leads: 0 or 1.</param>
    public byte[][] PackDue(int build) => _replicas[build].PackDue(TimeMs);

    /// <summary>The messages of entities that wait in today's replica.</summary>
    public GroupOutboxes CaptureOutboxes()
    {
        var copy = new ReplicatedMachine(Plan.Shards[0].Machine, Plan.Shards[0].Settings, null, Plan.Id, new CompositeLanguage());
        copy.Restore(_replicas[0].Snapshot());
        return GroupOutboxes.Capture(copy);
    }

    /// <summary>Each build starts again, from the snapshot of the other one.</summary>
    public void Restart()
    {
        var snapshots = Array.ConvertAll(_replicas, static replica => replica.Snapshot());
        Require("B1", "a snapshot", snapshots[0], snapshots[1]);
        _replicas = [_builds[0].Start(Name, _isSmall, snapshots[1]), _builds[1].Start(Name, _isSmall, snapshots[0])];
        Require("B1", "a snapshot after a restart", _replicas[0].Snapshot(), _replicas[1].Snapshot());
    }

    private ExecutedEntry ExecuteToday(byte[] entry)
    {
        try
        {
            return _replicas[0].Execute(_slot, entry);
        }
        catch (InvariantBrokenException today)
        {
            // The other build has an exception type of its own.
            var other = Record.Exception(() => _replicas[1].Execute(_slot, entry));
            var isSame = other?.Message.StartsWith($"invariant {today.Id} is broken", StringComparison.Ordinal) == true;
            BothStoppedAt = isSame ? today.Id : null;
            throw;
        }
    }

    private void RequireOfEntry(string rule, string what, byte[] today, byte[] other)
    {
        if (today.AsSpan().IndexOf("a job is dead and alive"u8) >= 0)
        {
            throw new OneNumberTwiceException();
        }

        DiffersOnBadState = !today.AsSpan().SequenceEqual(other) && other.AsSpan().IndexOf("restore.bad-state"u8) >= 0;
        Require(rule, what, today, other);
    }

    private void Require(string rule, string what, byte[] today, byte[] other)
    {
        if (!today.AsSpan().SequenceEqual(other))
        {
            var at = today.AsSpan().CommonPrefixLength(other);
            throw new ViolationException(rule, $"{what} of group {Name} at slot {_slot} differs from byte {at} on: '{TextOf(today, at)}' today, '{TextOf(other, at)}' there");
        }
    }

    private static string TextOf(byte[] bytes, int at) => TextOf(bytes[Math.Max(at - 40, 0)..Math.Min(at + 80, bytes.Length)]);

    /// <summary>The texts in packed bytes, with dots between them.</summary>
    private static string TextOf(byte[] bytes) =>
        string.Concat(Encoding.UTF8.GetString(bytes).Select(static letter => char.IsControl(letter) || letter == '\ufffd' ? '·' : letter));
}

/// <summary>
/// A changed byte has given a dead job the number of a living one. The releases took such a state, but rows cannot have it. No server
/// writes it, and a damaged file fails its checksum first.
/// </summary>
internal sealed class OneNumberTwiceException : Exception;
