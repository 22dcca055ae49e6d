using System.Reflection;
using System.Runtime.InteropServices;
using Csmr.Hosting.Options;
using Csmr.Hosting.Plans;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.Configuration;

namespace Csmr.Hosting;

/// <summary>
/// The server process: reads flags and manifest, starts the silos, prints their addresses, and stops them on a signal. Each failure ends the process with
/// one line that tells the next step, and an exit code.
/// </summary>
internal static class ServerProgram
{
    private static string Version => typeof(ServerProgram).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary>Runs the server until it receives a signal to stop.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="output">The standard output.</param>
    /// <param name="errors">The standard error output.</param>
    /// <param name="program">The user's program; null for the server that ships with CSMR.</param>
    /// <returns>The exit code: 0 after a normal stop, 2 if the caller has to change something, 1 for other trouble.</returns>
    public static async Task<int> RunAsync(string[] arguments, TextWriter output, TextWriter errors, UserProgram? program = null)
    {
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, stop));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, stop));
        var log = CreateLog(configuration: null);
        var hadTerminal = OperatingSystem.IsWindows() || Terminal.IsThere(); // Windows sends the signal only when the window closes
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => HangUp(signal, stop, log, hadTerminal));
        OtlpExport? export = null;
        try
        {
            var settings = program is null ? null : ProgramSettings.Read(arguments);
            var flags = settings?.ServerFlags ?? arguments;
            log = settings is null ? log : CreateLog(settings.Configuration);
            var options = CommandLine.Read(flags, Environment.GetEnvironmentVariable, settings?.Configuration);
            if (options.IsHelp || options.IsVersion)
            {
                await output.WriteLineAsync(options.IsHelp ? ServerHelp.Format() : Version);
                return 0;
            }

            var configuration = settings?.Configuration ?? new ConfigurationBuilder().AddEnvironmentVariables().Build();
            export = OtlpExport.Find(configuration, program?.Name ?? Telemetry.ServiceName, options, tracesAll: false);
            log.Copy = export?.Logs.CreateLogger(ServerLog.Category);
            ProcessVariables.Check(flags, settings?.Configuration, log.Warnings);
            await RunAsync(options, program, settings, export, log, stop.Token);
            return 0;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 0;
        }
        catch (Exception cause)
        {
            var failure = StartFailures.Explain(cause);
            log.Fail(failure.Message);
            return failure.ExitCode;
        }
        finally
        {
            // The collector gets the last line too.
            export?.Dispose();
        }

        ServerLog CreateLog(IConfiguration? configuration) =>
            new(CommandLine.ReadLogFormat(arguments, Environment.GetEnvironmentVariable, configuration), output, errors);
    }

    private static async Task RunAsync(
        ServerOptions options, UserProgram? program, ProgramSettings? settings, OtlpExport? export, ServerLog log, CancellationToken stop)
    {
        await using var server = new ServerRun(options, program, log)
        {
            GivesExamples = options.LogFormat == LogFormat.Line,
            Adjust = silo =>
            {
                silo = ProgramServices.AddTo(silo, program, settings, isQuiet: options.LogLevel is null);
                return export?.AddTo(silo) ?? silo;
            },
        };
        await server.StartAsync(stop);
        await server.Silos.WaitForStopAsync(stop);
        await server.DrainAsync();
    }

    // The kernel sends this signal when a terminal is closed. People also send it to make a server read its files again.
    private static void HangUp(PosixSignalContext signal, CancellationTokenSource stop, ServerLog log, bool hadTerminal)
    {
        signal.Cancel = true;
        if (!hadTerminal || Terminal.IsThere())
        {
            log.Information.WriteLine("Received SIGHUP. Certificates, the access file and token keys are read again automatically when they change. Other settings need a restart.");
        }
        else
        {
            Cancel(stop);
        }
    }

    private static void Stop(PosixSignalContext signal, CancellationTokenSource stop)
    {
        // The first signal starts a normal stop, and the second one ends the process. The system's default would not end the first process of a container.
        signal.Cancel = true;
        if (stop.IsCancellationRequested)
        {
            SiloSet.ExitNow(signal.Signal == PosixSignal.SIGINT ? 130 : 143);
        }

        Cancel(stop);
    }

    private static void Cancel(CancellationTokenSource stop)
    {
        try
        {
            stop.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The process was stopping already.
        }
    }
}
