using System.ComponentModel.DataAnnotations;
using Mono.Cecil;
using Mono.Cecil.Cil;
using CecilParameter = Mono.Cecil.ParameterDefinition;
using static Csmr.UserCode.Counting.AddedCode;

namespace Csmr.UserCode.Counting;

/// <summary>
/// Makes the code by which a method shows its arguments to <see cref="MethodRules"/>. Each method shows those that have a rule. A method
/// that an entity or a class of operations offers also shows its objects, because their members may have rules.
/// </summary>
internal static class CheckedArguments
{
    /// <summary>Returns the code that must run first; none if no argument can have a rule.</summary>
    public static Instruction[] Write(MethodBody body, AddedCode added, VariableDefinition meter)
    {
        var method = body.Method;
        var isOffered = added.OwnMethods.Contains(method) && !method.IsPrivate && !method.IsSpecialName;
        CecilParameter[] shown = [.. method.Parameters.Where(one => !method.IsConstructor && IsShown(one, isOffered, method.IsVirtual))];
        if (shown.Length == 0)
        {
            return [];
        }

        var end = Op(OpCodes.Nop);
        return
        [
            Load(meter), added.Call(typeof(Meter), nameof(Meter.ChecksArguments)), Instruction.Create(OpCodes.Brfalse, end),
            Instruction.Create(OpCodes.Ldtoken, method), Instruction.Create(OpCodes.Ldtoken, method.DeclaringType),
            .. WriteArray(method, shown),
            added.Call(typeof(MethodRules), nameof(MethodRules.Check)),
            end,
        ];
    }

    private static IEnumerable<Instruction> WriteArray(MethodDefinition method, CecilParameter[] shown) =>
    [
        Number(method.Parameters.Count), Instruction.Create(OpCodes.Newarr, method.Module.TypeSystem.Object),
        .. shown.SelectMany(WriteItem),
    ];

    private static Instruction[] WriteItem(CecilParameter parameter)
    {
        var type = GetValueType(parameter.ParameterType);
        Instruction[] read = type == parameter.ParameterType ? [] : [Instruction.Create(OpCodes.Ldobj, type)];
        return
        [
            Op(OpCodes.Dup), Number(parameter.Index), Instruction.Create(OpCodes.Ldarg, parameter), .. read,
            Instruction.Create(OpCodes.Box, type), Op(OpCodes.Stelem_Ref),
        ];
    }

    // An override has the rules of the method that it overrides.
    private static bool IsShown(CecilParameter parameter, bool isOffered, bool isVirtual)
    {
        var type = GetValueType(parameter.ParameterType);
        var mayHaveRule = parameter.CustomAttributes.Any(static one => IsRule(one.AttributeType))
            || (isOffered && (isVirtual || IsOfUser(type)));
        return mayHaveRule && !(parameter.IsOut && parameter.ParameterType.IsByReference) && CanBox(type);
    }

    private static TypeReference GetValueType(TypeReference type) => type switch
    {
        IModifierType { ElementType: ByReferenceType reference } => reference.ElementType,
        ByReferenceType reference => reference.ElementType,
        _ => type,
    };

    private static bool IsRule(TypeReference attribute) => attribute.Namespace == typeof(ValidationAttribute).Namespace
        || (!IsOfPlatform(attribute) && attribute.Resolve()?.BaseType is { } above && IsRule(above));

    private static bool IsOfPlatform(TypeReference type) =>
        type.GetElementType().FullName.Split('.') is ["System" or "Microsoft", _, ..] or ["Csmr", "Entities", _];

    private static bool IsOfUser(TypeReference type) => type switch
    {
        ArrayType array => IsOfUser(array.ElementType),
        GenericInstanceType generic => !IsOfPlatform(generic) || generic.GenericArguments.Any(IsOfUser),
        _ => !IsOfPlatform(type),
    };

    // The types of .NET are not at hand, so only those of its structs count that can be arguments of a call.
    private static bool CanBox(TypeReference type) => type switch
    {
        PointerType or FunctionPointerType or IModifierType => false,
        GenericParameter generic => !generic.Attributes.HasFlag(GenericParameterAttributes.AllowByRefLikeConstraint),
        { IsValueType: false } or { IsPrimitive: true } => type.MetadataType != MetadataType.TypedByReference,
        _ when IsOfPlatform(type) => type.Name.Split('`')[0] is "Decimal" or "Guid" or "DateTime" or "DateTimeOffset" or "DateOnly"
            or "TimeOnly" or "TimeSpan" or "DayOfWeek" or "Nullable" or "ValueTuple" or "ImmutableArray" or "KeyValuePair" or "JsonElement"
            or "BigInteger" or "Int128" or "UInt128" or "Half",
        _ => type.Resolve() is { BaseType: not null } own
            && own.CustomAttributes.All(static one => one.AttributeType.Name != "IsByRefLikeAttribute"),
    };
}
