using Csmr.Hosting.Silos;

namespace Csmr.Hosting.Applications;

/// <summary>
/// A host reports a failed or cancelled start, and a failed service, by an exception. Few programs catch it, so the runtime would abort the
/// process with a stack and a dump. This ends it with a message and an exit code instead.
/// </summary>
internal static class UncaughtEnd
{
    public static void Expect(Func<object, bool> isExpected, int exitCode, string message) =>
        AppDomain.CurrentDomain.UnhandledException += (_, uncaught) =>
        {
            if (isExpected(uncaught.ExceptionObject))
            {
                Console.Error.WriteLine(message);
                SiloSet.ExitNow(exitCode);
            }
        };
}
