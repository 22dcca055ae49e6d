using System.Diagnostics;
using System.Globalization;
using System.Net;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Grains.Routing;
using Csmr.Hosting.Options;
using Csmr.Hosting.Workflows;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Hosting.Silos;

/// <summary>Prints the first lines of the server: its addresses, and commands to try.</summary>
internal static class StartupMessage
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Prints the lines when every group can answer calls, or after 30 s. A switch of builds may take longer.</summary>
    /// <param name="options">The options.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="silos">The silos.</param>
    /// <param name="givesExamples">Whether the lines have commands to try.</param>
    /// <param name="output">Receives the lines.</param>
    /// <param name="stop">Ends the wait. The silos are then stopped normally.</param>
    /// <returns>Completes when the lines are printed.</returns>
    public static async Task WriteAsync(
        ServerOptions options, Plan plan, SiloSet silos, bool givesExamples, TextWriter output, CancellationToken stop)
    {
        await WriteSilosAsync(options, silos, output);
        if (options.Role != ServerRole.All && IPAddress.IsLoopback(options.Advertised) && options.AdvertisedName is null)
        {
            await output.WriteLineAsync(
                "Only processes on this machine can reach this address. For a cluster of several machines, set --advertise.",
                CancellationToken.None);
        }

        var view = silos.Services.GetRequiredService<IClusterView>();
        var watch = Stopwatch.StartNew();
        while (!view.IsReady && options.Role != ServerRole.Replica && watch.Elapsed < Patience && !stop.IsCancellationRequested)
        {
            if (silos.IsStopping)
            {
                return;
            }

            await Task.Delay(Pause, CancellationToken.None);
        }

        var withBuilds = plan.Groups.Where(static group => group.Build is not null).Select(static group => group.Id.Name).ToHashSet();
        if (options.Role == ServerRole.All && withBuilds.Count > 0)
        {
            await RefusedBuilds.RequireNoneAsync(
                view, withBuilds, () => watch.Elapsed >= Patience, () => stop.IsCancellationRequested || silos.IsStopping);
        }

        var state = options.Role == ServerRole.Replica ? "is running"
            : view.IsReady ? "is ready"
            : view.AwaitedRestore is not null ? "is waiting for its restore"
            : options.Role == ServerRole.All ? "is still starting"
            : "is waiting for a quorum of replicas";
        await output.WriteLineAsync($"Composition {plan.Name}, version {plan.Version}, {state}.", CancellationToken.None);
        if (givesExamples && silos.Settings.FirstOrDefault(static silo => silo is { Directory: null, ServesClients: true }) is { } gateway)
        {
            var client = $$"""{ "ClusterId": "{{gateway.Cluster}}", "Gateways": ["{{new IPEndPoint(gateway.Advertised, gateway.GatewayPort)}}"] }""";
            await output.WriteLineAsync($$"""For the .NET client, in appsettings.json: { "Csmr": {{client}} }""", CancellationToken.None);
        }

        await WriteAddressesAsync(options, plan, silos, givesExamples, output);
        await output.FlushAsync(CancellationToken.None);
    }

    private static async Task WriteAddressesAsync(ServerOptions options, Plan plan, SiloSet silos, bool givesExamples, TextWriter output)
    {
        if (silos.Settings.FirstOrDefault(static silo => silo.Urls is not null)?.Urls is { } urls)
        {
            urls = GetServedUrls(urls, silos.Services);
            var url = Addresses.GetClientUrl(urls.Split(';')[0]);
            var console = options.Rest.ServesConsole ? $", console at {url}/" : "";
            var callers = options.Rest.AccessFile is { } file ? $"for the callers in {file}" : $"documentation at {url}/swagger";
            await output.WriteLineAsync($"REST at {urls}{console}, {callers}");
            if (options.WorkflowPort is not null)
            {
                await output.WriteLineAsync($"Workflows at {GetWorkflowUrls(silos.Services)}, for the SDKs of Durable Task");
            }

            if (givesExamples)
            {
                await output.WriteLineAsync("Try:");
                var proof = options.Rest.AccessFile is null ? "" : " -H 'Authorization: Bearer KEY'";
                foreach (var line in ListExamples(plan, url, proof))
                {
                    await output.WriteLineAsync("  " + line);
                }
            }
        }
    }

    /// <summary>Returns example calls: one operation that writes, one that reads, and the cluster's status.</summary>
    public static IEnumerable<string> ListExamples(Plan plan, string url, string proof)
    {
        var offered = plan.Operations.Where(operation => operation.RemovedReason is null && !NeedsWorkflow(plan, operation)).ToArray();
        var withEntity = offered.Where(NeedsEntity).ToLookup(static operation => operation.Service, StringComparer.Ordinal);
        var withoutEntity = Array.FindAll(offered, static operation => !NeedsEntity(operation));

        // If a service refuses unknown keys, the write creates one of its entities, and the read shows it.
        var creating = Array.FindAll(withoutEntity, operation => withEntity.Contains(operation.Service));
        var write = ChooseWrite(creating) ?? ChooseWrite(withoutEntity);
        var read = ChooseRead([.. withEntity[write?.Service ?? ""]]) ?? ChooseRead(withoutEntity);
        OperationPlan?[] chosen = [write, read];
        foreach (var operation in chosen)
        {
            if (operation is not null)
            {
                yield return $"curl -s {url}{operation.Route}{proof} -H 'Content-Type: application/json' -d '{CreateBody(operation)}'";
            }
        }

        yield return $"curl -s {url}/v1/cluster{proof}";
    }

    // An operation that needs a token would fail as a first call.
    private static OperationPlan? ChooseWrite(OperationPlan[] offered) => Array.Find(offered, static operation => operation.Name == "put")
        ?? offered.Where(static operation => operation.Access == OperationAccess.Update)
            .OrderBy(static operation => operation.Parameters.Any(static parameter => parameter.Name is "token" or "job" or "jobs"))
            .ThenBy(static operation => operation.Steps.Count == 1)
            .FirstOrDefault();

    private static OperationPlan? ChooseRead(OperationPlan[] offered) =>
        Array.Find(offered, static operation => operation.Name == "get") ?? Array.Find(offered, static operation => operation.Access == OperationAccess.Read);

    private static bool NeedsEntity(OperationPlan operation) =>
        operation.Steps.SelectMany(static step => step.Operation.Refusals).Any(static refusal => refusal.Code == CreatesAttribute.NotFound);

    // An example knows no name of a workflow, and no id of an instance. With a made-up one, it would change nothing, or the wrong one.
    private static bool NeedsWorkflow(Plan plan, OperationPlan operation) => operation.Steps.Any(step =>
        step.Operation.KeyParameters.Count > 0 && plan.Workflows?.Groups.Intersect(step.Router.Groups).Any() == true);

    private static async Task WriteSilosAsync(ServerOptions options, SiloSet silos, TextWriter output)
    {
        foreach (var silo in silos.Settings)
        {
            var taken = silo.UsualGatewayPort > 0 && silo.GatewayPort != silo.UsualGatewayPort ? $" ({silo.UsualGatewayPort} is taken)" : "";
            var data = silo.Directory is { } directory ? $", data in {directory}" : "";

            // If one process has all silos, clients need only its gateway.
            var clients = options.Role == ServerRole.All && silo.Directory is not null ? ""
                : !silo.ServesClients ? ", closed to Orleans clients"
                : string.Create(CultureInfo.InvariantCulture, $", clients at {silo.GatewayPort}{taken}");
            await output.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"server {silo.Name}: {silo.Advertised}:{silo.SiloPort}{clients}{data}"));
        }

        if (options.IsInApplication && silos.Settings.All(static silo => silo.Urls is null))
        {
            await output.WriteLineAsync("REST and the console are off. To get them, set Csmr:Server:Urls or Csmr:Server:Access.");
        }
    }

    /// <summary>Returns the addresses of REST. A port 0 is replaced with the port that the system has chosen.</summary>
    private static string GetServedUrls(string urls, IServiceProvider services) =>
        Array.Exists(urls.Split(';'), static url => Addresses.GetEndpoint(url).Port == 0)
            ? string.Join(';', services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses)
            : urls;

    private static string GetWorkflowUrls(IServiceProvider services) => string.Join(';', services.GetRequiredService<WorkflowPort>().Urls);

    private static string CreateBody(OperationPlan operation) => "{" + string.Join(", ", operation.Parameters
        .Where(static parameter => !parameter.IsOptional)
        .Select(static parameter => $"\"{parameter.Name}\": {parameter.Example ?? GetSample(parameter.Type)}")) + "}";

    private static string GetSample(ValueType type) => type.Carrier switch
    {
        ValueKind.Bool => "true",
        ValueKind.Long => "1",
        ValueKind.String => "\"text\"",
        _ => type.Name == "list" ? "[]" : "{\"hello\": \"world\"}",
    };
}
