namespace Csmr.Calls;

/// <summary>The limits of the calls of one gateway. <c>GatewayOptions</c> explains them.</summary>
internal sealed record CallLimits(int ArgumentsBytesMax, TimeSpan TimeoutMax, TimeSpan Retention, TimeSpan ExpiryMargin)
{
    public static CallLimits Default { get; } = new(1 << 20, TimeSpan.FromSeconds(60), TimeSpan.FromHours(1), TimeSpan.FromSeconds(30));

    /// <summary>For a call that only this gateway repeats.</summary>
    public TimeSpan GetOwnRetention(TimeSpan timeout) => timeout + ExpiryMargin;
}
