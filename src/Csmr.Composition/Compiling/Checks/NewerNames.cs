using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Detects names that are unknown only because the manifest has an older version.</summary>
internal static class NewerNames
{
    private static readonly FindingCode[] Unknown =
        [FindingCodes.UnknownMachine, FindingCodes.UnknownOperation, FindingCodes.UnknownArgument, FindingCodes.UnknownReference, FindingCodes.UnknownSetting];

    /// <summary>Adds a remedy to findings that would not exist with a later version of the manifest: write that version.</summary>
    /// <param name="findings">The findings.</param>
    /// <param name="machines">All built-in machines, and those of assemblies.</param>
    /// <param name="version">The manifest's version.</param>
    /// <param name="compile">Compiles the same manifest with another version.</param>
    /// <returns>All findings, in the same order.</returns>
    public static IReadOnlyList<Finding> Explain(
        IReadOnlyList<Finding> findings, IEnumerable<MachineDefinition> machines, ApiVersion version, Func<ApiVersion, FindingList> compile)
    {
        var names = machines.SelectMany(machine => NamesIn(machine, version)).Select(static name => $"'{name}'").ToHashSet(StringComparer.Ordinal);
        var explained = findings.ToArray();
        foreach (var later in ApiVersion.All.Where(later => later.Level > version.Level))
        {
            int[] open = [.. Enumerable.Range(0, explained.Length).Where(i => explained[i] == findings[i] && IsAbout(findings[i], names))];
            if (open.Length == 0)
            {
                break;
            }

            var left = compile(later).Sorted("").Select(static finding => (finding.Code, finding.Position)).ToHashSet();
            foreach (var i in open.Where(i => !left.Contains((findings[i].Code, findings[i].Position))))
            {
                explained[i] = findings[i] with
                {
                    Message = $"{findings[i].Message} in {version.Name}",
                    Remedy = later.RemedyForOlder,
                };
            }
        }

        return explained;
    }

    private static bool IsAbout(Finding finding, HashSet<string> names) => Unknown.Contains(finding.Code) && names.Any(name => finding.Message.Contains(name, StringComparison.Ordinal));

    /// <summary>Returns the names of a machine that are missing in a version.</summary>
    private static IEnumerable<string> NamesIn(MachineDefinition machine, ApiVersion version)
    {
        var then = version.GetDefinition(machine);
        return ReferenceEquals(then, machine) ? [] : Of(machine).Except(Of(then)).Select(static part => part.Name);

        static IEnumerable<(string? Operation, string Name)> Of(MachineDefinition machine) =>
        [
            .. machine.Operations.Count == 0 ? [] : new[] { (default(string), machine.Name) },
            .. machine.Settings.Select(static setting => (default(string), setting.Name)),
            .. machine.Operations.SelectMany(static operation => operation.Parameters.Select(static parameter => parameter.Name)
                .Concat(operation.Fields.Select(static field => field.Name)).Append(operation.Name).Select(name => ((string?)operation.Name, name))),
        ];
    }
}
