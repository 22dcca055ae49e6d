namespace Csmr.Replication.Machine;

/// <summary>
/// The first bytes of the sessions of the servers themselves. Clients can read these ids in the answers, so a client's own session must
/// not begin with them.
/// </summary>
public static class GatewayMark
{
    /// <summary>The upper half of <see cref="SessionId.High"/>.</summary>
    public const uint Bits = 0x67617465;

    /// <summary>Whether a session is a server's own.</summary>
    public static bool IsOn(SessionId session) => session.High >> 32 == Bits;
}
