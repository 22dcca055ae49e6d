using Csmr.Harness;
using Csmr.Services;
using Csmr.TestKit.Documents;

namespace Csmr.Unit.Tests.Services;

/// <summary>
/// The pages of <c>docs/use/services</c> have everything that the shipped machines declare. <c>CSMR_APPROVE=1</c> writes their tables from
/// the definitions. People write the last cell of an operation or a setting, and it stays.
/// </summary>
public sealed class DocumentationTests
{
    public static TheoryData<string> Machines => [.. Catalog.Machines.Select(static machine => machine.Definition.Name)];

    private static MachineCatalog Catalog => ShippedMachines.Catalog.With(new Csmr.Workflows.WorkflowMachineType());

    private static IEnumerable<MachineDefinition> Definitions => ShippedMachines.All.Select(static machine => machine.Definition);

    [Theory]
    [MemberData(nameof(Machines))]
    public void Tables_OfAMachine_AreThoseOfItsDefinition(string name)
    {
        var (machine, page) = (Catalog.Find(name)!.Definition, File.ReadAllText(FileOf(name)));
        var written = PageTable.WithRows(page, "| operation | answer | kind | |", machine.Offered.Select(operation =>
            $"{Row(operation)} {FindText(page, operation) ?? Describe(operation)} |"));
        if (machine.Settings.Count > 0)
        {
            written = PageTable.WithRows(written, "| setting | type | default | meaning |", machine.Settings.Select(setting =>
                $"| `{setting.Name}` | {setting.Type} | {setting.Default} "
                + $"| {FindText(page, $"| `{setting.Name}` | {setting.Type} |") ?? setting.Summary} |"));
        }

        Assert.Equal(Approval.Read(FileOf(name), written), written);
        Assert.All(machine.Offered, operation => Assert.All(operation.Refusals, refusal =>
            Assert.Contains($"`{refusal.Code}`", FindText(written, operation), StringComparison.Ordinal)));
    }

    [Fact]
    public void Table_OfArguments_HasTheirTypes()
    {
        var page = PageTable.WithRows(File.ReadAllText(FileOf("README")), "| type | arguments |", ListArguments());

        Assert.Equal(Approval.Read(FileOf("README"), page), page);
    }

    private static string FileOf(string page) => Repository.At("docs", "use", "services", $"{page}.md");

    /// <summary>The text of a row that the page does not have yet.</summary>
    private static string Describe(OperationDefinition operation) =>
        operation.Summary + string.Concat(operation.Refusals.Select(static refusal => $" `{refusal.Code}`: {refusal.Summary}"));

    private static IEnumerable<(string Name, int Since)> ListParts(OperationDefinition operation) => operation.Parameters.Select(static parameter => (parameter.Name, parameter.Since))
        .Concat(operation.Fields.SelectMany(static field => (field.Type.Element?.Fields ?? []).Prepend(field)).Select(static field => (field.Name, field.Since)));

    /// <summary>The tables of operations name arguments without their types. If an argument has another type than its name usually has, its row says so.</summary>
    private static string[] ListArguments()
    {
        var types = ShippedMachines.All.SelectMany(static machine => machine.Definition.Offered).SelectMany(static operation => operation.Parameters)
            .Where(static parameter => parameter.Type != ValueType.Long)
            .GroupBy(static parameter => parameter.Type.Name, static parameter => $"`{parameter.Name}`", StringComparer.Ordinal);
        return
        [
            .. types.Select(static type =>
                $"| {type.Key} | {string.Join(", ", type.Distinct().Order(StringComparer.Ordinal))}{(type.Key == ValueType.Json.Name ? ": any JSON value except null" : "")} |"),
            "| long | all others: 64-bit integers |",
        ];
    }

    private static string? FindText(string page, OperationDefinition operation) => FindText(page, $"| `{operation.OfferedName}(");

    /// <summary>The fourth cell of the row that begins so; null if there is no such row.</summary>
    private static string? FindText(string page, string beginning) =>
        page.Split('\n').FirstOrDefault(line => line.StartsWith(beginning, StringComparison.Ordinal))?.Split('|', 5)[4][1..^2];

    private static string Row(OperationDefinition operation)
    {
        var arguments = operation.Parameters.Select(static parameter => parameter.IsOptional ? $"{parameter.Name}?" : parameter.Name);
        var answer = operation.Fields.Select(static field => $"{field.Name}: {TypeOf(field.Type)}{(field.IsNullable ? "?" : "")}");
        return $"| `{operation.OfferedName}({string.Join(", ", arguments)})` | `{string.Join(", ", answer)}` | {(operation.Access == OperationAccess.Read ? "read" : "update")} |";
    }

    private static string TypeOf(ValueType type) => type.Element is { Fields.Count: > 0 } record ? $"list of {{{string.Join(", ", record.Fields.Select(static field => field.Name))}}}" : $"{type}";
}
