using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>SH6 on real servers: the keys of a branch stay in one group, in all classes.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class PartitionKeyTests
{
    private const int CustomersOfBranch = 10;

    private const string Source = """
        [Creates, Entity] public sealed class Customer
        {
            public long Sum { get; private set; }
            public string Note { get; private set; } = "";
            public void Describe(string note) => Note = note;
            internal void Add(long amount) => Sum += amount;
        }

        [Creates, Entity] public sealed class Teller
        {
            public long Sum { get; private set; }
            internal void Add(long amount) => Sum += amount;
        }

        [Creates, Entity] public sealed class Branch
        {
            public long Sum { get; private set; }
            internal void Add(long amount) => Sum += amount;
        }

        [Operations] public static class Books
        {
            public static long Book([Creates] Customer customer, [Creates] Teller teller, [Creates] Branch branch, long amount)
            {
                customer.Add(amount);
                teller.Add(amount);
                branch.Add(amount);
                return branch.Sum;
            }
        }
        """;

    private static readonly string[] Branches = ["bern", "cork", "kiel", "lyon", "oslo", "riga", "rome", "york"];

    private readonly ConcurrentQueue<Booking> _booked = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Move_UnderLoad_TakesWholeBranchesOfAllClasses_AndANewServiceFollows()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest(splitMib: 0), Source);
        await FillAsync(cluster);
        var moved = await UnderLoadAsync(
            cluster, () => cluster.CsmrAsync("move-keys", "bank.0", "--into", "bank.spare0", "--from", "cork/5", "--to", "rome/5"));

        Assert.Contains("bank.0 [cork/, rome0) into bank.spare0", moved);
        Assert.Equal(
            ["branches.0 cork/ rome0", "customers.0 cork/ rome0", "tellers.0 cork/ rome0"], await ListMovedAsync(cluster));
        Assert.Contains("has the shards branches.0, customers.0, tellers.0", await cluster.CsmrAsync("groups", "bank.0"));
        await CheckBooksAsync(cluster);
        await RequireOneEntryAsync(cluster, "rome", "bank.spare0", other: "bank.0");
        await RequireOneEntryAsync(cluster, "york", "bank.0", other: "bank.spare0");

        // All keys of a new service begin in the first group.
        var larger = Manifest(splitMib: 0, "notes: {machine: note, group: bank}");
        await File.WriteAllTextAsync(cluster.Servers.ManifestFile, $"{larger}\nassemblies: [Entities.dll]\n", Cancellation);
        await cluster.RollOutAsync(Source + "[Creates, Entity] public sealed class Note { int _size; public int Grow() => ++_size; }");
        Assert.True(await Wait.SparinglyAsync(
            DataCluster.Limit, async () => (await ListMovedAsync(cluster)).Contains("notes.0 cork/ rome0"), Cancellation));
        await CheckBooksAsync(cluster);
    }

    [Fact]
    public async Task Balancer_UnderLoad_SplitsAllClassesInFrontOfOneBranch()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest(splitMib: 2), Source);
        await FillAsync(cluster);
        Assert.True(await UnderLoadAsync(cluster, () => Wait.SparinglyAsync(DataCluster.Limit, IsSplitAsync, Cancellation)));

        var moved = await ListMovedAsync(cluster);
        var border = moved[0].Split(' ')[1];
        Assert.Contains(border, Branches);
        Assert.Equal([$"branches.0 {border} ", $"customers.0 {border} ", $"tellers.0 {border} "], moved);
        await CheckBooksAsync(cluster);
        await RequireOneEntryAsync(cluster, border, "bank.spare0", other: "bank.0");

        async Task<bool> IsSplitAsync() => (await GetAsync(cluster, "/v1/cluster/balance")).GetProperty("done").GetArrayLength() > 0;
    }

    private static string Manifest(int splitMib, string more = "") => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        balance: {splitMib: {{splitMib}} }
        services:
          customers: {machine: customer, group: bank, separator: /, partitions: {hash: {groups: 1} }, spares: 1}
          tellers: {machine: teller, group: bank}
          branches: {machine: branch, group: bank}
          {{more}}
        expose: [customers, tellers, branches, books]
        """;

    // 2.4 MB, so the customers need many steps, and the other classes one.
    private static async Task FillAsync(DataCluster cluster)
    {
        var note = new string('x', 30_000);
        foreach (var key in Branches.SelectMany(ListCustomers))
        {
            await cluster.Client.InvokeAsync("describe", new { key, note }, new CallOptions(), Cancellation);
        }
    }

    private static IEnumerable<string> ListCustomers(string branch) =>
        Enumerable.Range(0, CustomersOfBranch).Select(number => $"{branch}/{number}");

    private static object Book(string branch, int number) =>
        new { customer = $"{branch}/{number % CustomersOfBranch}", teller = $"{branch}/teller", branch = $"{branch}/main", amount = 1 };

    private static Task<CallResult> BookAsync(DataCluster cluster, string branch, int number) => cluster.Client.InvokeAsync(
        "book", Book(branch, number), new CallOptions { IdempotencyKey = $"{branch}-{number}" }, Cancellation);

    private static async Task<JsonElement> GetAsync(DataCluster cluster, string path) =>
        await cluster.Servers["gw1"].Process!.Http.GetFromJsonAsync<JsonElement>(path, Cancellation);

    private static async Task<string[]> ListMovedAsync(DataCluster cluster) =>
    [
        .. from keys in (await GetAsync(cluster, "/v1/groups/bank.0")).GetProperty("moved").EnumerateArray()
           let end = keys.TryGetProperty("to", out var to) ? to.GetString() : null
           select $"{keys.GetProperty("home")} {keys.GetProperty("from")} {end}",
    ];

    private static async Task<long> ReadSumAsync(DataCluster cluster, string machine, string key) =>
        (await cluster.Client.InvokeAsync($"read-{machine}", new { key }, new CallOptions(), Cancellation))
        .Result.GetProperty("sum").GetInt64();

    private static async Task<long> ReadSlotAsync(DataCluster cluster, string group) =>
        (await GetAsync(cluster, $"/v1/groups/{group}")).GetProperty("replicas").EnumerateArray()
        .Max(static replica => replica.GetProperty("chosenUpTo").GetInt64());

    /// <summary>Bookings of 0 take one entry each in one group. Both groups may also write a few entries of their own.</summary>
    private static async Task RequireOneEntryAsync(DataCluster cluster, string branch, string group, string other)
    {
        const int Calls = 40;
        var call = new { customer = $"{branch}/1", teller = $"{branch}/teller", branch = $"{branch}/main", amount = 0 };
        var own = await ReadSlotAsync(cluster, group);
        var others = await ReadSlotAsync(cluster, other);
        for (var i = 0; i < Calls; i++)
        {
            using var answer = await cluster.Servers["gw1"].Process!.Http.PostAsJsonAsync("/v1/book", call, Cancellation);
            answer.EnsureSuccessStatusCode();
        }

        Assert.InRange(await ReadSlotAsync(cluster, group) - own, Calls, Calls + 10);
        Assert.InRange(await ReadSlotAsync(cluster, other) - others, 0, 10);
    }

    /// <summary>One client for each branch books before the action, and until its end.</summary>
    private async Task<T> UnderLoadAsync<T>(DataCluster cluster, Func<Task<T>> act)
    {
        await Task.WhenAll(Branches.Select(branch => NoteAsync(branch, 0)));
        var action = act();
        await Task.WhenAll(Branches.Select(async branch =>
        {
            for (var number = 1; !action.IsCompleted; number++)
            {
                await NoteAsync(branch, number);
            }
        }));
        return await action;

        async Task NoteAsync(string branch, int number)
        {
            Assert.Equal(number + 1, (await BookAsync(cluster, branch, number)).Result.GetInt64());
            _booked.Enqueue(new Booking(branch, number));
        }
    }

    /// <summary>Retries get their first answers, and each class has each booking once.</summary>
    private async Task CheckBooksAsync(DataCluster cluster) => await Task.WhenAll(Branches.Select(async branch =>
    {
        var bookings = _booked.Where(one => one.Branch == branch).ToArray();
        foreach (var booking in bookings.Take(5).Union(bookings.TakeLast(100)))
        {
            var retry = await BookAsync(cluster, branch, booking.Number);
            Assert.Equal((booking.Number + 1, true), (retry.Result.GetInt32(), retry.IsReplayed));
        }

        var customers = await Task.WhenAll(ListCustomers(branch).Select(key => ReadSumAsync(cluster, "customer", key)));
        Assert.Equal(bookings.Length, customers.Sum());
        Assert.Equal(bookings.Length, await ReadSumAsync(cluster, "teller", $"{branch}/teller"));
        Assert.Equal(bookings.Length, await ReadSumAsync(cluster, "branch", $"{branch}/main"));
    }));

    private sealed record Booking(string Branch, int Number);
}
