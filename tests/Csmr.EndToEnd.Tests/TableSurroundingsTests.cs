using System.Net.Http.Json;
using Csmr.Harness;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests;

/// <summary>A server with states on disk starts on a machine that lacks something.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "surroundings")]
public sealed class TableSurroundingsTests : IDisposable
{
    private const string Pages = "[Csmr.Entities.Entity] public sealed class Page { [Csmr.Entities.Creates] public void Make() { } }";

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: small}
        assemblies: [Pages.dll]
        services:
          store: {machine: kv, f: 0, partitions: {hash: {buckets: 16, groups: 4}}}
          pages: {machine: page, f: 0}
        expose: [store]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly TemporaryDirectory _place = new();

    public TableSurroundingsTests()
    {
        SourceAssembly.Write(_place.Sub("Pages.dll"), Pages);
        File.WriteAllText(_place.Sub("csmr.yaml"), Manifest);
        Directory.CreateDirectory(_place.Sub("disk"));
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string[] Flags => ["--manifest", _place.Sub("csmr.yaml"), "--data", _place.Sub("disk/data"), "--state-on-disk", "always"];

    public void Dispose() => _place.Dispose();

    [Theory]
    [InlineData("head -c 1G /dev/zero > filler")]
    [InlineData("for i in $(seq 1000); do touch filler$i || exit 1; done")]
    public async Task Server_OnADiskWithoutAFreeByteOrInode_Starts_AndHasItsData(string fill)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o", "size=600m,nr_inodes=500", "csmr", _place.Sub("disk"));
        try
        {
            await WriteTablesAsync();
            await Tool.RunAsync("env", "-C", _place.Sub("disk"), "sh", "-c", $"! ({fill})");

            await using var server = await ServerProcess.StartReadyAsync(Flags);

            using var read = await server.Http.PostAsJsonAsync("/v1/get", new { key = "k1" }, Cancellation);
            Assert.Contains("kept", await read.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
        }
        finally
        {
            await Tool.RunAsync("umount", "--lazy", _place.Sub("disk"));
        }
    }

    [Fact]
    public async Task Server_WhoseTablesPassTheLimitOfOpenFiles_EndsAtOnce_AndNamesTheLimit()
    {
        await WriteTablesAsync();

        await using var server = Start(new Place { Wrapper = ["prlimit", "--nofile=400"] });

        Assert.Equal(1, await server.WaitForExitAsync(Limit));
        Assert.Matches(@"the tables need \d+ open files.* may have 400\. Raise that limit", server.Output);
    }

    [Fact]
    public async Task Server_WithABrokenLibrary_WarnsAtItsStart_WithTheReasonOfTheLoader()
    {
        var build = _place.Sub("build");
        await Tool.RunAsync("cp", "-r", ServerProcess.Today, build);
        foreach (var library in Directory.GetFiles(build, "librocksdb*", SearchOption.AllDirectories))
        {
            await File.WriteAllBytesAsync(library, new byte[1000], Cancellation);
        }

        await using var server = Start(new Place { Build = build });
        await server.WaitReadyAsync(Cancellation);

        Assert.Matches(@"must fit into the memory, because RocksDB.*: invalid ELF header\. It needs glibc 2\.34", server.Output);
    }

    private ServerProcess Start(Place place)
    {
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        return ServerProcess.Start(url, place, logFile: null, [.. Flags, "--urls", url.OriginalString]);
    }

    private async Task WriteTablesAsync()
    {
        await using var server = await ServerProcess.StartReadyAsync(Flags);
        for (var key = 0; key < 20; key++)
        {
            using var put = await server.Http.PostAsJsonAsync("/v1/put", new { key = $"k{key}", value = "kept" }, Cancellation);
            put.EnsureSuccessStatusCode();
        }

        await using var erase = ServerProcess.StartCli("erase", "--grace-seconds", "0", "--url", $"{server.Http.BaseAddress}");
        Assert.True(await erase.WaitForExitAsync(Limit) == 0, erase.Output);
        await server.KillAsync();
    }
}
