using System.Diagnostics;
using Csmr.Cli;
using Csmr.Harness;

namespace Csmr.Unit.Tests.Cli;

/// <summary>Hints for misspelt commands, and the words that shells propose.</summary>
public sealed class CompletionTests
{
    [Theory]
    [InlineData("Unrecognized command 'csmr chek'. Did you mean 'check'?", "chek", "a.yaml")]
    [InlineData("Unrecognized command 'csmr checkpoint lst'. Did you mean 'list'?", "checkpoint", "lst")]
    [InlineData("Unrecognized command 'csmr acquire'. To call an operation of the cluster: csmr call acquire", "acquire", "key=a")]
    [InlineData("Unrecognized command 'csmr status'. Did you mean 'csmr groups'?", "status")]
    [InlineData("Unrecognized command 'csmr backup'. Did you mean 'csmr checkpoint'?", "backup")]
    [InlineData("Write the option '--json' after 'groups'.", "--json", "groups")]
    [InlineData("csmr: --url 'get' is no address of a gateway", "--url", "get", "banana")]
    [InlineData("Unrecognized option '--urll'. Did you mean '--url'?", "groups", "--urll", "http://localhost")]
    [InlineData("Unrecognized option '--jsn'. Did you mean '--json'?", "get", "--jsn")]
    [InlineData("Unrecognized argument 'words'. If a value has spaces, put it in quotes.", "put", "a", "two", "words")]
    [InlineData("Unrecognized argument '--url'. Write options before '--', and a value with spaces in quotes.", "put", "a", "--", "--x", "--url", "http://localhost:1")]
    public void Misspelt_GetsAHint(string expected, params string[] command)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = CommandLine.Run(command, output, error);

        Assert.Equal((ExitCode.Usage, ""), (code, output.ToString()));
        Assert.StartsWith(expected, error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("csmr che", "check", "checkpoint")]
    [InlineData("/usr/bin/csmr completion ", "bash", "fish", "powershell", "zsh")]
    [InlineData("csmr watch a --p", "--prefix")]
    public void Words_WithoutACluster_AreProposed(string line, params string[] expected)
    {
        using var output = new StringWriter();
        CommandLine.Run(["complete", line], output, TextWriter.Null);

        Assert.Equal(expected, output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static word => word.Split('\t')[0]));
    }

    [Theory]
    [InlineData("bash", "", """COMP_LINE='csmr che' COMP_POINT=8; _csmr; echo "${COMPREPLY[@]}" """)]
    [InlineData("zsh", "autoload -U compinit; compinit -u -D", """_describe() { echo ${${(P)2}%%:*} }; words=(csmr che) CURRENT=2 PREFIX=che; _csmr""")]
    [InlineData("fish", "", """complete -C 'csmr che' | string replace -r '\t.*' '' | string join ' '""")]
    public async Task Script_OfAShell_ProposesTheWords(string shell, string before, string use)
    {
        var programs = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        Assert.SkipUnless(programs.Any(folder => File.Exists(Path.Combine(folder, shell))), $"{shell} is not installed");
        using var script = new StringWriter();
        Assert.Equal(ExitCode.Good, CommandLine.Run(["completion", shell], script, TextWriter.Null));
        var start = new ProcessStartInfo(shell, ["-c", $"{before}\n{script}\n{use}"]) { RedirectStandardOutput = true, UseShellExecute = false };
        start.Environment["PATH"] = $"{Repository.OutputOf("Csmr.Cli")}:{start.Environment["PATH"]}";
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Equal("check checkpoint", output.Trim());
    }
}
