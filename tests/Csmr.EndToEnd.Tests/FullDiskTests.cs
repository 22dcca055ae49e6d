using System.Net;
using System.Net.Http.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests;

/// <summary>A small file system becomes full while the group serves, and gets space again later.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "surroundings")]
public sealed class FullDiskTests(ITestOutputHelper output)
{
    private const int Writers = 4;
    private const int PutsMax = 4_000;
    private const string Pages = """
        [Csmr.Entities.Creates, Csmr.Entities.Entity] public sealed class Page
        {
            private string _text = "";
            public void Put(string value) => _text = new string(value[0], 200_000);
            public void Delete(Csmr.Entities.EntityContext context) => context.Delete();
        }
        """;

    private const string OneReplica = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: store}
        nodes: [n1, n2, n3]
        services: {store: {machine: kv, f: 0} }
        expose: [store]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly string Value = new('v', 200_000);

    [Fact]
    public async Task Replica_WhoseDiskIsFull_EndsClearlyWhileTheGroupGoesOn_AndIsBackByItselfWhenThereIsSpace()
    {
        // Room for what the first disk held, for a snapshot of that, and for the journal's next segment of 64 MiB.
        const int LargerDiskBytes = 240 << 20;
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        using var directory = new TemporaryDirectory();
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o", "size=80m", "csmr", directory.Path);
        try
        {
            var options = new ServerClusterOptions { Manifest = StoreManifest.Text, Gateways = 1, SnapshotJournalMib = 1024, Log = output.WriteLine };
            options.Change("n3", place => place with { DataDirectory = directory.Path });
            await using var cluster = await ServerCluster.StartAsync(options, TestContext.Current.CancellationToken);
            var http = cluster.Gateways[0].Process!.Http;
            var full = cluster["n3"].Process!;

            var puts = await PutAsync(http, () => full.HasExited);
            Assert.Equal(1, await full.WaitForExitAsync(Limit));
            RequireAdvice(full.Output, directory.Path);
            output.WriteLine($"full after {puts} puts");

            // The others serve, until their state exceeds the larger disk. The supervisor starts it again, and it ends again.
            var keys = (LargerDiskBytes / Value.Length) + 1;
            var begun = 0;
            await PutAsync(http, () => Interlocked.Increment(ref begun) > keys);
            Assert.True(await Wait.UntilAsync(Limit, () => Task.FromResult(cluster["n3"].UnaskedExits > 1)), "it does not stay while the disk is full");

            // An erasure takes the entries that it lacks from the others. There is room for its journal, but none for their snapshot.
            await cluster["n3"].KillAsync();
            await using (var erase = ServerProcess.StartCli(["erase", "--grace-seconds", "0", "--url", $"{cluster.Gateways[0].Url}"]))
            {
                Assert.Equal(1, await erase.WaitForExitAsync(Limit));
                Assert.Contains("server n3 does not answer", erase.Output, StringComparison.Ordinal);
            }

            await Tool.RunAsync("mount", "-o", $"remount,size={LargerDiskBytes}", directory.Path);
            await cluster["n3"].StartAsync();
            full = cluster["n3"].Process!;
            Assert.Equal(1, await full.WaitForExitAsync(Limit));
            RequireAdvice(full.Output, directory.Path);
            Assert.Contains("a snapshot could not be received", full.Output, StringComparison.Ordinal);

            await Tool.RunAsync("mount", "-o", "remount,size=1g", directory.Path);
            await cluster.WaitWholeAsync(Limit, TestContext.Current.CancellationToken);
            Assert.True(await Wait.UntilAsync(Limit, async () => IsEqual(await cluster.GroupAsync("store"))), "all replicas have the same state");
            output.WriteLine($"{cluster["n3"].UnaskedExits} exits until there was space");
        }
        finally
        {
            await Tool.RunAsync("umount", "--lazy", directory.Path);
        }
    }

    /// <summary>The method of the entity makes its state of a small entry of the log.</summary>
    [Theory]
    [InlineData("kv")]
    [InlineData("page")]
    public async Task Server_WhoseDiskIsNearlyFull_RefusesNewData_Restarts_AndHasRoomAfterDeletions(string machine)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        using var directory = new TemporaryDirectory();
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o", "size=700m", "csmr", directory.Path);
        try
        {
            SourceAssembly.Write(directory.Sub("Pages.dll"), Pages);
            var manifest = $$"""
                apiVersion: csmr/v3
                kind: Composition
                metadata: {name: full}
                assemblies: [Pages.dll]
                services: {store: {machine: {{machine}}, f: 0} }
                expose: [store]
                """;
            await File.WriteAllTextAsync(directory.Sub("csmr.yaml"), manifest, TestContext.Current.CancellationToken);
            var value = machine == "kv" ? Value : "v";
            string[] flags = ["--manifest", directory.Sub("csmr.yaml"), "--data", directory.Sub("data")];
            int keys;
            await using (var first = await ServerProcess.StartReadyAsync(flags))
            {
                keys = await FillAsync(first.Http, value);
                var group = await first.Http.GetStringAsync(new Uri("/v1/groups/store", UriKind.Relative), TestContext.Current.CancellationToken);
                Assert.Matches(@"""full"":""The disk of \w+ is full", group);
                Assert.Matches("(?s)will soon be full.*is full: ", first.Output);
                using var checkpoint = await first.Http.PostAsJsonAsync("/v1/checkpoints", new { }, TestContext.Current.CancellationToken);
                Assert.Equal(HttpStatusCode.Conflict, checkpoint.StatusCode);
                Assert.DoesNotContain("No space left", first.Output, StringComparison.Ordinal);
                await first.KillAsync();
            }

            await using var second = await ServerProcess.StartReadyAsync(flags);
            for (var key = 0; key < keys; key++)
            {
                using var deleted = await second.Http.PostAsJsonAsync("/v1/delete", new { key = $"a-{key}" }, TestContext.Current.CancellationToken);
                Assert.True(deleted.IsSuccessStatusCode);
            }

            Assert.True(await Wait.UntilAsync(Limit, () => TryPutAsync(second.Http, "again", value)));
            Assert.DoesNotContain("No space left", second.Output, StringComparison.Ordinal);
        }
        finally
        {
            await Tool.RunAsync("umount", "--lazy", directory.Path);
        }
    }

    [Fact]
    public async Task ReplicaOnDisk_WithoutRoomForACopy_SaysSo_GoesOn_AndCopiesWhenThereIsRoom()
    {
        const int Keys = 300;
        const long FreeBytes = 30 << 20;
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        var cancellation = TestContext.Current.CancellationToken;
        using var directory = new TemporaryDirectory();
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o", "size=1g", "csmr", directory.Path);
        try
        {
            var options = new ServerClusterOptions { Manifest = _ => OneReplica, Gateways = 1, UsesSeeds = true, IsArchived = false };
            options.KeepOnDisk("n1");
            options.Change("n1", place => place with { DataDirectory = directory.Path });
            await using var cluster = await ServerCluster.StartAsync(options, cancellation);
            var http = cluster.Gateways[0].Process!.Http;
            var random = new Random(1);
            for (var key = 0; key < Keys; key++)
            {
                Assert.True(await TryPutAsync(http, $"a-{key}", random.GetHexString(Value.Length)));
            }

            // The erasure drops the log now. Otherwise a later snapshot would make the room that must be missing.
            string[] url = ["--url", $"{cluster.Gateways[0].Url}"];
            await using var erase = ServerProcess.StartCli(["erase", "--grace-seconds", "0", .. url]);
            Assert.Equal(0, await erase.WaitForExitAsync(Limit));
            var disk = new DriveInfo(directory.Path);
            await Tool.RunAsync("mount", "-o", $"remount,size={disk.TotalSize - disk.AvailableFreeSpace + FreeBytes}", directory.Path);
            Assert.True(await Wait.UntilAsync(Limit, () => HasSaidAsync("The disk of n1 is full")), cluster.Tails());
            await using var add = ServerProcess.StartCli(["add-replica", "store", "--node", "n2", .. url]);

            Assert.True(await Wait.UntilAsync(Limit, () => HasSaidAsync("MiB for a copy of its states")), cluster.Tails());
            using var read = await http.PostAsJsonAsync("/v1/get", new { key = "a-0" }, cancellation);
            Assert.Equal(HttpStatusCode.OK, read.StatusCode);

            await Tool.RunAsync("mount", "-o", "remount,size=1g", directory.Path);
            Assert.True(await Wait.SparinglyAsync(Limit, HasEqualCopyAsync, cancellation), cluster.Tails());
            Assert.False(await HasSaidAsync("No space left"));

            Task<bool> HasSaidAsync(string text) => Task.FromResult(cluster["n1"].Process!.Output.Contains(text, StringComparison.Ordinal));

            async Task<bool> HasEqualCopyAsync() => await cluster.GroupAsync("store") is { Replicas.Count: 2 } group && IsEqual(group);
        }
        finally
        {
            await Tool.RunAsync("umount", "--lazy", directory.Path);
        }
    }

    /// <summary>Puts until the refusals last, and returns the number of keys. A snapshot frees the log, so the first ones end again.</summary>
    private static async Task<int> FillAsync(HttpClient http, string value)
    {
        var keys = 0;
        var doneAt = DateTime.UtcNow;
        Assert.True(await Wait.SparinglyAsync(Limit, IsFullAsync, TestContext.Current.CancellationToken));
        return keys;

        async Task<bool> IsFullAsync()
        {
            for (; await TryPutAsync(http, $"a-{keys}", value); keys++)
            {
                doneAt = DateTime.UtcNow;
            }

            return DateTime.UtcNow - doneAt > TimeSpan.FromSeconds(15);
        }
    }

    private static void RequireAdvice(string said, string directory)
    {
        var last = said.Split('\n').Last(static line => line.Contains("csmr: ", StringComparison.Ordinal));
        Assert.Contains(directory, last, StringComparison.Ordinal);
        Assert.Contains("No space left on device", last, StringComparison.Ordinal);
        Assert.Contains("restart the process when the disk is in order", last, StringComparison.Ordinal);
    }

    private static bool IsEqual(GroupView group) =>
        group.Replicas.All(static replica => replica.Digest is not null) && group.Replicas.Select(static replica => (replica.AppliedUpTo, replica.Digest)).Distinct().Count() == 1;

    /// <summary>Every put is acknowledged, whatever becomes of the one replica. Each has a key of its own, so that a snapshot is as large as the log.</summary>
    private static async Task<int> PutAsync(HttpClient http, Func<bool> isEnough)
    {
        var count = 0;
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => Task.Run(async () =>
        {
            while (!isEnough())
            {
                var number = Interlocked.Increment(ref count);
                Assert.True(number < PutsMax, "the disk does not become full");
                var isDone = await Wait.UntilAsync(Limit, () => TryPutAsync(http, $"a-{number}", Value));
                Assert.True(isDone, "the group goes on");
            }
        })));
        return count;
    }

    private static async Task<bool> TryPutAsync(HttpClient http, string key, string value)
    {
        using var answer = await http.PostAsJsonAsync(new Uri("/v1/put", UriKind.Relative), new { key, value });
        return answer.IsSuccessStatusCode;
    }
}
