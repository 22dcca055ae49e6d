namespace Csmr.Machines.Messages;

/// <summary>The messages from one key to one receiver. They arrive in their order (MS2).</summary>
public readonly record struct OrderingKey(string Sender, Receiver To);

/// <summary>Why a receiver has not taken a message.</summary>
/// <param name="Reason">For people. It is the same at each replica.</param>
/// <param name="IsTemporary">Whether it mostly ends by itself, as a full queue or a rollout does.</param>
public sealed record MessageFailure(string Reason, bool IsTemporary)
{
    private const int ReasonCharsMax = 300;

    public string Reason { get; } = string.Concat(Reason.EnumerateRunes().Take(ReasonCharsMax));

    /// <summary>Whether the message gets no retry. The receiver has gone on with the next one then.</summary>
    public bool IsFinal { get; init; }

    public static MessageFailure Of(Outcome outcome, bool isTemporary) => new($"{outcome.Code}: {outcome.Message}", isTemporary);
}

/// <summary>A message in an outbox. It is retried with exponential backoff, and then stays there as a dead letter.</summary>
/// <param name="Sender">The key that has sent it.</param>
/// <param name="Number">The numbers of a sender grow, and none is given twice.</param>
/// <param name="SentAtMs">The group's time at which it was sent, or sent again.</param>
/// <param name="Message">Its content.</param>
public sealed record StoredMessage(string Sender, long Number, long SentAtMs, Message Message)
{
    private const long RetriesMs = 15_000;
    private const long TemporaryRetriesMs = 3_600_000;
    private const int PauseDoublingsMax = 4;

    public int Failures { get; private init; }

    /// <summary>The reason of the last failure; empty if there was none.</summary>
    public string Reason { get; private init; } = "";

    /// <summary>The time of its next attempt; 0 for at once.</summary>
    public long DueAtMs { get; private init; }

    public bool IsDead => DueAtMs == long.MaxValue;

    public OrderingKey OrderingKey => new(Sender, Message.To);

    public static StoredMessage Read(string sender, ref WireReader reader) =>
        new(sender, reader.Number(), reader.Number(), Message.Read(ref reader))
        {
            Failures = int.CreateSaturating(reader.Number()),
            Reason = reader.String(),
            DueAtMs = reader.Number(),
        };

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)Number);
        writer.VarUInt((ulong)SentAtMs);
        Message.Write(writer);
        writer.VarUInt((uint)Failures);
        writer.String(Reason);
        writer.VarUInt((ulong)DueAtMs);
    }

    /// <summary>Whether it is so old that a refusal at a retry ends it.</summary>
    public bool IsPastRetries(long nowMs) => nowMs - SentAtMs >= RetriesMs;

    /// <summary>MS4. Its age ends the retries, so the pauses of many failing messages of one ordering key do not add up.</summary>
    public StoredMessage After(MessageFailure failure, long nowMs)
    {
        var isDead = failure.IsFinal || (Failures > 0 && nowMs - SentAtMs >= (failure.IsTemporary ? TemporaryRetriesMs : RetriesMs));
        return this with
        {
            Failures = Failures + 1,
            Reason = failure.Reason,
            DueAtMs = isDead ? long.MaxValue : nowMs + (1000L << Math.Min(Failures, PauseDoublingsMax)),
        };
    }
}
