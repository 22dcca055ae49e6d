namespace Csmr.Hosting.Silos;

/// <summary>Checks for the terminal that the process was started in.</summary>
internal static class Terminal
{
    private const string Own = "/dev/tty";

    /// <summary>Whether the process has a terminal. A service has none, and a process loses its terminal when the window is closed.</summary>
    /// <returns>Whether it has one.</returns>
    public static bool IsThere()
    {
        try
        {
            using var handle = File.OpenHandle(Own, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            return true;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
