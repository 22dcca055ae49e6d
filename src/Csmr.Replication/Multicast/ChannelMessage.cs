using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>A message between groups about a composite operation. It is sent on <see cref="Channels"/>: in order, exactly once.</summary>
/// <param name="Reference">Null unless this is a vote that lacks its call, because the lead's proposal brings that.</param>
internal abstract record ChannelMessage(RequestId Id, CallReference? Reference = null)
{
    private const long RemainingMsMax = 1L << 52;

    private enum Kind : byte
    {
        Proposed = 1,
        Voided = 2,
        Cleared = 3,
        StepSettled = 4,

        /// <summary>A void with the fingerprint of the request, if that differs from the content's.</summary>
        VoidedPlaced = 5,

        /// <summary>A proposal of a group in which nothing conflicts with the operation.</summary>
        ProposedFree = 6,

        /// <summary>From level <see cref="Replay.TakesStepsBack"/> on.</summary>
        Voted = 7,

        /// <summary>A proposal of a group that has executed steps tentatively. From level <see cref="Replay.ExecutesTentatively"/> on.</summary>
        ProposedWithResults = 8,

        /// <summary>From level <see cref="Replay.GivesCallsUp"/> on, as the next one.</summary>
        ProposedFirm = 9,
        GivenUp = 10,

        /// <summary>From level <see cref="Replay.ResetsGroups"/> on.</summary>
        Greeting = 11,

        /// <summary>Only from <see cref="Replay.SharesRuns"/> on.</summary>
        ProposedWithOffer = 12,

        /// <summary>A reference and a vote without its call follow. Only from <see cref="Levels.SplitsCalls"/> on.</summary>
        Referring = 13,
    }

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        if (Reference is not null)
        {
            writer.Byte((byte)Kind.Referring);
            Reference.Write(writer);
        }

        switch (this)
        {
            case Proposed proposed:
                writer.Byte((byte)GetKind(proposed));
                proposed.Command.Write(writer);
                writer.VarUInt((ulong)proposed.Clock);
                writer.VarUInt((ulong)proposed.RemainingMs);
                proposed.Offer?.Write(writer);
                if (proposed.HasResults || proposed.Offer is not null)
                {
                    proposed.WriteResults(writer);
                }

                break;
            case Voided voided:
                WriteVoided(voided, writer);
                break;
            case GivenUp givenUp:
                writer.Byte((byte)Kind.GivenUp);
                Id.Write(writer);
                writer.String(givenUp.WaitsFor.Name);
                break;
            case Greeting:
                writer.Byte((byte)Kind.Greeting);
                break;
            case Cleared:
                writer.Byte((byte)Kind.Cleared);
                Id.Write(writer);
                break;
            case Voted voted:
                writer.Byte((byte)Kind.Voted);
                Id.Write(writer);
                writer.Bool(voted.IsYes);
                break;
            case StepSettled settled:
                writer.Byte((byte)Kind.StepSettled);
                Id.Write(writer);
                writer.VarUInt((uint)settled.Step);
                settled.Result.Write(writer);
                break;
            default:
                throw new InvalidOperationException($"unknown message {GetType().Name}");
        }

        return writer.Finish();
    }

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no message.</exception>
    public static ChannelMessage Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var kind = (Kind)reader.Byte();
        ChannelMessage message = kind switch
        {
            Kind.Proposed or Kind.ProposedFree => new Proposed(Command.Read(ref reader), reader.Number(), ReadMs(ref reader), kind == Kind.ProposedFree),
            Kind.ProposedWithResults => new Proposed(Command.Read(ref reader), reader.Number(), ReadMs(ref reader), IsFree: true).WithResults(ref reader),
            Kind.ProposedWithOffer => ReadWithOffer(ref reader),
            Kind.ProposedFirm =>
                new Proposed(Command.Read(ref reader), reader.Number(), ReadMs(ref reader), IsFree: false) { IsFirm = true },
            Kind.GivenUp => new GivenUp(RequestId.Read(ref reader), new GroupId(reader.String())),
            Kind.Voided or Kind.VoidedPlaced => ReadVoided(ref reader, kind == Kind.VoidedPlaced),
            Kind.Referring => ReadReferring(ref reader),
            Kind.Greeting => new Greeting(),
            Kind.Cleared => new Cleared(RequestId.Read(ref reader)),
            Kind.Voted => new Voted(RequestId.Read(ref reader), reader.Bool()),
            Kind.StepSettled => new StepSettled(RequestId.Read(ref reader), ReadStep(ref reader), StepResult.Read(ref reader)),
            _ => throw new WireFormatException($"unknown kind of channel message {(byte)kind}"),
        };
        reader.End();
        return message;
    }

    private static ChannelMessage ReadReferring(ref WireReader reader)
    {
        var reference = CallReference.Read(ref reader);
        var kind = (Kind)reader.Byte();
        return kind switch
        {
            Kind.Proposed or Kind.ProposedFree or Kind.ProposedFirm =>
                new Proposed(Command.Read(ref reader), reader.Number(), ReadMs(ref reader), kind == Kind.ProposedFree, reference)
                {
                    IsFirm = kind == Kind.ProposedFirm,
                },
            Kind.Voided or Kind.VoidedPlaced => ReadVoided(ref reader, kind == Kind.VoidedPlaced) with { Reference = reference },
            _ => throw new WireFormatException($"a message of kind {(byte)kind} refers to a call"),
        };
    }

    private static Proposed ReadWithOffer(ref WireReader reader)
    {
        var proposed = new Proposed(Command.Read(ref reader), reader.Number(), ReadMs(ref reader), IsFree: true)
        {
            Offer = RunOffer.Read(ref reader),
        };
        return proposed.WithResults(ref reader);
    }

    private static Kind GetKind(Proposed proposed) => proposed.Offer is not null ? Kind.ProposedWithOffer
        : proposed.HasResults ? Kind.ProposedWithResults
        : proposed.IsFree ? Kind.ProposedFree
        : proposed.IsFirm ? Kind.ProposedFirm
        : Kind.Proposed;

    private static void WriteVoided(Voided voided, WireWriter writer)
    {
        writer.Byte((byte)(voided.Request == voided.Content ? Kind.Voided : Kind.VoidedPlaced));
        voided.Id.Write(writer);
        writer.VarUInt((uint)voided.Destinations.Count);
        foreach (var group in voided.Destinations)
        {
            writer.String(group.Name);
        }

        writer.UInt64(voided.Content);
        writer.Byte((byte)voided.Reason);
        writer.VarUInt((ulong)voided.RemainingMs);
        if (voided.Request != voided.Content)
        {
            writer.UInt64(voided.Request);
        }

        if (voided.Reason == CommandReplyKind.Blocked)
        {
            writer.String(voided.WaitsFor.Name);
        }
    }

    private static Voided ReadVoided(ref WireReader reader, bool isPlaced)
    {
        var (id, groups, content) = (RequestId.Read(ref reader), ReadGroups(ref reader), reader.UInt64());
        var (reason, remainingMs) = (ReadReason(ref reader), ReadMs(ref reader));
        var request = isPlaced ? reader.UInt64() : content;
        var waitsFor = reason == CommandReplyKind.Blocked ? new GroupId(reader.String()) : default;
        return !isPlaced || request != content
            ? new Voided(id, groups, content, request, reason, remainingMs) { WaitsFor = waitsFor }
            : throw new WireFormatException("a void names its request though that is its content");
    }

    // The reason becomes the kind of an answer without an outcome, so other kinds are refused.
    private static CommandReplyKind ReadReason(ref WireReader reader)
    {
        var reason = CommandBatch.ReadKind(ref reader);
        return reason is CommandReplyKind.Expired or CommandReplyKind.Superseded or CommandReplyKind.IdReused or CommandReplyKind.Moved
            or CommandReplyKind.Blocked
            ? reason
            : throw new WireFormatException($"{reason} is no reason to void an operation");
    }

    private protected static int ReadStep(ref WireReader reader)
    {
        var step = reader.Number();
        return step <= int.MaxValue ? (int)step : throw new WireFormatException($"there is no step {step}");
    }

    private static long ReadMs(ref WireReader reader)
    {
        var remainingMs = reader.Number();
        return remainingMs <= RemainingMsMax ? remainingMs : throw new WireFormatException($"a time of {remainingMs} ms is out of range");
    }

    private static GroupId[] ReadGroups(ref WireReader reader)
    {
        var groups = new GroupId[reader.Count(1)];
        for (var i = 0; i < groups.Length; i++)
        {
            groups[i] = new GroupId(reader.String());
        }

        return groups;
    }
}

/// <summary>The sender proposes a timestamp for an operation, and passes the operation on: TS(m, ts).</summary>
/// <param name="Command">The operation, as the sender got it. Of a split one: the receiver's share, or no invocation at all.</param>
/// <param name="Clock">The sender's logical clock for it.</param>
/// <param name="RemainingMs">The remaining time until it expires. Groups' times differ, so this is sent in addition to the absolute expiry.</param>
/// <param name="IsFree">
/// Whether nothing in the sender's order conflicts with the operation. If the proposal becomes final, this implies <see cref="Cleared"/>.
/// </param>
internal sealed record Proposed(Command Command, long Clock, long RemainingMs, bool IsFree, CallReference? Reference = null)
    : ChannelMessage(Command.Id, Reference)
{
    /// <summary>Null if the proposal has a reference.</summary>
    public MulticastCall? Call { get; } = Reference is null ? MulticastCall.Read(Command.Invocation) : null;

    /// <summary>Whether the sender promises its part, if this clock becomes the final one (M10). A free proposal is firm.</summary>
    public bool IsFirm
    {
        get => field || IsFree;
        init;
    }

    /// <summary>The results of the sender's tentative steps that other groups need, by step (M7). They count if the proposal becomes final.</summary>
    public IReadOnlyList<(int Step, StepResult Result)> Results { get; init; } = [];

    /// <summary>The sender's vote about an undoable operation, if its first-phase steps have ended tentatively.</summary>
    public bool? Vote { get; init; }

    /// <summary>Null if the group cannot run the operation's method beside the other group.</summary>
    public RunOffer? Offer { get; init; }

    /// <summary>Whether there are results, or a vote.</summary>
    public bool HasResults => Results.Count > 0 || Vote is not null;

    /// <summary>Makes the lead's proposal for another group. A split call has no tentative results.</summary>
    public Proposed Carry(in Command share) => new(share, Clock, RemainingMs, IsFree) { IsFirm = IsFirm };

    /// <summary>Makes the proposal of a group that is not the lead.</summary>
    public Proposed Refer(CallReference reference)
    {
        var bare = new Command(Id, ExpiresAtMs: 0, AcknowledgedBelow: 0, IsCallerSession: false, Invocation: default, IsComposite: true);
        return new Proposed(bare with { GiveUp = Command.GiveUp }, Clock, RemainingMs: 0, IsFree, reference) { IsFirm = IsFirm };
    }

    /// <summary>Writes the results and the vote.</summary>
    public void WriteResults(WireWriter writer)
    {
        writer.Byte(Vote is { } vote ? (byte)(vote ? 2 : 1) : (byte)0);
        writer.VarUInt((uint)Results.Count);
        foreach (var (step, result) in Results)
        {
            writer.VarUInt((uint)step);
            result.Write(writer);
        }
    }

    /// <summary>Reads the output of <see cref="WriteResults"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no results.</exception>
    public Proposed WithResults(ref WireReader reader)
    {
        var vote = reader.Byte();
        var results = new (int, StepResult)[reader.Count(2)];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = (ReadStep(ref reader), StepResult.Read(ref reader));
        }

        return vote <= 2 && (vote > 0 || results.Length > 0 || Offer is not null)
            ? this with { Results = results, Vote = vote == 0 ? null : vote == 2 }
            : throw new WireFormatException("a proposal says that it has results, and has none");
    }
}

/// <summary>The sender cannot take part, so no group executes the operation.</summary>
/// <param name="Request">The fingerprint of the request: see <see cref="Command.Request"/>.</param>
/// <param name="RemainingMs">How long the receiver has to remember the void.</param>
internal sealed record Voided(RequestId Id, IReadOnlyList<GroupId> Destinations, ulong Content, ulong Request, CommandReplyKind Reason, long RemainingMs)
    : ChannelMessage(Id)
{
    /// <inheritdoc cref="CommandReply.WaitsFor"/>
    public GroupId WaitsFor { get; init; }

    public CommandReply Reply => CommandReply.Of(Reason) with { WaitsFor = WaitsFor };

    /// <summary>Whether the reason will pass, so that the same request may be executed later.</summary>
    public bool IsTemporary => Reason is CommandReplyKind.Moved or CommandReplyKind.Blocked;
}

/// <summary>The first message to a group that was reset. It is silent until it has taken this.</summary>
internal sealed record Greeting() : ChannelMessage(default(RequestId));

/// <summary>Sent in place of <see cref="Cleared"/>: the sender has given up a writing operation, so no group executes it.</summary>
internal sealed record GivenUp(RequestId Id, GroupId WaitsFor) : ChannelMessage(Id);

/// <summary>
/// The sender's clock has reached the final timestamp, the operation is ordered there, and everything that it follows
/// there is exposed: FIN(m). When all groups have sent this, other operations may observe it.
/// </summary>
internal sealed record Cleared(RequestId Id) : ChannelMessage(Id);

/// <summary>The result of a step of the sender that a step of the receiver depends on: RES(m, i, value).</summary>
internal sealed record StepSettled(RequestId Id, int Step, StepResult Result) : ChannelMessage(Id);

/// <summary>
/// All first-phase steps of the sender have ended, and this is its vote. Channels keep order, so it is the last message of the sender's first phase.
/// </summary>
/// <param name="IsYes">Whether none of them ended the operation.</param>
internal sealed record Voted(RequestId Id, bool IsYes) : ChannelMessage(Id);
