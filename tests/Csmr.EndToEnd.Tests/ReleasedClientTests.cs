using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests;

/// <summary>A program that was compiled against a released <c>Csmr.Client</c> runs against today's server, with that client and with today's.</summary>
[Trait("Long", "upgrade")]
public sealed class ReleasedClientTests
{
    private const string Answers = """
        get: {"colour":"red"}
        get, none: null
        cas: False
        deposit: {"result":30,"version":1}
        deposit, again: True
        transfer: {"result":{"from":20,"to":10}}
        transfer, refused: kv.out-of-bounds: Step 'taken' was refused (kv.out-of-bounds): The sum would be -80, which is not from 0 to 9223372036854775807.
        hits: {"result":20}
        held: True
        released: False
        take: to anna
        complete: True
        """;

    /// <summary>A program of the first release must be compiled again for today's client, which has moved its types.</summary>
    public static TheoryData<string, bool> Programs =>
    [
        .. ReleasedFiles.Commits.Select(static commit => (commit, true)),
        .. ReleasedFiles.Commits.Skip(1).Select(static commit => (commit, false)),
    ];

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task Program_OfAReleasedClient_GetsTheSameAnswers(string commit, bool isClientReleased)
    {
        var release = ReleasedFiles.Of(commit);
        using var folder = new TemporaryDirectory();

        // Its packages are those of the tests.
        foreach (var file in Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll"))
        {
            File.CreateSymbolicLink(folder.Sub(Path.GetFileName(file)), file);
        }

        File.Copy(Path.Combine(AppContext.BaseDirectory, "Csmr.EndToEnd.Tests.deps.json"), folder.Sub("Caller.deps.json"));
        foreach (var (name, bytes) in release.ReadPack().Where(file => isClientReleased || file.Name == "Caller.dll"))
        {
            File.Delete(folder.Sub(name));
            await File.WriteAllBytesAsync(folder.Sub(name), bytes, TestContext.Current.CancellationToken);
        }

        File.Copy(Path.Combine(AppContext.BaseDirectory, "Csmr.EndToEnd.Tests.runtimeconfig.json"), folder.Sub("Caller.runtimeconfig.json"));
        var port = PortAllocator.Next();
        await using var server = await ServerProcess.StartReadyAsync(
            "--manifest", Path.Combine(release.Manifests, "released.yaml"), "--data", folder.Sub("data"), "--gateway-port", $"{port}");
        await using var caller = OwnedProcess.Start(["dotnet", folder.Sub("Caller.dll"), $"127.0.0.1:{port}"], null, folder.Path, null);

        Assert.True(await caller.WaitForExitAsync(TimeSpan.FromMinutes(2)) == 0, caller.Output);
        Assert.Equal(Answers, caller.Output);
    }
}
