using System.ComponentModel;

namespace Csmr.Grains.Hosting;

/// <content>The names that programs and configuration files of earlier releases use.</content>
public sealed partial class GatewayOptions
{
    /// <summary><see cref="CallTimeout"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int CallTimeoutMs
    {
        get => (int)CallTimeout.TotalMilliseconds;
        set => CallTimeout = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="CallTimeoutMax"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int CallTimeoutMsMax
    {
        get => (int)CallTimeoutMax.TotalMilliseconds;
        set => CallTimeoutMax = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="HandshakeTimeout"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int HandshakePatienceMs
    {
        get => (int)HandshakeTimeout.TotalMilliseconds;
        set => HandshakeTimeout = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="StopGrace"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int StopGraceMs
    {
        get => (int)StopGrace.TotalMilliseconds;
        set => StopGrace = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="TryTimeout"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int TryTimeoutMs
    {
        get => (int)TryTimeout.TotalMilliseconds;
        set => TryTimeout = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="SilenceMax"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int SilenceMs
    {
        get => (int)SilenceMax.TotalMilliseconds;
        set => SilenceMax = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="ProbeTimeout"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int ProbeTimeoutMs
    {
        get => (int)ProbeTimeout.TotalMilliseconds;
        set => ProbeTimeout = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="ProbePause"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int ProbePauseMs
    {
        get => (int)ProbePause.TotalMilliseconds;
        set => ProbePause = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="WatchPeriod"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int WatchEveryMs
    {
        get => (int)WatchPeriod.TotalMilliseconds;
        set => WatchPeriod = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="Retention"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long RetentionMs
    {
        get => (long)Retention.TotalMilliseconds;
        set => Retention = TimeSpan.FromMilliseconds(value);
    }

    /// <summary><see cref="ExpiryMargin"/> in milliseconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long ExpiryMarginMs
    {
        get => (long)ExpiryMargin.TotalMilliseconds;
        set => ExpiryMargin = TimeSpan.FromMilliseconds(value);
    }

    /// <summary>The same as <see cref="ChangeWaitsMax"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int PatientCallsMax
    {
        get => ChangeWaitsMax;
        set => ChangeWaitsMax = value;
    }
}
