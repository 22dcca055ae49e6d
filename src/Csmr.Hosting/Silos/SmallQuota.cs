using System.Runtime.InteropServices;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Keeps .NET from compiling busy code a second time, if the process has little processor time. That work would take 40 % of the quota
/// for minutes (docs/inside/performance.md). .NET reads these settings only at its start, so the process starts anew, with the same id.
/// </summary>
internal static partial class SmallQuota
{
    private const double CoresMin = 0.5;
    private const string CallCounting = "DOTNET_TC_CallCounting";
    private const string Profiles = "DOTNET_TieredPGO";

    /// <summary>Call it first in the process. It returns unless the process starts anew.</summary>
    public static void RestartIfNeeded()
    {
        // The operator has set it, or this is the new start.
        var isChosen = Environment.GetEnvironmentVariable(CallCounting) is not null;
        if (OperatingSystem.IsLinux() && !isChosen && ProcessorQuota.Find() < CoresMin && Environment.ProcessPath is { } program)
        {
            Restart(program);
        }
    }

    private static void Restart(string program)
    {
        if (SetVariable(CallCounting, "0", overwrite: 1) != 0 || SetVariable(Profiles, "0", overwrite: 0) != 0)
        {
            return;
        }

        RemoveDiagnosticSocket();

        // If this fails, the server runs as it is.
        _ = Execute(program, [.. File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1], null]);
    }

    // The new start needs the same name for it. Otherwise dotnet-trace and dotnet-dump could not connect.
    private static void RemoveDiagnosticSocket()
    {
        try
        {
            Array.ForEach(Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*-socket"), File.Delete);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Then .NET has made no socket there.
        }
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Execute(string program, string?[] arguments);
}
