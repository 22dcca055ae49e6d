using Csmr.Machines;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// An operation in the order of timestamps: a composite one until it is exposed, or a command of this
/// group that conflicts with one.
/// </summary>
internal abstract class OrderedOperation
{
    /// <summary>The smallest size of an operation in a snapshot.</summary>
    public const int BytesMin = 28;

    public required Command Command { get; init; }

    /// <summary>Its footprint at this group; none if it was given up.</summary>
    public required Footprint Footprint { get; set; }

    /// <summary>Its timestamp: the final one, or the proposal of this group. The final one is never lower.</summary>
    public required Timestamp Timestamp { get; set; }

    public required bool IsFinal { get; set; }

    /// <summary>Whether its turn has come: all earlier conflicting operations are executed here.</summary>
    public bool IsStarted { get; set; }

    /// <summary>Whether it is executed here.</summary>
    public bool IsExecuted { get; set; }

    /// <summary>
    /// The composite operations that it follows here, directly or indirectly, and that are not exposed. While there is one, its
    /// answer is held back, because the answer would reveal them.
    /// </summary>
    public SortedSet<Composite> Predecessors { get; } = new(ByTimestamp);

    /// <summary>The answer, once it is executed.</summary>
    public CommandReply Reply { get; set; }

    /// <summary>Whether the answer may be given.</summary>
    public bool IsReleased => IsExecuted && Predecessors.Count == 0;

    /// <summary>The memory of the command, in bytes.</summary>
    public virtual long Bytes => Command.Invocation.Length;

    /// <summary>The last search that has found it in <see cref="HoldTable"/>.</summary>
    public long FoundIn { get; set; }

    /// <summary>Orders operations of one group.</summary>
    public static IComparer<OrderedOperation> ByTimestamp { get; } =
        Comparer<OrderedOperation>.Create(static (left, right) => left.Timestamp.CompareTo(right.Timestamp));

    public virtual void Snapshot(WireWriter writer, int level)
    {
        writer.Bool(this is Composite);
        Command.Write(writer);
        if (this is Composite composite)
        {
            writer.VarInt(composite.SinceMs);
        }

        Timestamp.Write(writer);
        writer.Bool(IsFinal);
        writer.Bool(IsStarted);
        writer.Bool(IsExecuted);
        if (IsExecuted)
        {
            CommandBatch.WriteReply(Reply, writer);
        }
    }

    /// <summary>Takes how far it has come, as <see cref="Snapshot"/> wrote it after <see cref="Timestamp"/> and <see cref="IsFinal"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no such progress.</exception>
    public virtual void Restore(ref WireReader reader, int level)
    {
        (IsStarted, IsExecuted) = (reader.Bool(), reader.Bool());
        SnapshotRules.Require(IsStarted ? IsFinal : !IsExecuted, "an operation has not started and is executed");
        if (IsExecuted)
        {
            Reply = CommandBatch.ReadReply(ref reader);
            SnapshotRules.Require(Reply.Outcome is not null || (this is OrderedCommand && Reply.Kind is CommandReplyKind.Expired or CommandReplyKind.Moved), "an operation is executed and has no outcome");
        }
    }
}

/// <summary>A command of this group that waits for its turn, or whose answer is held back.</summary>
internal sealed class OrderedCommand : OrderedOperation;

/// <summary>A composite operation, at one of its groups.</summary>
internal sealed class Composite : OrderedOperation
{
    // The objects of a step. In a share, they may take more memory than its bytes, because an outline has only four.
    private const int StepBytes = 160;

    public required MulticastCall Call { get; init; }

    /// <summary>The group's time when the operation arrived.</summary>
    public required long SinceMs { get; init; }

    /// <summary>E3: the group's time at the first step that was executed here; 0 before it, and below its level.</summary>
    public long StepsAtMs { get; set; }

    /// <summary>This group's position among the destinations.</summary>
    public required int Self { get; init; }

    public required ICompositeRun Run { get; set; }

    /// <summary>The destinations that have sent <see cref="Multicast.Cleared"/>.</summary>
    public bool[] Cleared => field ??= new bool[Call.Destinations.Count];

    /// <summary>The known results, by step. Results of other groups are included only if a step here depends on them.</summary>
    public SortedDictionary<int, SettledStep> Results { get; } = [];

    /// <summary>The votes that are known here, by destination; only an undoable operation has some.</summary>
    public bool?[] Votes => field ??= new bool?[Call.Destinations.Count];

    /// <summary>Whether the steps are kept, once all votes are known; only of an undoable operation.</summary>
    public bool? Verdict { get; set; }

    /// <summary>
    /// The state that the first-phase steps and the tentative ones have changed here, as it was before each of them. Gone when it is certain whether they stay.
    /// </summary>
    public List<SavedState> Images { get; } = [];

    /// <summary>The writes that waiting calls and followers hear of if the steps stay. Not part of the replicated state.</summary>
    public List<StateWrite> Writes { get; } = [];

    /// <inheritdoc/>
    /// <remarks>Each of the other groups sends a whole operation again with its vote.</remarks>
    public override long Bytes => Call.Split is null ? base.Bytes * Call.Destinations.Count : base.Bytes + (Run.StepCount * StepBytes);

    /// <summary>The operations that wait for its exposure.</summary>
    public List<OrderedOperation> Followers { get; } = [];

    /// <summary>Whether other operations may observe it here.</summary>
    public bool IsExposed { get; set; }

    /// <summary>Its round, until its timestamp is final.</summary>
    public VoteRound? Round { get; set; }

    /// <summary>The groups whose proposals are no promise, a bit for each position. They promise when they clear it.</summary>
    public ulong Unpromised { get; set; }

    /// <summary>Whether the leader has found that it waits too long.</summary>
    public bool IsOverdue { get; set; }

    /// <summary>
    /// The group that it waited for when it was given up. Then it holds nothing and executes nothing. It still exchanges all its
    /// messages, so none arrives after it has left the order.
    /// </summary>
    public GroupId? GivenUpFor { get; set; }

    /// <summary>Whether this group has given a tentative answer to a gateway. It is noted only if the operation can be given up.</summary>
    public bool IsAnswered { get; set; }

    /// <summary>Whether it stands still until the reset of one of its groups decides it.</summary>
    public bool IsFrozen { get; set; }

    /// <summary>Whether a reset has decided to finish it.</summary>
    public bool IsKept { get; set; }

    public bool IsGivenUp => GivenUpFor is not null;

    /// <summary>Whether it is overdue, and still holds its keys.</summary>
    public bool IsStuck => IsOverdue && !IsGivenUp;

    public bool ReadsOnly => Command.GiveUp == GiveUpRule.Always;

    /// <summary>MS10: whether it is a delivery that has executed nothing here.</summary>
    public bool IsDeliveryBeforeItsSteps => Command.GiveUp == GiveUpRule.UntilBegun && !OwnResults.Any();

    /// <summary>M10: whether no group can give it up any more. Until then, only steps that can be rolled back are executed.</summary>
    public bool IsPromised => Unpromised == 0 || Enumerable.Range(0, Cleared.Length).All(HasPromised);

    public bool IsExposable => IsExecuted && Array.TrueForAll(Cleared, static cleared => cleared);

    public IEnumerable<SettledStep> OwnResults => Results.Values.Where(settled => Run.GetGroup(settled.Step) == Self);

    /// <summary>Whether this group has executed steps of it before its timestamp is final.</summary>
    public bool IsTentative => !IsFinal && OwnResults.Any();

    public long ImageBytes => Images.Sum(static image => image.Bytes);

    public bool HasPromised(int group) => (Unpromised & (1UL << group)) == 0 || Cleared[group];

    public Outcome PackOwnResults() =>
        MulticastCall.PackResults(OwnResults.Select(settled => settled with { Result = Run.ToAnswer(settled.Step, settled.Result) }));

    public void Settle(int step, StepResult result, Slot slot)
    {
        Results.Add(step, new SettledStep(step, result, slot));
        Run.Settle(step, result);
    }

    public bool HasFirstPhase(int group)
    {
        for (var step = 0; step < Run.StepCount; step++)
        {
            if (Run.GetGroup(step) == group && Run.IsFirstPhase(step))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Finds this group's vote; null if it has no first-phase steps, or they have not ended.</summary>
    public bool? FindOwnVote() => HasFirstPhase(Self) ? Run.FindVote(Self) : null;

    public override void Snapshot(WireWriter writer, int level)
    {
        base.Snapshot(writer, level);
        foreach (var cleared in Cleared)
        {
            writer.Bool(cleared);
        }

        writer.VarUInt((uint)Results.Count);
        foreach (var settled in Results.Values)
        {
            writer.VarUInt((uint)settled.Step);
            writer.VarUInt((ulong)settled.Slot.Number);
            settled.Result.Write(writer);
        }

        if (Run.IsUndoable)
        {
            SnapshotVotes(writer);
        }

        if (HasImages(level))
        {
            SnapshotImages(writer);
        }

        if (level >= Replay.GivesCallsUp)
        {
            writer.VarUInt(Unpromised);
            writer.Bool(IsOverdue);
            writer.Bool(IsAnswered);
            writer.Bool(IsFrozen);
            writer.Bool(IsKept);
            writer.String(GivenUpFor?.Name ?? "");
        }
    }

    /// <summary>Takes how far it has come; the run goes on from the results that are known.</summary>
    /// <exception cref="WireFormatException">The bytes are no such progress.</exception>
    public override void Restore(ref WireReader reader, int level)
    {
        base.Restore(ref reader, level);
        for (var group = 0; group < Cleared.Length; group++)
        {
            Cleared[group] = reader.Bool();
        }

        var last = -1;
        for (var left = reader.Count(3); left > 0; left--)
        {
            var step = reader.Number();
            SnapshotRules.Require(step > last && step < Run.StepCount, $"step {step} of an operation has no place in it");
            last = (int)step;
            var slot = new Slot(reader.Number());
            Settle(last, StepResult.Read(ref reader), slot);
        }

        if (Run.IsUndoable)
        {
            RestoreVotes(ref reader);
        }

        if (HasImages(level))
        {
            RestoreImages(ref reader);
        }

        if (level >= Replay.GivesCallsUp)
        {
            Unpromised = reader.VarUInt();
            IsOverdue = reader.Bool();
            IsAnswered = reader.Bool();
            IsFrozen = reader.Bool();
            IsKept = reader.Bool();
            GivenUpFor = reader.String() is { Length: > 0 } name ? new GroupId(name) : null;
        }
    }

    private bool HasImages(int level) => Run.IsUndoable || ((!IsFinal || level >= Replay.GivesCallsUp) && Command.AllowsTentative);

    /// <summary>U4: a replica that is restored from this goes on alike. The verdict is not written, because it follows from the votes.</summary>
    private void SnapshotVotes(WireWriter writer)
    {
        foreach (var vote in Votes)
        {
            writer.Byte(vote is { } known ? (byte)(known ? 2 : 1) : (byte)0);
        }

        writer.Bool(Verdict is not null);
    }

    private void SnapshotImages(WireWriter writer)
    {
        writer.VarUInt((uint)Images.Count);
        foreach (var (step, invocation, saved) in Images)
        {
            writer.VarUInt((uint)step);
            writer.Bytes(invocation);
            writer.Bytes(saved.Span);
        }
    }

    private void RestoreVotes(ref WireReader reader)
    {
        for (var group = 0; group < Votes.Length; group++)
        {
            var vote = reader.Byte();
            SnapshotRules.Require(vote <= 2, "a vote is neither yes nor no");
            Votes[group] = vote == 0 ? null : vote == 2;
        }

        if (reader.Bool())
        {
            Verdict = Array.TrueForAll(Votes, static vote => vote != false);
            Run.Decide(Verdict.Value);
        }
    }

    private void RestoreImages(ref WireReader reader)
    {
        for (var left = reader.Count(3); left > 0; left--)
        {
            var step = reader.Number();
            SnapshotRules.Require(Verdict is null && Results.ContainsKey((int)Math.Min(step, int.MaxValue)), "a state is saved for a step that has no result");
            Images.Add(new SavedState((int)step, reader.Bytes().ToArray(), reader.Bytes().ToArray()));
        }
    }
}
