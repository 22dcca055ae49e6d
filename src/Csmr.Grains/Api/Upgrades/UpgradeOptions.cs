namespace Csmr.Grains.Upgrades;

/// <summary>When an upgrade finishes by itself.</summary>
public sealed class UpgradeOptions
{
    /// <summary>How long after the last process of an older program has gone; null for never. Until then the older program can be started again.</summary>
    public TimeSpan? FinishAfter { get; set; } = TimeSpan.FromHours(24);
}
