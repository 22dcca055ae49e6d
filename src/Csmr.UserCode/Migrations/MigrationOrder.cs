using System.Text.Json;

namespace Csmr.UserCode.Migrations;

/// <summary>
/// An old state passes several migrations at once, in the class of today. If an editor has renamed a field in the first migration too,
/// that one reads the field before a later one has filled it from its old name.
/// </summary>
internal static class MigrationOrder
{
    /// <summary>Returns sentences with the advice; null if each migration finds what it reads.</summary>
    /// <param name="open">The migrations that the state needs.</param>
    /// <param name="state">The state.</param>
    public static string? FindEarlyRead(MigrationUse[] open, JsonElement state) => open.Length < 2 ? null : (
        from reader in open.Index().SkipLast(1)
        from field in reader.Item.Fields
        where !state.TryGetProperty(field.Name, out _) && reader.Item.Has(field, "ldfld")
        where !Array.Exists(open[..(reader.Index + 1)], one => one.Has(field, "stfld"))
        from filler in open[(reader.Index + 1)..]
        from member in filler.Migration.Taken
        where filler.MayChange(field) && state.TryGetProperty(member, out _)
        select $"{reader.Item.Migration.Title} reads {field.WrittenName}, but {filler.Migration.Title} fills it later from '{member}'. "
            + $"Move the code of the first into the second, behind the line that sets {field.WrittenName}.").FirstOrDefault();
}
