using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

/// <summary>The packages of this working tree, in a folder. Changes that are not committed are in them.</summary>
public sealed class PackageFeed : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    // The folder into which scripts/test has packed them.
    private static readonly string? Packed = Environment.GetEnvironmentVariable("TEST_PACKAGES");

    private readonly TemporaryDirectory _folder = new();
    private readonly Lazy<Task<string>> _version;
    private readonly Lazy<Task<string>> _tools;

    /// <summary>Makes one. The packages are made when a test asks for them.</summary>
    public PackageFeed() => (_version, _tools) = (new Lazy<Task<string>>(PackAsync), new Lazy<Task<string>>(InstallToolsAsync));

    /// <summary>The folder with the packages.</summary>
    public string Folder => Packed ?? _folder.Sub("feed");

    /// <summary>The environment of programs that install from the folder alone. All that others have made is on this machine, because this repository uses it too.</summary>
    public Place Place => new()
    {
        Environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["NUGET_PACKAGES"] = _folder.Sub("packages"),
            ["NUGET_FALLBACK_PACKAGES"] = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
                ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages"),
            ["DOTNET_NOLOGO"] = "1",
            ["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1",
            ["MSBUILDDISABLENODEREUSE"] = "1",
        },
    };

    /// <summary>Makes the packages at the first call, unless they are there.</summary>
    /// <returns>Their version.</returns>
    public Task<string> VersionAsync() => _version.Value;

    /// <summary>Installs <c>csmr-server</c> and <c>csmr</c> at the first call.</summary>
    /// <returns>Their folder.</returns>
    public Task<string> ToolsAsync() => _tools.Value;

    /// <summary>Runs a program and requires that it succeeds.</summary>
    /// <param name="directory">Where it runs.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <returns>What it printed.</returns>
    public async Task<string> RunAsync(string directory, params IReadOnlyList<string> command)
    {
        await using var process = OwnedProcess.Start(command, Place, directory);
        var code = await process.WaitForExitAsync(Limit);
        Assert.True(code == 0, $"{string.Join(' ', command)} ended with code {code}:\n{process.Output}");
        return process.Output;
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private async Task<string> PackAsync()
    {
        Assert.SkipWhen(Tool.WhyNot("git") is not null, Tool.WhyNot("git") ?? "");
        await using var history = OwnedProcess.Start(["git", "rev-parse", "--verify", "HEAD"], Place, Repository.Root);
        Assert.SkipWhen(await history.WaitForExitAsync(Limit) != 0, $"This folder has no commit to name: {history.Output}");
        if (Packed is null)
        {
            // Analyzers check the code when the repository is built.
            await RunAsync(Repository.Root, "scripts/pack", Folder);
        }

        return Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(Folder, "Csmr.Client.Core.*.nupkg")))["Csmr.Client.Core.".Length..];
    }

    private async Task<string> InstallToolsAsync()
    {
        await VersionAsync();
        var tools = _folder.Sub("tools");
        await RunAsync(_folder.Path, "dotnet", "tool", "install", "csmr.server", "--prerelease", "--source", Folder, "--tool-path", tools);
        await RunAsync(_folder.Path, "dotnet", "tool", "install", "csmr", "--prerelease", "--source", Folder, "--tool-path", tools);
        return tools;
    }
}
