using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>
/// One round of votes about an operation. In each round, each destination sends one vote to all the others, a proposal or a void.
/// Channels keep the order of votes, and a group starts the next round about the same operation only when it has all votes
/// of this one. So all destinations see the same votes and decide the same.
/// </summary>
/// <param name="destinations">The destinations; none while the round only keeps early votes until the lead's proposal arrives.</param>
/// <param name="content">The fingerprint of the operation's content.</param>
internal sealed class VoteRound(IReadOnlyList<GroupId> destinations, ulong content)
{
    private readonly ChannelMessage?[] _votes = new ChannelMessage?[destinations.Count];

    /// <summary>The destinations, in order.</summary>
    public IReadOnlyList<GroupId> Destinations { get; } = destinations;

    /// <summary>The fingerprint of the operation's content.</summary>
    public ulong Content { get; } = content;

    /// <summary>The operation at this group; null if the group does not take part, or the operation is void.</summary>
    public Composite? Composite { get; set; }

    /// <summary>Early votes of the next round, in order.</summary>
    public Queue<(GroupId From, ChannelMessage Vote)> Early { get; } = new();

    /// <summary>Whether this group lacks the operation, and has not voted.</summary>
    public bool AwaitsLead => Destinations.Count == 0;

    /// <summary>Whether all votes have arrived.</summary>
    public bool IsClosed => Array.TrueForAll(_votes, static vote => vote is not null);

    /// <summary>A void after which the request may be sent again; null if there is none.</summary>
    public Voided? TemporaryVoid => _votes.OfType<Voided>().FirstOrDefault(static voided => voided.IsTemporary);

    /// <summary>The largest proposal.</summary>
    public Timestamp Final => _votes.Select((vote, i) => new Timestamp(((Proposed)vote!).Clock, Destinations[i])).Max();

    /// <summary>The largest clock that a group has proposed; 0 if none has.</summary>
    public long LargestClock => _votes.Max(static vote => (vote as Proposed)?.Clock ?? 0);

    /// <summary>A group's proposal; null if it has not proposed.</summary>
    /// <param name="group">The group's position.</param>
    public Proposed? GetProposal(int group) => _votes[group] as Proposed;

    /// <summary>
    /// Notes the groups that have cleared the operation with their proposals (M6): nothing came before it there. The group's clock already had the final value, so nothing will.
    /// </summary>
    /// <param name="cleared">The groups that have cleared the operation, by position. Groups that had all votes earlier may have sent that already.</param>
    /// <param name="final">The largest proposal.</param>
    public void TakeCleared(bool[] cleared, Timestamp final)
    {
        for (var group = 0; group < cleared.Length; group++)
        {
            cleared[group] |= _votes[group] is Proposed { IsFree: true } proposed && proposed.Clock == final.Clock;
        }
    }

    /// <summary>Finds the groups whose proposals are no promise (M10): a bit for each position.</summary>
    public ulong FindUnpromised(Timestamp final)
    {
        var groups = 0UL;
        for (var group = 0; group < _votes.Length; group++)
        {
            var proposal = GetProposal(group)!;
            var isPromise = proposal.Command.GiveUp != GiveUpRule.UntilPromised || (proposal.IsFirm && proposal.Clock == final.Clock);
            groups |= isPromise ? 0 : 1UL << group;
        }

        return groups;
    }

    public IEnumerable<Timestamp> ListProposed() =>
        _votes.Zip(Destinations).Where(static vote => vote.First is Proposed)
            .Select(static vote => new Timestamp(((Proposed)vote.First!).Clock, vote.Second));

    /// <summary>Whether a group has voted.</summary>
    public bool HasVoteOf(GroupId group) => _votes[IndexOf(group)] is not null;

    /// <summary>Sets a group's vote.</summary>
    public void SetVote(GroupId group, ChannelMessage vote) => _votes[IndexOf(group)] = vote;

    /// <summary>Writes it.</summary>
    public void Snapshot(WireWriter writer)
    {
        writer.UInt64(Content);
        writer.VarUInt((uint)Destinations.Count);
        foreach (var group in Destinations)
        {
            writer.String(group.Name);
        }

        writer.Bool(Composite is not null);
        foreach (var vote in _votes)
        {
            writer.Bytes(vote?.Pack());
        }

        writer.VarUInt((uint)Early.Count);
        foreach (var (from, vote) in Early)
        {
            writer.String(from.Name);
            writer.Bytes(vote.Pack());
        }
    }

    /// <summary>Reads the output of <see cref="Snapshot"/>.</summary>
    /// <param name="reader">The source.</param>
    /// <param name="id">The operation's id.</param>
    /// <param name="self">This group.</param>
    /// <param name="open">Finds the composite operation with an id and a content; null if there is none.</param>
    /// <exception cref="WireFormatException">The bytes are no round.</exception>
    public static VoteRound Read(ref WireReader reader, RequestId id, GroupId self, Func<RequestId, ulong, Composite?> open)
    {
        var content = reader.UInt64();
        var destinations = new GroupId[reader.Count(2)];
        for (var i = 0; i < destinations.Length; i++)
        {
            destinations[i] = new GroupId(reader.String());
        }

        var round = new VoteRound(destinations, content);
        SnapshotRules.Require(round.AwaitsLead || destinations.Contains(self), "a round is about an operation that is none of this group");
        if (reader.Bool())
        {
            round.Composite = open(id, content);
            SnapshotRules.Require(
                round.Composite is { IsFinal: false } composite && composite.Call.Destinations.SequenceEqual(destinations), "a round is about an operation that is not pending");
            round.Composite.Round = round;
        }

        for (var i = 0; i < destinations.Length; i++)
        {
            var vote = reader.Bytes();
            round._votes[i] = vote.IsEmpty ? null : ReadVote(vote, id);
        }

        SnapshotRules.Require(round.AwaitsLead || (round.HasVoteOf(self) && !round.IsClosed), "a round is closed, or has not begun");
        for (var left = reader.Count(3); left > 0; left--)
        {
            var from = new GroupId(reader.String());
            SnapshotRules.Require(round.AwaitsLead || destinations.Contains(from), $"a word came early from {from}, which is no destination");
            round.Early.Enqueue((from, ReadVote(reader.Bytes(), id)));
        }

        return round;
    }

    // The bytes are copied, so that a vote does not hold the whole snapshot in memory.
    private static ChannelMessage ReadVote(ReadOnlyMemory<byte> packed, RequestId id)
    {
        var vote = ChannelMessage.Read(packed.ToArray());
        SnapshotRules.Require(vote is Proposed or Voided && vote.Id == id, "a round holds something that is no word about it");
        return vote;
    }

    private int IndexOf(GroupId group)
    {
        for (var i = 0; i < Destinations.Count; i++)
        {
            if (Destinations[i] == group)
            {
                return i;
            }
        }

        throw new InvalidOperationException($"group {group} is no destination");
    }
}
