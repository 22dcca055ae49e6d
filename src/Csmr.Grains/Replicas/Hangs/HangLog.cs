using Csmr.Grains.Routing;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Hangs;

/// <summary>Logs the beginning and the end of a hang.</summary>
internal sealed partial class HangLog(ILogger logger)
{
    public void ReportHang(GroupId group, LongCall call) => LogHang(group.Name, call.Describe(showsKey: true));

    public void ReportEnd(GroupId group, LongCall call) => LogEnd(group.Name, call.Operation, call.Node, (long)call.Age.TotalSeconds);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Group {Group}: {Hang} The replica only votes until the call ends. Mend the method, and restart this server. "
            + "If the call hangs again after a restart, it is in the log: start all servers with the mended build and --replace-build "
            + "(docs/operate/failures.md#a-method-hangs)")]
    private partial void LogHang(string group, string hang);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Group {Group}: Operation '{Operation}' has ended at {Silo} after {Seconds} s. The replica executes again")]
    private partial void LogEnd(string group, string operation, string silo, long seconds);
}
