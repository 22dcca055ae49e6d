namespace Csmr.Client;

/// <summary>Sentences that a gateway adds to its answers, and that a client removes.</summary>
internal static class GatewayRemarks
{
    /// <summary>For callers that repeat calls themselves. A client knows all its attempts, and says so in <see cref="CsmrException.Certainty"/>.</summary>
    public const string OnlyLastAttempt = $"{EarlierAttempt} (or sequence) had an unknown outcome, this answer does not settle it: "
        + "that attempt may have been executed, so do not retry the call with a new key.";

    /// <summary>The start of <see cref="OnlyLastAttempt"/>. Gateways of other releases may go on with other words.</summary>
    public const string EarlierAttempt = "If an earlier attempt with the same key";
}
