namespace Csmr.Grains.Hosting;

/// <summary>The names of log entries that a host treats in its own way.</summary>
public static class LogEvents
{
    /// <summary>A user's code has thrown. Its author needs the whole stack.</summary>
    public const string MachineFailed = "MachineFailed";
}
