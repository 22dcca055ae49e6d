using Csmr.Chaos.Upgrades;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Mutation;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>A cluster of the latest release gets a build with an operation, a message and an index.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "upgrade")]
public sealed class OperationUpgradeTests(ITestOutputHelper output) : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: bank}
        assemblies: [Entities.dll]
        services:
          accounts: {machine: account, partitions: {ranges: [{to: m}, {from: m}]}}
          jobs: {machine: queue}
        """;

    private const string First = """
        using Csmr.Entities;
        [Entity] public sealed partial class Account
        {
            public long Balance { get; private set; }
            public long Deposit(long amount) => Balance += amount;
        }
        """;

    private const string Added = """
        [Creates, Csmr.Entities.Indexes.Index(nameof(Balance))] partial class Account
        {
            public void Give(EntityContext context, string to)
            {
                Balance--;
                context.Send<Account>(to, nameof(Deposit), 1L);
                context.Enqueue("gifts", to);
            }
        }
        [Operations] public static class Bank
        {
            public static long Transfer(Account from, Account to, long amount) => to.Deposit(amount) + from.Deposit(-amount);
        }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly TemporaryDirectory _place = new();
    private readonly Uri _url = new($"http://127.0.0.1:{PortAllocator.Next()}");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task OperationsMessagesAndQueries_AreRefusedBeforeTheFinish_AndWorkAfterIt()
    {
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = _url.OriginalString, Timeout = Limit });
        await using var release = new ReleasedServer(ReleasedFiles.Latest);
        await using (var old = await StartAsync(new Place { Build = release.Folder }, First, "accounts, jobs"))
        {
            await CallAsync("deposit", new { key = "anna", amount = 10 });
            await CallAsync("deposit", new { key = "zoe", amount = 20 });
            Assert.Equal(0, await old.TerminateAsync());
        }

        await using var server = await StartAsync(new Place(), First + Added, "bank, accounts, jobs");
        var (transfer, gift, rich) = (new { from = "anna", to = "zoe", amount = 3 }, new { key = "anna", to = "zoe" }, new { from = 24 });
        await RequireRefusalAsync("transfer", transfer);
        await RequireRefusalAsync("give", gift);
        await RequireRefusalAsync("count-account-by-balance", rich);
        Assert.Equal((10, 20), (await GetBalanceAsync("anna"), await GetBalanceAsync("zoe")));

        await using var finish = ServerProcess.StartCli("upgrade", "finish", "--url", _url.OriginalString);
        Assert.True(await finish.WaitForExitAsync(Limit) == 0, finish.Output);
        await CallAsync("transfer", transfer);
        await CallAsync("give", gift);
        Assert.True(await Wait.UntilAsync(Limit, async () => await CountAsync("count-account-by-balance", rich) == 1, Token));
        Assert.True(await Wait.UntilAsync(Limit, async () => await CountAsync("stats", new { queue = "gifts" }) == 1, Token));
        Assert.Equal((6, 24), (await GetBalanceAsync("anna"), await GetBalanceAsync("zoe")));

        Task<CallResult> CallAsync(string operation, object arguments) => client.InvokeAsync(operation, arguments, null, Token);

        async Task<int> CountAsync(string operation, object arguments) => (await CallAsync(operation, arguments)).ResultAs<int>();

        Task<int> GetBalanceAsync(string key) => CountAsync("deposit", new { key, amount = 0 });

        async Task RequireRefusalAsync(string operation, object arguments)
        {
            var refusal = await Assert.ThrowsAnyAsync<CsmrException>(() => CallAsync(operation, arguments));
            output.WriteLine($"{refusal.Status} {refusal.Code}: {refusal.Message}");
            Assert.Equal(Certainty.NotDone, refusal.Certainty);
            Assert.Contains("csmr upgrade", refusal.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>G12. A program with its own server changes both at once.</summary>
    [Fact]
    public async Task OldServer_AfterANewOneWithANewBuild_HasAllData()
    {
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = _url.OriginalString, Timeout = Limit });
        await using var release = new ReleasedServer(ReleasedFiles.Latest);
        var old = new Place { Build = release.Folder };
        await using (var first = await StartAsync(old, First, "accounts, jobs"))
        {
            Assert.Equal(10, await DepositAsync());
            Assert.Equal(0, await first.TerminateAsync());
        }

        await using (var server = await StartAsync(new Place(), First + Added, "bank, accounts, jobs"))
        {
            Assert.Equal(20, await DepositAsync());
            await using var status = ServerProcess.StartCli("upgrade", "status", "--url", _url.OriginalString);
            Assert.Equal(1, await status.WaitForExitAsync(Limit));
            output.WriteLine(status.Output);
            Assert.Matches(@"accounts\.0.*: .* needs level 11 for Csmr\.Entities 1\.4\.0\. Run 'csmr upgrade finish'", status.Output);
            Assert.Equal(30, await DepositAsync());
            Assert.Equal(0, await server.TerminateAsync());
        }

        await using var again = await StartAsync(old, First, "accounts, jobs");
        Assert.Equal(40, await DepositAsync());

        async Task<int> DepositAsync() => (await client.InvokeAsync("deposit", new { key = "anna", amount = 10 }, null, Token)).ResultAs<int>();
    }

    private async Task<ServerProcess> StartAsync(Place program, string source, string exposed)
    {
        SourceAssembly.Write(_place.Sub("Entities.dll"), source, libraries: SourceAssembly.ListOfRelease(program.Build));
        await File.WriteAllTextAsync(_place.Sub("csmr.yaml"), $"{Manifest}\nexpose: [{exposed}]", Token);
        string[] files = ["--manifest", _place.Sub("csmr.yaml"), "--data", _place.Sub("data")];
        var server = ServerProcess.Start(_url, program, null, [.. files, "--urls", _url.OriginalString, "--gateway-port", "0"]);
        await server.WaitReadyAsync(Token);
        return server;
    }
}
