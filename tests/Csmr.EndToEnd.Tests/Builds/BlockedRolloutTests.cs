using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>G13: a group gets a new build while one of its atomic calls waits for a group that is down.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "upgrade")]
public sealed class BlockedRolloutTests(ITestOutputHelper output)
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: post}
        nodes: [n1, n2, n3]
        assemblies: [Post.dll]
        services:
          senders: {machine: sender, f: 0, placement: {nodes: [n1]}}
          halls: {machine: hall, f: 0, placement: {nodes: [n3]}}
        expose: [visits, senders, halls]
        """;

    private const string Source = """
        using Csmr.Entities;
        [Creates, Entity] public sealed class Sender
        {
            private int _calls;
            public int Ask() => ++_calls * 0 + BUILD;
            public void Tell(EntityContext context, string to) => context.Send<Hall>(to, nameof(Hall.Hear));
        }
        [Creates, Entity] public sealed class Hall
        {
            private int _heard;
            public int Hear() => ++_heard;
        }
        [Operations] public static class Visits
        {
            public static int Visit(Sender sender, Hall hall) => sender.Ask() + hall.Hear();
        }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Group_ThatCannotSwitch_ServesWithItsBuild_AndNamesTheGroupThatItWaitsFor()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        using var place = new TemporaryDirectory();
        SourceAssembly.Write(place.Sub("Post.dll"), Source.Replace("BUILD", "1", StringComparison.Ordinal));
        var options = new ServerClusterOptions
        {
            Manifest = static _ => Manifest,
            Directory = place.Path,
            Gateways = 1,
            IsArchived = false,
            Log = output.WriteLine,
        };
        await using var cluster = await ServerCluster.StartAsync(options, Cancellation);
        var url = cluster["gw1"].Url!.OriginalString;
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = url, Timeout = Limit });
        await CallAsync("visit", new { sender = "anna", hall = "main" });

        await cluster["n3"].PauseAsync();
        var brief = new CallOptions { Timeout = TimeSpan.FromSeconds(2) };
        await Assert.ThrowsAnyAsync<CsmrException>(() => client.InvokeAsync("visit", new { sender = "ben", hall = "main" }, brief, Cancellation));
        await cluster["n3"].KillAsync();
        await CallAsync("tell", new { key = "eve", to = "main" });
        await CallAsync("tell", new { key = "eve", to = "side" });

        SourceAssembly.Write(place.Sub("Post.dll"), Source.Replace("BUILD", "2", StringComparison.Ordinal));
        await Task.WhenAll(RestartAsync("n1"), RestartAsync("gw1"));
        await UntilAsync(async () => (await CsmrAsync("upgrade", "status")).Contains("an atomic call waits for group halls", StringComparison.Ordinal));
        Assert.Equal(1, await AskAsync());
        Assert.Matches(@"senders eve \d+ -> hall main: Hear \{\}\s+senders eve \d+ -> hall side", await CsmrAsync("messages", "list", "--waiting"));
        Assert.Contains("drop senders: 1 message", await CsmrAsync("messages", "drop", "senders", "--waiting", "--to", "side", "--yes"));

        await cluster["n3"].StartAsync();
        await UntilAsync(async () => await AskAsync() == 2);
        await UntilAsync(async () => (await CsmrAsync("messages", "list")).StartsWith("0 waiting, 0 dead", StringComparison.Ordinal));
        Assert.Equal(1, (await CallAsync("hear", new { key = "side" })).ResultAs<int>());

        Task<CallResult> CallAsync(string operation, object arguments) => client.InvokeAsync(operation, arguments, null, Cancellation);

        async Task<int> AskAsync() => (await CallAsync("ask", new { key = "anna" })).ResultAs<int>();

        async Task UntilAsync(Func<Task<bool>> isThere) => Assert.True(await Wait.SparinglyAsync(Limit, isThere, Cancellation), cluster.Tails());

        async Task RestartAsync(string name)
        {
            await cluster[name].KillAsync();
            await cluster[name].StartAsync();
        }

        async Task<string> CsmrAsync(params string[] arguments)
        {
            await using var csmr = ServerProcess.StartCli([.. arguments, "--url", url]);
            await csmr.WaitForExitAsync(Limit);
            output.WriteLine(csmr.Output);
            return csmr.Output;
        }
    }
}
