using Csmr.Client.Hosting;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Hosting.Silos;
using Csmr.Hosting.Workflows;
using Csmr.Services;
using Csmr.UserCode;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.DurableTask.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>A cluster whose workflows are not exposed. Its gateway has their port and an access file.</summary>
public sealed class WorkflowCluster : IAsyncLifetime
{
    // The largest call of a hub must fit into one segment, as it does in a server.
    private const int SegmentBytes = 8 << 20;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: flows}
        nodes: [n1]
        services:
          store: {machine: kv, f: 0}
          flows: {machine: workflow, f: 0, partitions: {ranges: [{to: m}, {from: m}]}}
        expose: [store]
        """;

    private GrpcChannel _channel = null!;

    internal AccessFiles Files { get; } = new();

    internal SiloCluster Cluster { get; private set; } = null!;

    internal string ClientKey { get; } = AccessFiles.NewKey();

    internal string WorkerKey { get; } = AccessFiles.NewKey();

    internal CallInvoker Invoker => _channel.CreateCallInvoker();

    internal TaskHubSidecarService.TaskHubSidecarServiceClient Hub => new(_channel);

    internal static Plan Compile(string manifest)
    {
        var result = ManifestCompiler.Compile(ManifestSources.FromText("test.yaml", manifest, static () => []), ShippedMachines.Catalog);
        Assert.True(result.Plan is not null, string.Join('\n', result.Findings));
        return result.Plan;
    }

    internal static Metadata Bearer(string key) => new() { { "authorization", $"Bearer {key}" } };

    internal static string FindUrl(SiloNode gateway) => Assert.Single(gateway.Host.Services.GetRequiredService<WorkflowPort>().Urls);

    public async ValueTask InitializeAsync()
    {
        WriteAccess();
        var rest = new RestOptions { AccessFile = Files.Path, AuditFile = Files.Audit };
        Cluster = await SiloCluster.StartAdjustedAsync(
            Compile(Manifest),
            silo => silo.Name == "gateway"
                ? silo with { Urls = "http://127.0.0.1:0", WorkflowPort = 0, Rest = rest }
                : silo with { SegmentBytes = SegmentBytes });
        _channel = GrpcChannel.ForAddress(FindUrl(Cluster.NodeOf("gateway")));
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await Cluster.DisposeAsync();
        Files.Dispose();
    }

    /// <summary>Writes the access file, with a further key of the worker if one is given.</summary>
    internal void WriteAccess(string? furtherKey = null) => Files.Write($$"""
        apiVersion: csmr/v1
        kind: Access
        roles:
          client: {administer: [workflows]}
          worker: {administer: [workflow-work]}
          others: {call: [store.*], administer: [status, metrics, members, checkpoints]}
        principals:
          client: {roles: [client], keys: [{sha256: {{AccessFiles.HashOf(ClientKey)}}}]}
          worker: {roles: [worker], keys: [{sha256: {{AccessFiles.HashOf(WorkerKey)}}}]}
          leaver: {roles: [worker], keys: [{sha256: {{AccessFiles.HashOf(furtherKey ?? AccessFiles.NewKey())}}}]}
          ops: {roles: [others], keys: [{sha256: {{AccessFiles.HashOf(Files.Operator)}}}]}
        tokens: {issuer: {{AccessFiles.Issuer}}, audience: {{AccessFiles.Audience}}, keys: keys.json, rolesClaim: csmr_roles}
        """);

    internal async Task StartAsync(string id, string name, string? input = null) =>
        await Hub.StartInstanceAsync(new CreateInstanceRequest { InstanceId = id, Name = name, Input = input }, Bearer(ClientKey));

    /// <summary>Connects a worker that takes only the turns of one workflow.</summary>
    internal AsyncServerStreamingCall<WorkItem> Connect(string name, string key) => Hub.GetWorkItems(AskForTurns(name), Bearer(key));

    internal static GetWorkItemsRequest AskForTurns(string name) =>
        new() { WorkItemFilters = new() { Orchestrations = { new OrchestrationFilter { Name = name } } } };

    internal static GetWorkItemsRequest AskForActivities(string name) =>
        new() { WorkItemFilters = new() { Activities = { new ActivityFilter { Name = name } } } };

    internal static async Task<WorkItem> TakeAsync(AsyncServerStreamingCall<WorkItem> worker)
    {
        using var limit = new CancellationTokenSource(Until.Limit);
        while (await worker.ResponseStream.MoveNext(limit.Token))
        {
            if (worker.ResponseStream.Current is { HealthPing: null } item)
            {
                return item;
            }
        }

        throw new RpcException(worker.GetStatus());
    }

    /// <summary>Plays a worker for one turn of an instance.</summary>
    internal async Task RunTurnAsync(string name, OrchestratorAction action, params OrchestratorAction[] further)
    {
        using var worker = Connect(name, WorkerKey);
        var item = await TakeAsync(worker);
        var answer = new OrchestratorResponse { InstanceId = item.OrchestratorRequest.InstanceId, CompletionToken = item.CompletionToken };
        answer.Actions.Add([action, .. further]);
        await Hub.CompleteOrchestratorTaskAsync(answer, Bearer(WorkerKey));
    }

    internal async Task<RestHost> OpenAsync(RestOptions options)
    {
        var host = Cluster.ServicesOf("gateway").GetRequiredService<IWorkflowHost>();
        var rest = new RestHost
        {
            Plan = Cluster.Plan,
            Cluster = Cluster,
            Options = options,
            AddServices = services => services.AddSingleton(host),
        };
        await rest.InitializeAsync();
        return rest;
    }

    /// <summary>Returns what <c>csmr workflows show</c> prints.</summary>
    internal async Task<string> ShowAsync(string id)
    {
        await using var rest = await OpenAsync(new RestOptions());
        return (await rest.RunAsync("workflows", "show", id)).Text;
    }
}
