using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>
/// Asks a group that the keys have left whether it has executed a request, or still will (P3). It is sent as a linearizable read. If the group knows nothing of the request, it will never execute it.
/// </summary>
/// <param name="Id">The request.</param>
/// <param name="Request">The fingerprint of the request: <see cref="Command.Request"/>.</param>
/// <param name="ExpiresAtMs">When the request expires, if the caller sets that time for all tries; else 0. After it, a group may have dropped the result.</param>
public readonly record struct RequestStatusQuery(RequestId Id, ulong Request, long ExpiresAtMs)
{
    /// <inheritdoc cref="Command.OriginalGroup"/>
    internal GroupId? OriginalGroup { get; init; }

    /// <summary>Makes the query for a command.</summary>
    /// <param name="command">The command.</param>
    /// <returns>The query.</returns>
    public static RequestStatusQuery For(in Command command) =>
        new(command.Id, command.Request, command.ExpiresAtMs) { OriginalGroup = command.OriginalGroup };

    /// <summary>Packs the query as an invocation to read.</summary>
    /// <returns>The bytes.</returns>
    public byte[] Pack()
    {
        var writer = new WireWriter(64);
        writer.String(ReservedNames.GetName(CallKind.RequestStatus));
        Id.Write(writer);
        writer.UInt64(Request);
        writer.VarInt(ExpiresAtMs);
        if (OriginalGroup is { } original)
        {
            writer.String(original.Name);
        }

        return writer.ToArray();
    }

    /// <summary>Reads the answer.</summary>
    /// <param name="outcome">The outcome of the read.</param>
    /// <param name="timeMs">The group's time.</param>
    /// <returns>The group's answer to a repetition; null if nothing is known of the request.</returns>
    /// <exception cref="WireFormatException">It is no such answer.</exception>
    public static CommandReply? ReadAnswer(Outcome outcome, out long timeMs)
    {
        ArgumentNullException.ThrowIfNull(outcome);
        if (outcome.Fields is not [{ Kind: ValueKind.Long } time, var packed])
        {
            throw new WireFormatException("a group does not say whether it has executed a request");
        }

        timeMs = time.AsLong();
        if (packed.IsNull)
        {
            return null;
        }

        var reader = new WireReader(packed.AsJson());
        return CommandBatch.ReadReply(ref reader);
    }

    /// <summary>
    /// M9: whether a group's answer confirms its results of a composite read: it has not given the read up. The gateway asks after it
    /// has the results of all groups. So at one moment the read had its place in all of them.
    /// </summary>
    public static bool Confirms(CommandReply? answer) => answer?.Kind
        is CommandReplyKind.Waiting or CommandReplyKind.Executed or CommandReplyKind.Replayed or CommandReplyKind.Superseded;

    /// <summary>Reads the bytes that follow its name; null if they are broken.</summary>
    internal static RequestStatusQuery? Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new WireReader(body);
            return new RequestStatusQuery(RequestId.Read(ref reader), reader.UInt64(), reader.VarInt())
            {
                OriginalGroup = reader.Remaining > 0 ? new GroupId(reader.String()) : null,
            };
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    internal static Outcome Answer(CommandReply? reply, long timeMs)
    {
        if (reply is not { } known)
        {
            return Outcome.Done(Value.Of(timeMs), Value.Null);
        }

        var writer = new WireWriter(64);
        CommandBatch.WriteReply(known, writer);
        return Outcome.Done(Value.Of(timeMs), Value.OfJson(writer.ToArray()));
    }
}
