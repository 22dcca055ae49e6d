namespace Csmr.Client;

/// <summary>The settings that hold for a queue.</summary>
/// <param name="LeaseSecondsDefault">The length of a lease if the worker names none.</param>
/// <param name="AttemptsMax">The attempts before a job is dead.</param>
/// <param name="JobsMax">The most jobs that are not dead.</param>
/// <param name="DeadMax">The dead jobs that take no place of a living one. No dead job is dropped.</param>
/// <param name="BodyBytesMax">The largest body as JSON.</param>
public sealed record QueueSettings(long LeaseSecondsDefault, long AttemptsMax, long JobsMax, long DeadMax, long BodyBytesMax);

/// <summary>New settings of one queue. Null leaves a setting as it is. With 0, the manifest's value holds again.</summary>
public sealed record QueueSettingsChange
{
    /// <summary>The length of a lease if the worker names none.</summary>
    public long? LeaseSecondsDefault { get; init; }

    /// <summary>The attempts before a job is dead.</summary>
    public long? AttemptsMax { get; init; }

    /// <summary>The most jobs that are not dead.</summary>
    public long? JobsMax { get; init; }

    /// <summary>The dead jobs that take no place of a living one. No dead job is dropped.</summary>
    public long? DeadMax { get; init; }

    /// <summary>The largest body as JSON.</summary>
    public long? BodyBytesMax { get; init; }
}
