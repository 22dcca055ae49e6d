using System.Text.RegularExpressions;
using Csmr.Cli;
using Csmr.Harness;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>The programs of the repository, and the flags that each of them has.</summary>
internal sealed partial class OwnPrograms
{
    /// <summary>The command-line tool.</summary>
    public const string Tool = "csmr";

    /// <summary>The server.</summary>
    public const string Server = "Csmr.Server";

    // These have the flags of the test platform or of the benchmark library.
    private static readonly string[] Borrowed = ["Csmr.Micro"];

    private readonly Dictionary<string, HashSet<string>> _flags = new(StringComparer.Ordinal);

    private OwnPrograms(string helpOfTheServer)
    {
        _flags.Add(Server, FlagsIn(helpOfTheServer));
        _flags.Add("csmr-server", _flags[Server]);
        AddCommands([]);
        foreach (var project in (string[])["tests/Csmr.Chaos", "bench/Csmr.Load"])
        {
            _flags.Add(Path.GetFileName(project), [.. ProjectFiles.Sources(project).SelectMany(static file => Literal().Matches(File.ReadAllText(Repository.At(file)))).Select(static flag => flag.Groups["flag"].Value)]);
        }

        foreach (var script in Repository.Files().Where(static file => file is "bench/run" || file.StartsWith("scripts/", StringComparison.Ordinal)))
        {
            _flags.Add(script, [.. AnyFlag().Matches(File.ReadAllText(Repository.At(script))).Select(static flag => flag.Value)]);
        }

        _flags["bench/run"].UnionWith(_flags["Csmr.Load"]);
    }

    /// <summary>The flags of the server.</summary>
    public IReadOnlySet<string> ServerFlags => _flags[Server];

    /// <summary>The flags of all programs.</summary>
    public IReadOnlySet<string> AllFlags => _flags.Values.SelectMany(static flags => flags).ToHashSet(StringComparer.Ordinal);

    /// <summary>Asks the programs for their flags.</summary>
    public static async Task<OwnPrograms> AskAsync() =>
        new(await Harness.Tool.RunAsync("dotnet", Path.Combine(Repository.OutputOf(Server), $"{Server}.dll"), "--help"));

    /// <summary>Finds what a command says that no program understands.</summary>
    /// <param name="words">The command.</param>
    /// <returns>The flags and the commands of <c>csmr</c> that do not exist.</returns>
    public IEnumerable<string> FindUnknown(IReadOnlyList<string> words)
    {
        if (FindProgram([.. words.SkipWhile(static word => Assignment().IsMatch(word))]) is not var (program, arguments))
        {
            return [];
        }

        while (arguments.Length > 0 && _flags.ContainsKey($"{program} {arguments[0]}"))
        {
            (program, arguments) = ($"{program} {arguments[0]}", arguments[1..]);
        }

        var unknown = arguments.Select(static word => AnyFlag().Match(word.Split('=')[0])).Where(flag => flag is { Success: true, Index: 0 } && !_flags[program].Contains(flag.Value)).Select(flag => $"{program} {flag.Value}");
        return program == Tool && arguments.Length > 0 && Command().IsMatch(arguments[0]) ? [.. unknown, $"{program} {arguments[0]}"] : unknown;
    }

    // Other programs may start ours: "dotnet run --project P -- ARGUMENTS", "docker run IMAGE ARGUMENTS", "kubectl exec POD -- csmr ARGUMENTS".
    private (string Program, string[] Arguments)? FindProgram(string[] words)
    {
        if (words.Length == 0)
        {
            return null;
        }

        var name = words[0].EndsWith(".dll", StringComparison.Ordinal) ? Path.GetFileNameWithoutExtension(words[0]) : Path.GetFileName(words[0]);
        var script = words[0].StartsWith("./", StringComparison.Ordinal) ? words[0][2..] : words[0];
        if (_flags.ContainsKey(name) || _flags.ContainsKey(script))
        {
            return (_flags.ContainsKey(name) ? name : script, words[1..]);
        }

        if (words is ["docker" or "podman", "run", ..] && Array.FindIndex(words, static word => word.Contains("csmr-orleans", StringComparison.Ordinal)) is > 0 and var image)
        {
            return (Server, words[(image + 1)..]);
        }

        if (words is ["dotnet", "run", ..] && Array.IndexOf(words, "--project") is > 0 and var at && at + 1 < words.Length)
        {
            var project = Path.GetFileName(words[at + 1].TrimEnd('/'));
            var arguments = words.SkipWhile(static word => word != "--").Skip(1);
            return FindProgram([project == "Csmr.Cli" ? Tool : project, .. arguments]);
        }

        return words is ["dotnet", var assembly, ..] && assembly.EndsWith(".dll", StringComparison.Ordinal) ? FindProgram(words[1..])
            : Array.IndexOf(words, "--") is > 0 and var end ? FindProgram(words[(end + 1)..])
            : null;
    }

    private void AddCommands(string[] path)
    {
        var help = new StringWriter();
        CommandLine.Run([.. path, "--help"], help, help);
        var parts = help.ToString().Split("Commands:");
        _flags.Add(string.Join(' ', [Tool, .. path]), FlagsIn(parts[0]));
        foreach (Match command in parts.Length > 1 ? Listed().Matches(parts[1]) : Listed().Matches(""))
        {
            AddCommands([.. path, command.Groups["name"].Value]);
        }
    }

    private static HashSet<string> FlagsIn(string help) => [.. Explained().Matches(help).Select(static flag => flag.Groups["flag"].Value), "--help"];

    [GeneratedRegex(@"^\s+(-\S,? )*(?<flag>--[a-z][a-z0-9-]*)", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Explained();

    [GeneratedRegex(@"^  (?<name>[a-z][a-z-]*)\b", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Listed();

    [GeneratedRegex("\"(?<flag>--[a-z][a-z0-9-]*)\"", RegexOptions.ExplicitCapture)]
    private static partial Regex Literal();

    [GeneratedRegex("--[a-z][a-z0-9-]*")]
    private static partial Regex AnyFlag();

    [GeneratedRegex(@"^\w+=")]
    private static partial Regex Assignment();

    [GeneratedRegex("^[a-z][a-z-]+$")]
    private static partial Regex Command();
}
