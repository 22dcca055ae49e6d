using Csmr.States;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Migrations;

/// <summary>
/// Finds migrations that would lose a value. Each parameter gets its member as it is stored, and its field does not. That holds also if
/// an old state passes several migrations at once.
/// </summary>
internal sealed class MigrationLosses(EntityType type)
{
    /// <summary>Lists a sentence with its advice for each loss.</summary>
    public IEnumerable<string> List() =>
        type.MigrationUses.SelectMany((one, at) => one.Fields.Select(field => Find(one, type.MigrationUses[..at], field))).OfType<string>();

    private static string? Find(MigrationUse later, MigrationUse[] earlier, StoredField field)
    {
        var title = later.Migration.Title;
        var member = field.WrittenName;
        if (later.Migration.Taken.Contains(field.Name))
        {
            return Array.Find(earlier, one => one.Touches(field)) is { } first
                ? $"{title} takes '{field.Name}', but an old entity would not get what {first.Migration.Title} makes of it. "
                    + $"Use {member} in place of the parameter, or delete that migration when all entities have passed it."
                : later.MayChange(field) ? null
                : $"{title} takes '{field.Name}' out of the state, and does not set {member}. Set it, or use it in place of the parameter.";
        }

        // The member of the parameter may be younger than the entity.
        var overwrites = later.Migration.Taken.Any() && later.Has(field, "stfld") && !later.Has(field, "ldfld", "ldflda");
        return overwrites && Array.Find(earlier, one => one.Has(field, "stfld")) is { } lost
            ? $"{title} overwrites {member}, which {lost.Migration.Title} sets. An old entity may lack the member for its parameter. "
                + $"Keep the value then, as in '{member} = given ?? {member}'."
            : null;
    }
}
