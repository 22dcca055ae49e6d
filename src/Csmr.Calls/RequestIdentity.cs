using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>The identity of a call: the same in every try of it. Each step of the call is one request with an id of its own.</summary>
/// <param name="Session">The session.</param>
/// <param name="Sequence">The sequence number in the session.</param>
/// <param name="AcknowledgedBelow">The caller has the results of all calls below this number.</param>
/// <param name="ExpiresAtMs">The group's time from which the call must not be executed; 0 if the caller does not say.</param>
/// <param name="Retention">For how long the call may be executed and its results are kept; zero if it has an expiry.</param>
/// <param name="IsCallerSession">Whether the session is the client's own.</param>
/// <param name="IsRepeatable">Whether the client can send the same call again (by key or session), and must get the same answer then.</param>
internal readonly record struct RequestIdentity(
    SessionId Session, long Sequence, long AcknowledgedBelow, long ExpiresAtMs, TimeSpan Retention, bool IsCallerSession, bool IsRepeatable)
{
    /// <summary>No attempt of the call was sent before this time of the groups; 0 if the client does not say.</summary>
    public long BegunAfterMs { get; init; }

    /// <summary>The number in the id of the first step. Each try of a call that waits has its own numbers.</summary>
    public int FirstStep { get; init; }

    /// <summary>The call's id, for people.</summary>
    public string Text => $"{Session}-{Sequence}";

    /// <summary>Makes the command of one step.</summary>
    /// <param name="step">The step's position.</param>
    /// <param name="invocation">The packed invocation.</param>
    public Command ToCommand(int step, byte[] invocation) =>
        new(new RequestId(Session, Sequence, FirstStep + step), ExpiresAtMs, AcknowledgedBelow, IsCallerSession, invocation);
}
