using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Csmr.Chaos.Audit;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>The main job: one command, three silos and the gateway in one process, durable.</summary>
[Trait("Long", "system")]
public sealed class OneProcessTests
{
    [Fact]
    public async Task Server_KilledUnderLoadAndRestarted_NothingLostNothingDoubled()
    {
        using var data = new TemporaryDirectory();
        var server = await ServerProcess.StartReadyAsync("--data", data.Path);
        await using var load = new Load(() => server.Http);
        load.Start(writers: 4);
        for (var kill = 0; kill < 3; kill++)
        {
            await load.WaitForAsync(100, TimeSpan.FromMinutes(2));
            await server.KillAsync();
            var old = server;
            server = await ServerProcess.StartReadyAsync("--data", data.Path);
            await old.DisposeAsync();
        }

        await load.WaitForAsync(100, TimeSpan.FromMinutes(2));
        await load.StopAsync();
        await AuditedStore.CheckNothingLostNothingDoubledAsync(server.Http, load);
        await server.DisposeAsync();
    }

    [Fact]
    public async Task Server_GoesOnAtAHangUp_AndInterrupted_StopsCleanlyAndKeepsItsData()
    {
        using var data = new TemporaryDirectory();
        await using (var first = await ServerProcess.StartReadyAsync("--data", data.Path))
        {
            first.Signal(OwnedProcess.SignalHangUp);
            Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(first.Output.Contains("Received SIGHUP", StringComparison.Ordinal))));
            await first.Http.CallAsync("put", new { key = "banana", value = "yellow" });
            Assert.Equal(0, await first.InterruptAsync());
            Assert.Contains("curl", first.Output, StringComparison.Ordinal);
            Assert.Contains("/swagger", first.Output, StringComparison.Ordinal);
            Assert.DoesNotContain("   at ", first.Output, StringComparison.Ordinal);
        }

        await using var second = await ServerProcess.StartReadyAsync("--data", data.Path);
        Assert.Equal("yellow", (await second.Http.CallAsync("get", new { key = "banana" })).GetProperty("result").GetString());
    }

    [Theory]
    [InlineData("n1/identity")]
    [InlineData("n3/identity")]
    [InlineData("n1/groups.json")]
    public async Task Server_TerminatedWhileStarting_StopsWithoutComplaint(string afterFile)
    {
        using var data = new TemporaryDirectory();
        await using var server = ServerProcess.Start(null, "--data", data.Path, "--urls", $"http://127.0.0.1:{PortAllocator.Next()}");

        // The files show how far it is: the first silo is opened, the last one is, and the groups are being formed.
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(2), () => Task.FromResult(File.Exists(data.Sub(afterFile)))), server.Output);
        Assert.Equal(0, await server.TerminateAsync());
        Assert.DoesNotContain("csmr:", server.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Exception", server.Output, StringComparison.Ordinal);
    }

    /// <summary>The web framework reads its configuration from there unless told otherwise, and has the system tell it of every write in all directories below.</summary>
    [Fact]
    public async Task Server_StartedInADirectoryOfAnotherProgram_LeavesItAlone()
    {
        using var data = new TemporaryDirectory();
        await File.WriteAllTextAsync(
            data.Sub("appsettings.json"), $$"""{"Kestrel": {"Endpoints": {"a": {"Url": "http://127.0.0.1:{{PortAllocator.Next()}}"} } }, "AllowedHosts": "example.org"}""", TestContext.Current.CancellationToken);
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await using var server = ServerProcess.Start(url, new Place { Wrapper = ["env", "-C", data.Path] }, null, "--data", data.Sub("data"), "--urls", url.OriginalString);
        await server.WaitReadyAsync(TestContext.Current.CancellationToken);

        Assert.Equal(data.Path, new DirectoryInfo($"/proc/{server.Id}/cwd").ResolveLinkTarget(returnFinalTarget: true)?.FullName);
        Assert.DoesNotContain(Directory.EnumerateFiles($"/proc/{server.Id}/fdinfo"), static file => ReadWhileThere(file).Contains("inotify", StringComparison.Ordinal));
    }

    // Files of the server's own are opened and closed meanwhile; a watch stays.
    private static string ReadWhileThere(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            return "";
        }
    }

    [Fact]
    public async Task Operations_OfTheSample_WorkAsDocumented()
    {
        using var data = new TemporaryDirectory();
        await using var server = await ServerProcess.StartReadyAsync("--data", data.Path);
        foreach (var key in new[] { "apple", "melon", "n", "zebra", "Ümlaut", "0" })
        {
            Assert.True((await server.Http.CallAsync("put", new { key, value = $"of {key}" })).GetProperty("result").GetBoolean());
            Assert.Equal($"of {key}", (await server.Http.CallAsync("get", new { key })).GetProperty("result").GetString());
        }

        Assert.Equal(6, (await AuditedStore.AuditAsync(server.Http)).Count);
        Assert.True((await server.Http.CallAsync("delete", new { key = "n" })).GetProperty("result").GetBoolean());
        Assert.Equal(System.Text.Json.JsonValueKind.Null, (await server.Http.CallAsync("get", new { key = "n" })).GetProperty("result").ValueKind);
        Assert.True((await server.Http.CallAsync("acquire", new { key = "job" })).GetProperty("result").GetBoolean());
        Assert.False((await server.Http.CallAsync("acquire", new { key = "job" })).GetProperty("result").GetBoolean());
        Assert.True((await server.Http.CallAsync("release", new { key = "job" })).GetProperty("result").GetBoolean());
    }

    /// <summary>Those that wait for another answer leave half of the places to those that do not.</summary>
    [Fact]
    public async Task WaitingCalls_HaveHalfOfThePlaces()
    {
        using var data = new TemporaryDirectory();
        await using var server = await ServerProcess.StartReadyAsync("--data", data.Path, "--requests-at-once", "4");
        var waiting = Enumerable.Range(0, 3).Select(_ => WaitAsync()).ToList();
        var refused = await Task.WhenAny(waiting);
        Assert.Equal(HttpStatusCode.TooManyRequests, await refused);

        waiting.Remove(refused);
        await server.Http.CallAsync("put", new { key = "apple", value = "red" });
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.OK], await Task.WhenAll(waiting));

        async Task<HttpStatusCode> WaitAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/get") { Content = JsonContent.Create(new { key = "apple" }) };
            request.Headers.Add("Csmr-Wait-While", "none");
            request.Headers.Add("Csmr-Timeout-Ms", "60000");
            using var answer = await server.Http.SendAsync(request, TestContext.Current.CancellationToken);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task SecondServer_SameData_RefusedInOneLine()
    {
        using var data = new TemporaryDirectory();
        await using var first = await ServerProcess.StartReadyAsync("--data", data.Path);
        await using var second = ServerProcess.Start(null, "--data", data.Path, "--urls", $"http://127.0.0.1:{PortAllocator.Next()}");
        await AssertRefusedAsync(second, data.Path);
        await first.WaitReadyAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Server_PortInUse_RefusedInOneLine()
    {
        using var data = new TemporaryDirectory();
        await using var first = await ServerProcess.StartReadyAsync("--data", data.Sub("one"));
        var url = first.Http.BaseAddress!.OriginalString;
        await using var second = ServerProcess.Start(null, "--data", data.Sub("two"), "--urls", url);
        await AssertRefusedAsync(second, first.Http.BaseAddress.Port.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task Server_BadManifest_PrintsFindings()
    {
        using var data = new TemporaryDirectory();
        var manifest = data.Sub("bad.yaml");
        await File.WriteAllTextAsync(manifest, """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: bad, version: 1}
            services:
              a: {machine: kw}
            expose: [a, b]
            """);
        await using var server = ServerProcess.Start(null, "--data", data.Sub("d"), "--manifest", manifest);
        Assert.NotEqual(0, await server.WaitForExitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("bad.yaml:5:", server.Output, StringComparison.Ordinal);
        Assert.Contains("CSMR", server.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", server.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--manifest", "/nowhere/at-all.yaml")]
    [InlineData("--rolle", "all")]
    [InlineData("--urls", "not a url")]
    public async Task Server_BadFlag_RefusedInOneLine(string flag, string value)
    {
        using var data = new TemporaryDirectory();
        await using var server = ServerProcess.Start(null, "--data", data.Path, flag, value);
        await AssertRefusedAsync(server, flag == "--rolle" ? flag : value);
    }

    [Fact]
    public async Task Server_MissingDatabase_RefusedInOneLine()
    {
        using var data = new TemporaryDirectory();
        await using var server = ServerProcess.Start(
            null, "--role", "replica", "--name", "n1", "--data", data.Path, "--clustering", "postgres", "--postgres",
            $"Host=127.0.0.1;Port={PortAllocator.Next()};Username=csmr;Database=postgres;Timeout=2", "--startup-seconds", "3");
        await AssertRefusedAsync(server, "PostgreSQL");
    }

    private static async Task AssertRefusedAsync(ServerProcess server, string names)
    {
        var code = await server.WaitForExitAsync(TimeSpan.FromMinutes(2));
        Assert.NotEqual(0, code);
        Assert.Contains(names, server.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", server.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", server.Output, StringComparison.Ordinal);
    }
}
