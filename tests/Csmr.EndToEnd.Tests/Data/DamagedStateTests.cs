using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>The only replica of a group loses its tables. The running cluster can be repaired.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "system")]
public sealed class DamagedStateTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: club}
        nodes: [n1, n2, n3]
        services: {notes: {machine: kv, f: 0}}
        expose: [notes]
        """;

    private const string Source = "[Entity] public sealed class Unused { [Creates] public void Make() { } }";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Group_WhoseOnlyTablesAreDamaged_IsLost_AndAResetAndARestoreRepairIt()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source, static options => options.ReplicasServeHttp = true);
        var value = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(50_000));
        await cluster.Client.InvokeAsync("put", new { key = "a", value }, new CallOptions(), Cancellation);
        await cluster.CsmrAsync("checkpoint", "create", "before");
        await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        var server = cluster.Servers["n1"];
        await server.KillAsync();
        await FlipAsync(server.Directory);
        await server.StartAsync();
        await UntilAsync(HasNoticedAsync);
        await server.KillAsync();
        await server.StartAsync();

        await UntilAsync(async () => (await RunAsync("groups", "notes")).Contains("csmr reset-group notes", StringComparison.Ordinal));
        await UntilAsync(IsReadyAsync);
        Assert.Contains("group notes is lost", await RunAsync("erase", "--grace-seconds", "0"), StringComparison.Ordinal);
        await cluster.CsmrAsync("reset-group", "notes", "--yes");
        await cluster.CsmrAsync("checkpoint", "restore", "before", "--service", "notes", "--yes");

        var read = await cluster.Client.InvokeAsync("get", new { key = "a" }, new CallOptions(), Cancellation);
        Assert.Equal(value, read.Result.GetString());
        Assert.Empty(Directory.GetDirectories(server.Directory, "damaged", SearchOption.AllDirectories));

        async Task<bool> HasNoticedAsync()
        {
            await RunAsync("verify", "notes");
            return server.Process!.Output.Contains("are damaged", StringComparison.Ordinal);
        }

        async Task<bool> IsReadyAsync()
        {
            using var answer = await server.Process!.Http.GetAsync(new Uri("/health/ready", UriKind.Relative), Cancellation);
            return answer.IsSuccessStatusCode;
        }

        async Task UntilAsync(Func<Task<bool>> holds) =>
            Assert.True(await Wait.SparinglyAsync(DataCluster.Limit, holds, Cancellation), cluster.Servers.Tails());

        async Task<string> RunAsync(params string[] arguments)
        {
            await using var csmr = cluster.StartCsmr(arguments);
            await csmr.WaitForExitAsync(DataCluster.Limit);
            return csmr.Output;
        }
    }

    private static async Task FlipAsync(string directory)
    {
        var largest = new DirectoryInfo(directory).EnumerateFiles("*.sst", SearchOption.AllDirectories).MaxBy(static one => one.Length)!;
        var bytes = await File.ReadAllBytesAsync(largest.FullName, Cancellation);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(largest.FullName, bytes, Cancellation);
    }
}
