using System.Reflection;
using Csmr.States;
using Csmr.UserCode.Checks;

namespace Csmr.UserCode.Shapes;

/// <summary>
/// The code in the constructors that gives a field its initial value. It stands for that value where no single one exists: if the
/// initializer uses another member, or if no object can be made without stored values.
/// </summary>
/// <param name="Hash">Equal in two builds with the same code.</param>
/// <param name="UsesMembers">Whether it reads another parameter or field.</param>
internal sealed record InitialCode(string Hash, bool UsesMembers)
{
    /// <summary>Reads the code of a field of the assembly as it was compiled.</summary>
    public static InitialCode Of(FieldInfo field)
    {
        var name = StoredField.List(field.DeclaringType!).First(one => one.Field == field).WrittenName.TrimStart('_');
        var steps = new List<string>();
        var usesMembers = false;
        foreach (var constructor in field.DeclaringType!.GetConstructors(StoredField.Own).OrderBy(static one => one.MetadataToken))
        {
            if (constructor.GetParameters() is [var only] && only.ParameterType == field.DeclaringType)
            {
                continue;
            }

            foreach (var (instruction, text) in ListStatements(constructor, field, name))
            {
                var parameter = FindParameter(instruction, constructor);
                usesMembers |= instruction.Is("ldfld") || parameter?.Name!.Equals(name, StringComparison.OrdinalIgnoreCase) == false;
                steps.Add(parameter is null ? text : FormattableString.Invariant($"{parameter.Name} {parameter.DefaultValue}"));
            }
        }

        return new InitialCode(CodeText.Hash(steps), usesMembers);
    }

    // A statement begins behind the previous store, or behind the call of the base constructor.
    private static IEnumerable<(Instruction, string)> ListStatements(ConstructorInfo constructor, FieldInfo field, string name)
    {
        var found = new List<(Instruction, string)>();
        var statement = new List<(Instruction, string)>();
        foreach (var (instruction, text) in CodeText.List(constructor).Where(static one => !one.Instruction.Is("nop")))
        {
            var called = instruction.Is("call") ? instruction.Operand as MethodBase : null;
            var isStore = instruction.Is("stfld") || called?.Name is ".ctor" or ['s', 'e', 't', '_', ..];
            if (!isStore || instruction.Operand is not MemberInfo target || !IsOwn(target.DeclaringType!))
            {
                statement.Add((instruction, text));
                continue;
            }

            if (target.Name == field.Name || target.Name == $"set_{name}")
            {
                found.AddRange(statement);
            }

            statement.Clear();
        }

        return found;

        bool IsOwn(Type owner) => owner.Name == field.DeclaringType!.Name || owner == field.DeclaringType.BaseType;
    }

    private static ParameterInfo? FindParameter(Instruction instruction, ConstructorInfo constructor) =>
        instruction.Is("ldarg") ? constructor.GetParameters().ElementAtOrDefault(instruction.Number - 1) : null;
}
