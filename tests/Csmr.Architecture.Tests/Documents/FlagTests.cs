using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>The pages name only flags, commands and variables that exist.</summary>
public sealed partial class FlagTests : IAsyncLifetime
{
    // Flags of other programs that sentences name without a command before them.
    private static readonly Dictionary<string, string> OfOthers = new(StringComparer.Ordinal)
    {
        ["--force-conflicts"] = "helm",
        ["--json"] = "curl",
        ["--list"] = "BenchmarkDotNet",
        ["--no-hooks"] = "helm",
        ["--reuse-values"] = "helm",
        ["--set"] = "helm",
        ["--set-file"] = "helm",
    };

    private OwnPrograms _programs = null!;

    public async ValueTask InitializeAsync() => _programs = await OwnPrograms.AskAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public void Commands_OfThePages_AreUnderstood() =>
        Offenders.None(DocumentPage.All.SelectMany(ShownCommand.Of).SelectMany(command => _programs.FindUnknown(command.Words).Select(word => $"{command.Place}: {word}")));

    [Fact]
    public void Flags_NamedAlone_Exist()
    {
        var known = _programs.AllFlags;
        Offenders.None(DocumentPage.All.SelectMany(static page => page.Spans)
            .Select(static span => (span.Place, Flag: LoneFlag().Match(span.Text).Groups["flag"].Value))
            .Where(flag => flag.Flag.Length > 0 && !known.Contains(flag.Flag) && !OfOthers.ContainsKey(flag.Flag))
            .Select(static flag => $"{flag.Place}: {flag.Flag}"));
    }

    /// <summary>A variable is a flag of the server, or a program or a script reads it.</summary>
    [Fact]
    public void Variables_OfThePages_AreRead()
    {
        var read = Repository.Files()
            .Where(static file => !file.EndsWith(".md", StringComparison.Ordinal) && !file.StartsWith("tests/Released/", StringComparison.Ordinal) && Path.GetExtension(file) is "" or ".cs")
            .SelectMany(static file => Variable().Matches(File.ReadAllText(Repository.At(file)))).Select(static name => name.Value)
            .Concat(_programs.ServerFlags.Select(static flag => $"CSMR_{flag[2..].Replace('-', '_').ToUpperInvariant()}"))
            .ToHashSet(StringComparer.Ordinal);
        Offenders.None(DocumentPage.All.SelectMany(static page => page.Code).SelectMany(static code => Variable().Matches(code.Text).Select(name => (code.Place, name.Value)))
            .Where(name => !read.Contains(name.Value)).Select(static name => $"{name.Place}: {name.Value}"));
    }

    [GeneratedRegex(@"^(?<flag>--[a-z][a-z0-9-]*)", RegexOptions.ExplicitCapture)]
    private static partial Regex LoneFlag();

    [GeneratedRegex(@"\bCSMR_[A-Z][A-Z_]*[A-Z]\b")]
    private static partial Regex Variable();
}
