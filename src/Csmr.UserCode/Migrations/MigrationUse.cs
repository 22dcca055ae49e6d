using System.Reflection;
using Csmr.States;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Migrations;

/// <summary>What the code of a migration does with the fields of its class.</summary>
internal sealed class MigrationUse(MigrationMethod migration, List<MethodFacts> reached, StoredField[] fields)
{
    public MigrationMethod Migration => migration;

    /// <summary>The stored fields of the class.</summary>
    public StoredField[] Fields => fields;

    /// <summary>Lists those of a class, by number.</summary>
    public static MigrationUse[] List(EntityCode code)
    {
        StoredField[] fields = [.. StoredField.List(code.Written)];
        var all = MigrationMethods.List(code.Written).OrderBy(static one => one.Number);
        return [.. all.Select(one => new MigrationUse(one, code.Check.From(one.Method), fields))];
    }

    public bool Has(StoredField stored, params string[] codes) => Find(stored).Any(one => one.Is(codes));

    public string[] ListChanged() => [.. fields.Where(MayChange).Select(static one => one.Name)];

    public bool Touches(StoredField stored) => Find(stored).Any();

    public bool MayChange(StoredField stored) => MigrationRules.MayChange(reached, stored.Field);

    private IEnumerable<Instruction> Find(StoredField stored) =>
        reached.SelectMany(static facts => facts.Code).Where(one => one.Operand is FieldInfo field && field == stored.Field);
}
