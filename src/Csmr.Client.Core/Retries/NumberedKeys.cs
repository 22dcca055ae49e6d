namespace Csmr.Client;

/// <summary>What clients and gateways agree on about an idempotency key with a number.</summary>
internal static class NumberedKeys
{
    /// <summary>The session that such a call names.</summary>
    public const string Session = "key";

    /// <summary>The longest time from the first attempt of such a call to its expiry. So a gateway can tell how old the call is.</summary>
    public const long LifeMs = 3_600_000;
}
