using System.Globalization;

namespace Csmr.Client;

/// <summary>The name of this process in the console's list of a queue's workers. Only calls that take or renew a job carry it.</summary>
internal static class WorkerName
{
    /// <summary>The HTTP header that carries it.</summary>
    public const string Header = "Csmr-Worker";

    // A header takes only ASCII.
    private static readonly string OfProcess = string.Create(
        CultureInfo.InvariantCulture,
        $"{Uri.EscapeDataString(AppDomain.CurrentDomain.FriendlyName)} on {Uri.EscapeDataString(Environment.MachineName)}, "
        + $"process {Environment.ProcessId}");

    public static CallOptions AddTo(CallOptions? options) => (options ?? CallOptions.None) with { Worker = OfProcess };
}
