using System.Net.Sockets;
using Csmr.Chaos.Disks;
using Csmr.Chaos.Faults;
using Csmr.Chaos.Runs;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests;

/// <summary>Real processes whose network, disks and clocks fail under load, judged as every run is. More kinds, and more of each: the command.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "surroundings")]
public sealed class SurroundingsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Cluster_InBadSurroundings_KeepsItsPromises()
    {
        string[] faults = ["cut-out-of-leader", "slow-lossy-network", "disk-full", "disk-broken", "clock-leader-ahead"];
        var whyNot = PostgresServer.WhyNot ?? faults.Select(static name => FaultCatalog.Make(name)!.WhyNot).FirstOrDefault(static reason => reason is not null);
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        var report = await ChaosRun.RunAsync(
            new RunOptions
            {
                Duration = TimeSpan.FromHours(1),
                IsScripted = true,
                Seed = 201,
                Faults = faults,
                Log = output.WriteLine,
                Load = ChaosTests.Light,
                IsBrief = true,
            },
            TestContext.Current.CancellationToken);
        output.WriteLine(report.ToString());
        Assert.True(report.IsGood, report.ToString());
        Assert.Equal(faults, report.Faults.Select(static fault => fault.Name));
    }

    /// <summary>A replica's disk failed between two steps of the harness's look at it, which ended all later looks and then the run.</summary>
    [Fact]
    public async Task SegmentArchive_DiskReadOnlyAmidALook_KeepsSegmentsWhenItIsWritableAgain()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        await OnDiskAsync("size=1m", static async disk =>
        {
            var replica = Directory.CreateDirectory(Path.Combine(disk, "n1")).FullName;
            var archive = Directory.CreateDirectory(replica + "-archive").FullName;
            var segment = Path.Combine(replica, "journal-1.segment");
            await File.WriteAllTextAsync(segment, "first", TestContext.Current.CancellationToken);
            await File.WriteAllTextAsync(Path.Combine(archive, "journal-1.segment.link"), "unfinished", TestContext.Current.CancellationToken);
            await Tool.RunAsync("mount", "-o", "remount,ro", disk);
            await using var kept = SegmentArchive.Start([("n1", replica)]);
            await Task.Delay(500, TestContext.Current.CancellationToken); // pause: for a few looks at a disk that takes nothing
            await Tool.RunAsync("mount", "-o", "remount,rw", disk);
            Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(File.Exists(Path.Combine(archive, "journal-1.segment"))), TestContext.Current.CancellationToken));
            File.Delete(segment);
            await kept.RestoreAsync();
            Assert.Equal("first", await File.ReadAllTextAsync(segment, TestContext.Current.CancellationToken));
        });
    }

    /// <summary>A loop device takes a request that was written in part for a success: a replica had acknowledged what the disk did not have.</summary>
    [Fact]
    public async Task BrokenDisk_WriteOfWhichHalfHasNoPlace_FailsAtTheFlush()
    {
        Assert.SkipWhen(SmallDisk.WhyNot is not null, SmallDisk.WhyNot ?? "");
        using var directory = new TemporaryDirectory();
        var page = Environment.SystemPageSize;
        await File.WriteAllBytesAsync(directory.Sub("pages"), Enumerable.Repeat((byte)1, 2 * page).ToArray(), TestContext.Current.CancellationToken);
        await using var disk = await SmallDisk.MakeAsync("n1");
        var file = Path.Combine(disk.Directory, "file");
        await File.WriteAllBytesAsync(file, [.. Enumerable.Repeat((byte)2, page), .. new byte[page]], TestContext.Current.CancellationToken);
        await disk.BreakAsync();

        await WriteAsync(pages: 1);
        var cause = await Assert.ThrowsAsync<HarnessException>(() => WriteAsync(pages: 2));
        Assert.Contains("fdatasync", cause.Message, StringComparison.Ordinal);

        Task WriteAsync(int pages) => Tool.RunAsync("dd", $"if={directory.Sub("pages")}", $"of={file}", $"bs={pages * page}", "count=1", "conv=notrunc,fdatasync");
    }

    [Fact]
    public async Task ReadOnlyDataDirectory_IsRefusedAtTheStart_WithWhatToDo()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        await OnDiskAsync("ro,size=1m", static async disk =>
        {
            await using var server = ServerProcess.Start(null, "--data", disk, "--urls", $"http://127.0.0.1:{PortAllocator.Next()}");
            Assert.Equal(2, await server.WaitForExitAsync(TimeSpan.FromMinutes(2)));
            Assert.Contains(disk, server.Output, StringComparison.Ordinal);
            Assert.Contains("the file system is read-only; mount it writable", server.Output, StringComparison.Ordinal);
        });
    }

    /// <summary>
    /// In a container it is the first process, for which the system does nothing about signals by itself. (Here, where no other test has a disk of its own
    /// at the same time: a container keeps what was mounted when it began.)
    /// </summary>
    [Fact]
    public async Task Server_FirstOfItsContainerAndToldToStopTwice_EndsAtOnce()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a process namespace needs root");
        using var data = new TemporaryDirectory();
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        var container = new Place { Wrapper = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"] };
        await using var server = ServerProcess.Start(url, container, null, "--data", data.Path, "--urls", url.OriginalString);
        await server.WaitReadyAsync(TestContext.Current.CancellationToken);

        // A request whose body does not come keeps the server from stopping for some seconds.
        using var connection = new TcpClient(url.Host, url.Port);
        await connection.GetStream().WriteAsync("POST /v1/put HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{"u8.ToArray(), TestContext.Current.CancellationToken);
        server.Signal(OwnedProcess.SignalTerminate);
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(server.Output.Contains("Stopping", StringComparison.Ordinal)), TestContext.Current.CancellationToken));
        Assert.Equal(143, await server.TerminateAsync());
    }

    private static async Task OnDiskAsync(string options, Func<string, Task> test)
    {
        using var directory = new TemporaryDirectory();
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o", options, "csmr", directory.Path);
        try
        {
            await test(directory.Path);
        }
        finally
        {
            await Tool.RunAsync("umount", directory.Path);
        }
    }
}
