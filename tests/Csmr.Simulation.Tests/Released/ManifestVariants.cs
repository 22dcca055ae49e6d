using System.Text.RegularExpressions;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <summary>Changes good manifests in small ways, so that many of them stay good.</summary>
/// <param name="manifests">Good manifests.</param>
internal sealed partial class ManifestVariants(IReadOnlyList<string> manifests)
{
    private static readonly string[] Values =
        ["yes", "no", "~", "null", "\"5\"", "5", "05", "0x5", "1e3", "1.0", "true", "'true'", "True", "n1", "$in.key", "$$in", "\"{$in.key}\"", "{$plus: [1, 2]}", "[1, 2]", "{a: 1}", "''", ">-\n  folded"];

    private readonly ILookup<string, string> _values = manifests.SelectMany(static text => Member().Matches(text)).ToLookup(static member => member.Groups["key"].Value, static member => member.Groups["value"].Value);

    /// <summary>Makes one.</summary>
    /// <param name="random">The chance.</param>
    /// <returns>Its text.</returns>
    public string Next(SimulationRandom random)
    {
        var text = manifests[random.Below(manifests.Count)];
        for (var edits = random.Below(3) + 1; edits > 0; edits--)
        {
            text = Edit(text, random);
        }

        return text;
    }

    private string Edit(string text, SimulationRandom random)
    {
        var members = Member().Matches(text);
        if (members.Count == 0)
        {
            return text;
        }

        var value = members[random.Below(members.Count)].Groups["value"];
        var seen = ValuesOf(members[random.Below(members.Count)]);
        var lines = text.Split('\n');
        var line = random.Below(lines.Length);
        return random.Below(12) switch
        {
            0 => Put($"\"{value.Value}\""),
            1 => Put($"'{value.Value}'"),
            2 => Put(Values[random.Below(Values.Length)]),
            3 => Put(seen[random.Below(seen.Length)]),
            4 => text.ReplaceLineEndings("\r\n"),
            5 => $"\ufeff{text}",
            6 => text.TrimEnd('\n'),
            7 => Lines([.. lines[..line], .. lines[(line + 1)..]]),
            8 => Lines([.. lines[..line], "", "  # a note: {not: read}", .. lines[line..]]),
            9 => Lines([.. lines[..line], $"{lines[line]}  ", .. lines[(line + 1)..]]),
            _ => Put(SameKey()),
        };

        string Put(string other) => string.Concat(text.AsSpan(0, value.Index), other, text.AsSpan(value.Index + value.Length));

        // What stands under the same key somewhere is most likely to fit.
        string SameKey()
        {
            var others = ValuesOf(members.First(member => member.Groups["value"].Index == value.Index));
            return others[random.Below(others.Length)];
        }

        static string Lines(string[] lines) => string.Join('\n', lines);
    }

    // An earlier edit may have made a key that no manifest has.
    private string[] ValuesOf(Match member) => [.. _values[member.Groups["key"].Value].DefaultIfEmpty(member.Groups["value"].Value)];

    [GeneratedRegex(@"(?<key>[A-Za-z-]+): (?<value>[^\s,{}\[\]#][^,{}\[\]#\n]*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Member();
}
