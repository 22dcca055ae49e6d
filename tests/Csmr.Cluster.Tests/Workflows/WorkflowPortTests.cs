using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Csmr.Cluster.Tests.Security;
using Csmr.Gateway.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Hosting.Workflows;
using Csmr.TestKit.Security;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.DurableTask.Protobuf;
using static Csmr.Cluster.Tests.Workflows.WorkflowCluster;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>WF7: the port for workflows has the access control and the TLS of REST.</summary>
public sealed class WorkflowPortTests(WorkflowCluster flows) : IClassFixture<WorkflowCluster>
{
    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create(static bytes => bytes, static bytes => bytes);

    private static readonly string[] Methods = [.. TaskHubSidecarService.Descriptor.Methods.Select(static method => method.Name)];

    private static readonly string[] OfWorkers =
    [
        "GetWorkItems", "CompleteActivityTask", "CompleteOrchestratorTask", "CompleteEntityTask",
        "AbandonTaskActivityWorkItem", "AbandonTaskOrchestratorWorkItem", "AbandonTaskEntityWorkItem",
    ];

    private static readonly string[] OfBoth = ["Hello", "StreamInstanceHistory"];

    [Fact]
    public async Task EachMethod_NeedsAKeyWithItsArea()
    {
        Assert.Equal(Methods, await ListRefusedAsync(null, StatusCode.Unauthenticated));
        Assert.Equal(Methods, await ListRefusedAsync(AccessFiles.NewKey(), StatusCode.Unauthenticated));
        Assert.Equal(Methods.Except(["Hello"]), await ListRefusedAsync(flows.Files.Operator, StatusCode.PermissionDenied));
        Assert.Equal(Methods.Intersect(OfWorkers), await ListRefusedAsync(flows.ClientKey, StatusCode.PermissionDenied));
        Assert.Equal(Methods.Except(OfWorkers).Except(OfBoth), await ListRefusedAsync(flows.WorkerKey, StatusCode.PermissionDenied));
        Assert.Equal(StatusCode.PermissionDenied, (await CallAsync(flows.Invoker, "getworkitems", flows.ClientKey)).StatusCode);
    }

    [Fact]
    public async Task Tokens_CountAsKeysDo()
    {
        var (good, old) = (flows.Files.Token(roles: ["client"]), flows.Files.Token(roles: ["client"], lifetime: TimeSpan.FromHours(-1)));
        Assert.Equal(StatusCode.OK, (await CallAsync(flows.Invoker, "QueryInstances", good)).StatusCode);
        Assert.Equal(StatusCode.PermissionDenied, (await CallAsync(flows.Invoker, "GetWorkItems", good)).StatusCode);
        Assert.Equal(StatusCode.Unauthenticated, (await CallAsync(flows.Invoker, "QueryInstances", old)).StatusCode);
    }

    [Fact]
    public async Task Refusals_SayWhatToDo_AndAreAuditedWithTheActsOfAdministration()
    {
        Assert.Contains("UseCsmr(address, apiKey)", (await CallAsync(flows.Invoker, "Hello", key: null)).Detail);
        Assert.Contains("'administer: [workflow-work]'", (await CallAsync(flows.Invoker, "GetWorkItems", flows.ClientKey)).Detail);
        await flows.StartAsync("audited", "Audited");
        await flows.Hub.TerminateInstanceAsync(new TerminateRequest { InstanceId = "audited" }, Bearer(flows.ClientKey));
        await Assert.ThrowsAsync<RpcException>(async () =>
            await flows.Hub.SuspendInstanceAsync(new SuspendRequest { InstanceId = "nobody" }, Bearer(flows.ClientKey)));

        // The log leaves out refusals if other tests have made many in this second.
        await Until.TrueAsync(
            async () => (await CallAsync(flows.Invoker, "GetWorkItems", flows.ClientKey)).StatusCode == StatusCode.PermissionDenied
                && IsAudited("refused", "client", "GetWorkItems", "administer workflow-work", 403),
            "the audit log has the refusal");
        await UntilAuditedAsync("administration", "client", "TerminateInstance", "administer workflows", 200);
        await UntilAuditedAsync("administration", "client", "SuspendInstance", "administer workflows", 404);
        Assert.DoesNotContain(flows.Files.AuditLines, static line => Regex.IsMatch(line, "\"administration\".*/StartInstance"));
    }

    [Fact]
    public async Task Stream_OfAWithdrawnKey_Ends_AndItsWorkGoesToAnotherWorker()
    {
        var key = AccessFiles.NewKey();
        flows.WriteAccess(key);
        await Until.TrueAsync(async () => (await CallAsync(flows.Invoker, "Hello", key)).StatusCode == StatusCode.OK, "the key holds");
        await flows.StartAsync("left", "Left");
        using var leaver = flows.Connect("Left", key);
        await TakeAsync(leaver);

        flows.WriteAccess();
        var end = await Assert.ThrowsAsync<RpcException>(() => TakeAsync(leaver));
        Assert.Equal(new Status(StatusCode.Unauthenticated, "The key is not known, or has expired."), end.Status);
        using var other = flows.Connect("Left", flows.WorkerKey);
        Assert.Equal("left", (await TakeAsync(other)).OrchestratorRequest.InstanceId);
        await UntilAuditedAsync("administration", "leaver", "GetWorkItems", "administer workflow-work", 200);
    }

    [Fact]
    public async Task Port_WithTlsAndWithoutAnAccessFile_HasTheGuardsOfRest_AndEndsItsStreamsAtTheStop()
    {
        using var certificates = new TestCertificates();
        await using var gateway = SiloNode.Open(flows.Cluster.SettingsOf("secure") with
        {
            Urls = "http://127.0.0.1:0;https://127.0.0.1:0",
            TlsDirectory = certificates.Make("rest", "csmr.test", addresses: IPAddress.Loopback),
            WorkflowPort = 0,
            Rest = new RestOptions { Hosts = ["csmr.example.com"], RequestsPerSecondMax = 5 },
        });
        await gateway.StartAsync(TestContext.Current.CancellationToken);
        var url = FindUrl(gateway);
        using var plain = GrpcChannel.ForAddress(url.Replace("https:", "http:", StringComparison.Ordinal));
        using var stranger = GrpcChannel.ForAddress(url);
        using var trusting = Trust(url, certificates, host: null);
        using var misnamed = Trust(url, certificates, "csmr.test");
        var invoker = trusting.CreateCallInvoker();

        Assert.Equal(StatusCode.OK, (await CallAsync(invoker, "Hello", key: null)).StatusCode);
        Assert.NotEqual(StatusCode.OK, (await CallAsync(plain.CreateCallInvoker(), "Hello", key: null)).StatusCode);
        Assert.Contains("SSL", (await CallAsync(stranger.CreateCallInvoker(), "Hello", key: null)).Detail);
        Assert.Contains("is not in the list of --hosts", (await CallAsync(misnamed.CreateCallInvoker(), "Hello", key: null)).Detail);
        var ofPage = new Metadata { { "origin", "https://a.test" } };
        Assert.Contains("comes from a web page", (await CallAsync(invoker, "Hello", ofPage)).Detail);
        const string Limited = "This client has exceeded its number of requests per second.";
        await Until.TrueAsync(
            async () => await CallAsync(invoker, "Hello", key: null) is { StatusCode: StatusCode.Unavailable, Detail: Limited },
            "the limit refuses a call");

        using var worker = new TaskHubSidecarService.TaskHubSidecarServiceClient(trusting).GetWorkItems(AskForTurns("None"));
        Assert.True(await worker.ResponseStream.MoveNext(TestContext.Current.CancellationToken));
        await gateway.Host.StopAsync(TestContext.Current.CancellationToken);
        Assert.False(await worker.ResponseStream.MoveNext(TestContext.Current.CancellationToken));
    }

    [Fact]
    public void Port_ThatIsTaken_OrOnAReplica_IsRefusedByItsFlag()
    {
        var taken = new Uri(FindUrl(flows.Cluster.NodeOf("gateway"))).Port;
        var settings = flows.Cluster.SettingsOf("another") with { Urls = "http://127.0.0.1:0", WorkflowPort = taken };
        var inUse = Assert.Throws<StartException>(() => PortReservation.Require([settings]));
        Assert.Matches($"127.0.0.1:{taken} .* --workflow-port", inUse.Message);

        string[] replica = ["--role=replica", "--name=n1", "--clustering=seeds", "--seeds=n1=127.0.0.1:1", "--workflow-port=4001"];
        var refused = Assert.Throws<StartException>(() => CommandLine.Read(replica, static _ => null));
        Assert.StartsWith("--workflow-port works only with --role gateway", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://*:8080;https://*:8081", 4001, "https://*:4001")]
    [InlineData("http://*:8080;https://127.0.0.1:8443", 4001, "https://127.0.0.1:4001")]
    [InlineData("http://127.0.0.1:8080;http://0.0.0.0:8081", 4001, "http://0.0.0.0:4001")]
    [InlineData("http://localhost:8080;http://127.0.0.1:8081", 0, "http://127.0.0.1:0")]
    [InlineData("http://127.0.0.1:8080;http://[::1]:8080", 4001, "http://127.0.0.1:4001;http://[::1]:4001")]
    public void Addresses_FollowThoseOfRest(string rest, int port, string expected) =>
        Assert.Equal(expected, string.Join(';', WorkflowAddresses.List(rest, port)));

    private static GrpcChannel Trust(string url, TestCertificates certificates, string? host)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(certificates.Authorities);
        var http = new HttpClient(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = policy } });
        http.DefaultRequestHeaders.Host = host;
        return GrpcChannel.ForAddress(url, new GrpcChannelOptions { HttpClient = http, DisposeHttpClient = true });
    }

    private static Task<Status> CallAsync(CallInvoker invoker, string name, string? key) =>
        CallAsync(invoker, name, key is null ? [] : Bearer(key));

    /// <summary>Sends an empty request, and returns the status of its first answer.</summary>
    private static async Task<Status> CallAsync(CallInvoker invoker, string name, Metadata headers, byte[]? request = null)
    {
        var method = new Method<byte[], byte[]>(MethodType.ServerStreaming, TaskHubSidecarService.Descriptor.FullName, name, Bytes, Bytes);
        using var call = invoker.AsyncServerStreamingCall(method, host: null, new Grpc.Core.CallOptions(headers), request ?? []);
        try
        {
            await call.ResponseStream.MoveNext(TestContext.Current.CancellationToken);
            return Status.DefaultSuccess;
        }
        catch (RpcException failure)
        {
            return failure.Status;
        }
    }

    // The request cannot be read, so a call that is allowed fails at once and changes nothing.
    private async Task<IEnumerable<string>> ListRefusedAsync(string? key, StatusCode refusal)
    {
        var statuses = await Task.WhenAll(Methods.Select(name => CallAsync(flows.Invoker, name, key is null ? [] : Bearer(key), [0xff])));
        return Methods.Where((_, at) => statuses[at].StatusCode == refusal);
    }

    private Task UntilAuditedAsync(string kind, string principal, string method, string needs, int status) =>
        Until.TrueAsync(() => IsAudited(kind, principal, method, needs, status), $"the audit log has {method}");

    private bool IsAudited(string kind, string principal, string method, string needs, int status) => flows.Files.AuditLines.Any(line =>
        line.Contains($"\"event\":\"{kind}\",\"principal\":\"{principal}\"")
        && line.Contains($"/{method}\",\"needs\":\"{needs}\",\"status\":{status}"));
}
