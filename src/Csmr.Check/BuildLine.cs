using System.Reflection;
using Csmr.Composition.Findings;
using Csmr.UserCode;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Operations;

namespace Csmr.Check;

/// <summary>A finding in the form that MSBuild and editors read: <c>Account.cs(12): error CSMR0203: …</c>.</summary>
internal sealed record BuildLine(string Origin, bool IsError, string Text)
{
    private FindingCode Warning { get; init; } = FindingCodes.MayDiffer;

    /// <summary>Loads the entities and operations of an assembly as a server does.</summary>
    public static List<BuildLine> Find(string assembly) => Catch(assembly, () =>
    {
        var loaded = MachineAssemblies.Load(assembly);
        var ofEntities = MachineAssemblies.ListEntities(loaded)
            .SelectMany(entity => Find(assembly, () => MachineAssemblies.ReadEntity(entity).Code.Findings));
        var ofOperations = OperationClasses.List(loaded).SelectMany(one => Find(assembly, () => OperationClasses.Read(one).Findings));
        List<BuildLine> lines = [.. ofEntities, .. ofOperations];
        return lines.Exists(static line => line.IsError) ? lines : lines.Concat(ListAdvice(assembly, loaded));
    });

    public override string ToString() => IsError
        ? $"{Origin}: error {FindingCodes.BadAssembly.Id}: {Text}"
        : $"{Origin}: warning {Warning.Id}: {Text}";

    private static List<BuildLine> Find(string assembly, Func<IEnumerable<CodeFinding>> check) =>
        Catch(assembly, () => check().Select(finding => Of(assembly, finding)));

    private static IEnumerable<BuildLine> ListAdvice(string assembly, Assembly loaded)
    {
        var hidden = MachineAssemblies.ListEntities(loaded).Select(MachineAssemblies.ReadEntity).SelectMany(BuildAdvice.ListHiddenData)
            .Concat(OperationClasses.List(loaded).SelectMany(BuildAdvice.ListHiddenData));
        return hidden.Select(text => new BuildLine(assembly, IsError: false, text) { Warning = FindingCodes.HiddenData });
    }

    private static BuildLine Of(string assembly, CodeFinding finding) =>
        new(finding.Line is var (file, number) ? $"{file}({number})" : assembly, finding.IsError, $"{finding.Method} {finding.Text}");

    private static List<BuildLine> Catch(string assembly, Func<IEnumerable<BuildLine>> find)
    {
        try
        {
            return [.. find().Distinct()];
        }
        catch (MachineCatalogException flaw)
        {
            return [new BuildLine(assembly, IsError: true, flaw.Message.ReplaceLineEndings(" "))];
        }
    }
}
