using System.Reflection;
using System.Reflection.Emit;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Checks;

/// <summary>Tells from a class's code what it does with a field.</summary>
internal static class FieldUses
{
    private const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Whether one of the getters reads a field, also by way of other methods of its class.</summary>
    public static bool IsRead(FieldInfo field, IEnumerable<MethodBase> getters)
    {
        var (seen, open) = (new HashSet<MethodBase>(), new Stack<MethodBase>(getters));
        while (open.TryPop(out var method))
        {
            var code = seen.Add(method) ? Instructions.Read(method) : [];
            if (code.Exists(instruction => Names(instruction, field)))
            {
                return true;
            }

            var called = code.Select(static instruction => instruction.Operand).OfType<MethodBase>();
            called.Where(one => one.Module == field.Module).ToList().ForEach(open.Push);
        }

        return false;
    }

    /// <summary>
    /// Whether only constructors set a field, also by way of a private setter. A primary constructor's fields are not <c>readonly</c>.
    /// </summary>
    public static bool IsSetOnce(FieldInfo field)
    {
        if (field.IsInitOnly || !field.IsPrivate || Libraries.IsOfDotNet(field.Module.Assembly))
        {
            return field.IsInitOnly;
        }

        var code = ListMethods(field.DeclaringType!).ToDictionary(static method => method, Instructions.Read);
        return code.Where(method => Writes(method.Value, field)).All(writer => IsSetterOfConstructors(writer.Key));

        bool IsSetterOfConstructors(MethodInfo method) => method is { IsPrivate: true, IsSpecialName: true, IsVirtual: false }
            && !code.Values.Any(caller => caller.Exists(instruction => Names(instruction, method)));
    }

    // Lambdas and iterators are methods of nested types.
    private static IEnumerable<MethodInfo> ListMethods(Type type) =>
        type.GetMethods(Own).Concat(type.GetNestedTypes(Own).SelectMany(ListMethods));

    // Code also takes the address of a number to call one of its methods.
    private static bool Writes(List<Instruction> code, FieldInfo field) => code.Index().Any(one => Names(one.Item, field)
        && (one.Item.Code == OpCodes.Stfld
            || (one.Item.Code == OpCodes.Ldflda
                && !(code[one.Index + 1].Operand is MethodBase { IsStatic: false } && IsReadOnly(field.FieldType)))));

    private static bool IsReadOnly(Type type) =>
        type.IsDefined(typeof(System.Runtime.CompilerServices.IsReadOnlyAttribute), inherit: false);

    private static bool Names(Instruction instruction, MemberInfo member) =>
        instruction.Operand is MemberInfo named && named.HasSameMetadataDefinitionAs(member);
}
