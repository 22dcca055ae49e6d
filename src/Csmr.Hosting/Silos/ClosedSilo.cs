using System.Buffers;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;

namespace Csmr.Hosting.Silos;

/// <summary>Keeps Orleans clients out of a silo that has no TLS. They would get past the access file, or an application's login.</summary>
internal sealed partial class ClosedSilo(ILogger log)
{
    private const int ReportEveryMs = 60_000;

    private static readonly byte[] OfThisProcess = RandomNumberGenerator.GetBytes(32);
    private static readonly TimeSpan ProofLimit = TimeSpan.FromMinutes(1);

    private long _nextReportMs;

    /// <summary>Refuses each connection to the port for clients.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="hasAllNodes">Whether all silos are in this process. Then the port for servers refuses other processes too.</param>
    public static void Use(ISiloBuilder silo, bool hasAllNodes) =>
        silo.Services.AddOptions<SiloConnectionOptions>().Configure<ILoggerFactory>((connections, logs) =>
        {
            var closed = new ClosedSilo(logs.CreateLogger("Csmr.Server.Silo"));
            connections.ConfigureGatewayInboundConnection(inbound => inbound.Use(_ => closed.RefuseAsync));
            if (hasAllNodes)
            {
                connections.ConfigureSiloOutboundConnection(static outbound => outbound.Use(next => context => ProveAsync(context, next)));
                connections.ConfigureSiloInboundConnection(static inbound => inbound.Use(next => context => AdmitAsync(context, next)));
            }
        });

    private static async Task ProveAsync(ConnectionContext context, ConnectionDelegate next)
    {
        await context.Transport.Output.WriteAsync(OfThisProcess);
        await next(context);
    }

    private static async Task AdmitAsync(ConnectionContext context, ConnectionDelegate next)
    {
        var input = context.Transport.Input;
        using (var limit = new CancellationTokenSource(ProofLimit))
        {
            var read = (await input.ReadAtLeastAsync(OfThisProcess.Length, limit.Token)).Buffer;
            var proof = read.Slice(0, Math.Min(read.Length, OfThisProcess.Length));
            var isOwn = CryptographicOperations.FixedTimeEquals(proof.ToArray(), OfThisProcess);
            input.AdvanceTo(proof.End);
            if (!isOwn)
            {
                return;
            }
        }

        await next(context);
    }

    private Task RefuseAsync(ConnectionContext context)
    {
        var now = Environment.TickCount64;
        if (now >= Volatile.Read(ref _nextReportMs))
        {
            Volatile.Write(ref _nextReportMs, now + ReportEveryMs);
            Refused(log, $"{context.RemoteEndPoint}");
        }

        return Task.CompletedTask;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "An Orleans client at {Client} is refused. Let it use REST, or start the server with --silo-tls or --open clients")]
    private static partial void Refused(ILogger logger, string client);
}
