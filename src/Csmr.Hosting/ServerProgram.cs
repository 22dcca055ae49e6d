using System.Collections;
using System.Reflection;
using System.Runtime.InteropServices;
using Csmr.Composition.Plans;
using Csmr.Hosting.Options;
using Csmr.Hosting.Plans;
using Csmr.Hosting.Seeds;
using Csmr.Hosting.Silos;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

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
        var log = new ServerLog(CommandLine.ReadLogFormat(arguments, Environment.GetEnvironmentVariable), output, errors);
        var hadTerminal = OperatingSystem.IsWindows() || Terminal.IsThere(); // Windows sends the signal only when the window closes
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => HangUp(signal, stop, log, hadTerminal));
        try
        {
            var options = CommandLine.Read(arguments, Environment.GetEnvironmentVariable);
            if (options.IsHelp || options.IsVersion)
            {
                await output.WriteLineAsync(options.IsHelp ? ServerHelp.Format() : Version);
                return 0;
            }

            CheckVariables(arguments, log);
            await RunAsync(options, program, log, stop.Token);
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
    }

    private static void CheckVariables(string[] arguments, ServerLog log)
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(static variable => (string)variable.Key, static variable => (string?)variable.Value ?? "", StringComparer.Ordinal);
        if (CommandLine.CheckVariables(arguments, variables) is { Count: > 0 } unknown)
        {
            log.Warnings.WriteLine($"These environment variables are no settings and have no effect on the server: {string.Join(", ", unknown)}. See --help");
        }
    }

    private static async Task RunAsync(ServerOptions options, UserProgram? program, ServerLog log, CancellationToken stop)
    {
        var data = options.Role == ServerRole.Gateway ? null : options.DataDirectory;
        var plan = PlanReader.Read(options.Manifest, log.Warnings, program, data, hasAllNodes: options.Role == ServerRole.All);
        await WriteBuildsAsync(options, plan, log);
        var planned = await SiloPlanner.MakeAsync(options, plan, log.Warnings, stop);
        planned = [.. planned.Select(silo => ProgramServices.AddTo(silo, program, options.LogLevel is null))];
        if (options.Seeds is null)
        {
            await RunSilosAsync(options, planned, seeds: null, log, stop);
            return;
        }

        await using var seeds = new SeedMembership(SiloPlanner.MakeSeeds(options, options.Seeds, planned[0], log));
        await seeds.StartAsync(stop);
        await RunSilosAsync(options, [planned[0] with { Clustering = seeds.Use }], seeds, log, stop);
        await seeds.LeaveAsync();
    }

    private static async Task RunSilosAsync(
        ServerOptions options, IReadOnlyList<SiloSettings> planned, SeedMembership? seeds, ServerLog log, CancellationToken stop)
    {
        var drainLimit = TimeSpan.FromSeconds(options.DrainSeconds);
        await using var silos = new SiloSet(planned)
        {
            DrainLimit = drainLimit,
            Fail = log.Fail,
            Failed = seeds?.Failed,
            CannotSignOff = seeds?.GivenUp ?? CancellationToken.None,
        };
        await silos.StartAsync(stop);
        await StartupMessage.WriteAsync(options, planned[0].Plan, silos, log.Information, stop);
        log.Run();
        using var expiry = new CertificateExpiry(options, log.Warnings.WriteLine, TimeProvider.System);
        await silos.WaitForStopAsync(stop);
        await Drain.RunAsync(silos, drainLimit, log.Information);
        await log.Information.WriteLineAsync("Stopping ...");
    }

    // Before the replicas start: an earlier build may crash the process, and the operator then needs its id.
    private static async Task WriteBuildsAsync(ServerOptions options, Plan plan, ServerLog log)
    {
        var machines = plan.Groups.Where(static group => group.Build is not null).DistinctBy(static group => group.Machine).ToArray();
        foreach (var build in machines.GroupBy(static group => group.Build, static group => group.Machine))
        {
            var names = string.Join(", ", build.Select(static machine => machine.Definition.Name));
            var texts = Build.Find(build.First())!.TextOrder is { } order ? $" It compares texts in the order '{order}'." : "";
            await log.Information.WriteLineAsync($"Build {build.Key} has {names}.{texts}");
        }

        // Only there do the replicas share a process.
        var comparer = options.Role == ServerRole.All ? new AnswerComparer(log.Warnings.WriteLine) : null;
        foreach (var entity in machines.Select(static group => group.Machine).OfType<EntityType>())
        {
            entity.Comparer = comparer;
        }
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
