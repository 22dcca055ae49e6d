namespace Csmr.Extensions;

/// <summary>The options of settings from a cluster.</summary>
public sealed class CsmrConfigurationOptions
{
    /// <summary>The exposed store. The manifest must list it under <c>changes</c> too. The default is <c>settings</c>.</summary>
    public string Service { get; set; } = "settings";

    /// <summary>How long the application waits for the settings at its start: a minute by default, at most 24 hours.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether the application starts without the settings if the cluster does not answer in that time. It gets them later.
    /// </summary>
    public bool IsOptional { get; set; }

    /// <summary>Hears of failures that do not end the application. A configuration exists before the application's log.</summary>
    public Action<Exception>? OnError { get; set; }
}
