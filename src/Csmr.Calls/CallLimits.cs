namespace Csmr.Calls;

/// <summary>The limits of the calls of one gateway. <c>GatewayOptions</c> explains them.</summary>
internal sealed record CallLimits(int ArgumentsBytesMax, TimeSpan TimeoutMax, TimeSpan Retention, TimeSpan ExpiryMargin)
{
    public static CallLimits Default { get; } = new(1 << 20, TimeSpan.FromSeconds(60), TimeSpan.FromHours(1), TimeSpan.FromSeconds(30));

    /// <summary>
    /// For a call with a key or a session. If a group is full, a result still outlives every try that is under way. A try at another
    /// gateway may wait for a leader far longer than this one.
    /// </summary>
    public ResultRetention RepeatableRetention =>
        new((long)Retention.TotalMilliseconds, (long)Math.Min(Retention.TotalMilliseconds, (TimeoutMax + ExpiryMargin).TotalMilliseconds));

    /// <summary>For a call that only this gateway repeats.</summary>
    public ResultRetention GetOwnRetention(TimeSpan timeout)
    {
        var keptMs = (long)(timeout + ExpiryMargin).TotalMilliseconds;
        return new ResultRetention(keptMs, keptMs);
    }
}
