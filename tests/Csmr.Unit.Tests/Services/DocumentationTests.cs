using Csmr.Harness;
using Csmr.Services;

namespace Csmr.Unit.Tests.Services;

/// <summary><c>docs/use/services.md</c> has everything that the shipped machines declare.</summary>
public sealed class DocumentationTests
{
    private static readonly string Page = File.ReadAllText(Repository.At("docs", "use", "services.md"));

    public static TheoryData<string> Machines => [.. ShippedMachines.All.Select(static machine => machine.Definition.Name)];

    [Theory]
    [MemberData(nameof(Machines))]
    public void Services_EachMachine_IsDocumentedInFull(string machine)
    {
        var definition = ShippedMachines.Catalog.Find(machine)!.Definition;
        var section = Section($"## {machine}");
        Assert.All(definition.Settings, setting => Assert.Contains($"\n| `{setting.Name}` | {setting.Type} | {setting.Default} |", section, StringComparison.Ordinal));
        Assert.Equal(Offered(definition).Select(Row), section.Split('\n').Where(static line => line.Contains(" | update | ", StringComparison.Ordinal) || line.Contains(" | read | ", StringComparison.Ordinal)).Select(Head));
        foreach (var operation in Offered(definition))
        {
            var text = section.Split('\n').Single(line => line.StartsWith(Row(operation), StringComparison.Ordinal))[Row(operation).Length..];
            Assert.All(operation.Refusals, refusal => Assert.Contains($"`{refusal.Code}`", text, StringComparison.Ordinal));
            Assert.Equal(operation.Since > MachineDefinition.FirstVersion, text.StartsWith(" (*v2*) ", StringComparison.Ordinal));
            var younger = operation.Parameters.Where(parameter => parameter.Since > operation.Since).Select(static parameter => parameter.Name)
                .Concat(operation.Fields.Where(field => field.Since > operation.Since).Select(static field => field.Name));
            Assert.All(younger, name => Assert.Contains($"`{name}` (*v2*)", text, StringComparison.Ordinal));
        }
    }

    /// <summary>The tables of operations name arguments without their types: one name has one type everywhere.</summary>
    [Fact]
    public void Arguments_AreOfTheTypesThatThePageSays()
    {
        var named = ShippedMachines.All.SelectMany(static machine => Offered(machine.Definition)).SelectMany(static operation => operation.Parameters)
            .Where(static parameter => parameter.Type != ValueType.Long)
            .GroupBy(static parameter => parameter.Type.Name, static parameter => parameter.Name, StringComparer.Ordinal);

        Assert.All(named, type => Assert.Contains(
            $"\n| {type.Key} | {string.Join(", ", type.Distinct().Order(StringComparer.Ordinal).Select(static name => $"`{name}`"))}", Page, StringComparison.Ordinal));
    }

    private static IEnumerable<OperationDefinition> Offered(MachineDefinition machine) => machine.Operations.Where(static operation => !operation.IsInternal);

    private static string Row(OperationDefinition operation)
    {
        var arguments = operation.Parameters.Select(static parameter => parameter.IsOptional ? $"{parameter.Name}?" : parameter.Name);
        var answer = operation.Fields.Select(static field => $"{field.Name}: {TypeOf(field.Type)}{(field.IsNullable ? "?" : "")}");
        return $"| `{operation.Name}({string.Join(", ", arguments)})` | `{string.Join(", ", answer)}` | {(operation.Access == OperationAccess.Read ? "read" : "update")} |";
    }

    private static string TypeOf(ValueType type) => type.Element is { Fields.Count: > 0 } record ? $"list of {{{string.Join(", ", record.Fields.Select(static field => field.Name))}}}" : $"{type}";

    /// <summary>A row of a table without its last cell.</summary>
    private static string Head(string row) => $"{string.Join('|', row.Split('|')[..4])}|";

    private static string Section(string heading)
    {
        var start = Page.IndexOf($"\n{heading}\n", StringComparison.Ordinal);
        Assert.True(start >= 0, $"There is no '{heading}' in docs/use/services.md.");
        var stop = Page.IndexOf("\n## ", start + heading.Length, StringComparison.Ordinal);
        return stop >= 0 ? Page[start..stop] : Page[start..];
    }
}
