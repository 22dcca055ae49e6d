using System.CommandLine;
using Csmr.Administration;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Cli.Commands;

/// <summary>Lists the generated reads that the wildcards of an access file do not grant.</summary>
internal static class WithheldReads
{
    public static Option<string?> Option() => new("--access")
    {
        Description = "An access file. The command lists the reads of entities that its roles lack, although they have a wildcard.",
        HelpName = "FILE",
    };

    public static int Check(Screen screen, Plan plan, string file)
    {
        string text;
        try
        {
            text = File.ReadAllText(file);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return screen.Refuse(ManifestFiles.Unreadable(file));
        }

        if (Find(YamlText.Read(file, text, new FindingList()), "roles") is not YamlMap roles)
        {
            screen.Tell($"csmr: '{file}' is no access file: it must be YAML with 'roles'.");
            return ExitCode.Bad;
        }

        foreach (var role in roles.Entries)
        {
            var grants = ListTexts(Find(role.Value, "call"));
            string[] withheld =
            [
                .. plan.Operations.Where(one => one is { RemovedReason: null, Needs: [] })
                    .Where(one => grants.Contains(Grants.AllServices) || grants.Contains($"{one.Service}.*"))
                    .Where(one => !grants.Any(grant => Grants.Covers(plan, grant, one)))
                    .Select(static one => one.FullName),
            ];
            if (withheld.Length > 0)
            {
                screen.Tell($"{file}: role '{role.Key}' may not call {string.Join(", ", withheld)}. Name those that it needs.");
            }
        }

        return ExitCode.Good;
    }

    private static YamlNode? Find(YamlNode? map, string key) => (map as YamlMap)?.Entries.FirstOrDefault(entry => entry.Key == key)?.Value;

    private static string[] ListTexts(YamlNode? node) => node switch
    {
        YamlScalar one => [one.Text],
        YamlList list => [.. list.Items.SelectMany(ListTexts)],
        _ => [],
    };
}
