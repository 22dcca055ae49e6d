using System.Text.Json;
using Csmr.Machines.Rows;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Rows;

/// <summary>G14: leads the rows of an export through the gate of a class. It keeps the gate of the last description. Thread-safe.</summary>
internal sealed class ImportGates(EntityType type)
{
    private const string WithoutClass = "If you have adapted the rows to this class, give --skip-columns '$class'.";

    private volatile Opened? _last;

    /// <inheritdoc cref="IRowStore.FindMisfit"/>
    public string? FindMisfit(string described) => Open(described).Misfit;

    /// <summary>Tells why a row of an export would mean something else; null if it would not, or is of no export.</summary>
    public string? Find(Row row)
    {
        if (row.Migration is not { } passed)
        {
            return null;
        }

        var (_, gate, misfit) = Open(row.Class);
        return misfit ?? gate.FindInMembers(row.Value, passed);
    }

    /// <summary>Whether the description of a row's export has a member. The row then keeps it, also if this class lacks it.</summary>
    public bool IsStored(Row row, string member) => Open(row.Class).Gate.StoredNames.Contains(member);

    private Opened Open(string? described)
    {
        if (_last is { } last && last.Described == described)
        {
            return last;
        }

        var gate = new DataGate(type, isCalledByWorkflows: false);
        return _last = new Opened(described, gate, described is null ? null : Compare(gate, described));
    }

    private static string? Compare(DataGate gate, string described)
    {
        try
        {
            gate.Use(PackedDescription.Unpack(described) ?? throw new JsonException());
            return gate.Misfit is { } misfit ? $"The export has another build of the class. {misfit.Text} {WithoutClass}" : null;
        }
        catch (JsonException)
        {
            return $"The description of the class in the export is damaged, or is of a later release. {WithoutClass}";
        }
    }

    private sealed record Opened(string? Described, DataGate Gate, string? Misfit);
}
