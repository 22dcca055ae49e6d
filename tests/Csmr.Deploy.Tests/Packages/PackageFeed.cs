using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

/// <summary>The packages of a copy of this working tree, in a folder. Changes that are not committed are in them.</summary>
public sealed class PackageFeed : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly TemporaryDirectory _folder = new();
    private readonly Lazy<Task<string>> _version;
    private readonly Lazy<Task<string>> _tools;

    /// <summary>Makes one. The packages are made when a test asks for them.</summary>
    public PackageFeed() => (_version, _tools) = (new Lazy<Task<string>>(PackAsync), new Lazy<Task<string>>(InstallToolsAsync));

    /// <summary>The clone.</summary>
    public string Clone => _folder.Sub("clone");

    /// <summary>The folder with the packages.</summary>
    public string Folder => _folder.Sub("feed");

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

    /// <summary>Makes the packages at the first call.</summary>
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
        Assert.SkipWhen(await history.WaitForExitAsync(Limit) != 0, $"This folder cannot be cloned: {history.Output}");
        await RunAsync(Repository.Root, "git", "clone", "--quiet", "--depth", "1", new Uri(Repository.Root).AbsoluteUri, Clone);
        await CopyChangesAsync();

        // The compiler, and what it has compiled, need not be made again.
        var compiled = Repository.At("artifacts", "tools", "crossgen");
        if (Directory.Exists(compiled))
        {
            await RunAsync(Clone, "mkdir", "-p", "artifacts/tools");
            await RunAsync(Clone, "flock", Path.Combine(compiled, "lock"), "cp", "-a", compiled, "artifacts/tools");
        }

        // Analyzers check the code when the repository is built.
        await RunAsync(Clone, "env", "RunAnalyzers=false", "scripts/pack", Folder);
        return (await RunAsync(Clone, "scripts/version")).Trim();
    }

    private async Task<string> InstallToolsAsync()
    {
        await VersionAsync();
        var tools = _folder.Sub("tools");
        await RunAsync(_folder.Path, "dotnet", "tool", "install", "csmr.server", "--prerelease", "--source", Folder, "--tool-path", tools);
        await RunAsync(_folder.Path, "dotnet", "tool", "install", "csmr", "--prerelease", "--source", Folder, "--tool-path", tools);
        return tools;
    }

    /// <summary>Gives the clone the files of the working tree, and commits them there. Files that git ignores stay out.</summary>
    private async Task CopyChangesAsync()
    {
        await RunAsync(Repository.Root, "git", "--git-dir", Path.Combine(Clone, ".git"), "--work-tree", ".", "add", "--all");

        // Each assembly names its commit. With the same commit, those that were compiled ahead fit again.
        if (await RunAsync(Clone, "git", "diff", "--cached", "--name-only") is "")
        {
            return;
        }

        await RunAsync(
            Clone, "git", "-c", "user.name=Test", "-c", "user.email=test@example.org",
            "commit", "--quiet", "--no-gpg-sign", "--no-verify", "--message", "Working tree");
        await RunAsync(Clone, "git", "reset", "--quiet", "--hard");
        await RunAsync(Clone, "git", "clean", "--quiet", "--force", "-d");
    }
}
