namespace Csmr.Client;

/// <summary>A call as a transport sends it. All its attempts have the same identity: a key, or a session with a number.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="Arguments">A JSON object as UTF-8 text.</param>
/// <param name="Options">The caller's options.</param>
internal sealed record ClientCall(string Operation, byte[] Arguments, CallOptions Options)
{
    /// <summary>The caller's idempotency key, or one of the client.</summary>
    public string? Key { get; init; }

    /// <summary>The caller's session.</summary>
    public Session? Session { get; init; }

    /// <summary>The call's number in its session, or under a numbered key; else 0.</summary>
    public long Sequence { get; init; }

    /// <summary>The time of the groups from which the call must not be executed; 0 if the gateway sets it.</summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>Whether the cluster recognizes a repetition.</summary>
    public bool HasIdentity => Key is not null || Session is not null;

    /// <summary>Whether the call waits for a change.</summary>
    public bool IsWaiting => Options.WaitWhile is not null;
}
