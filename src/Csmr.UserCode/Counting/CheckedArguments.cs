using System.ComponentModel.DataAnnotations;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using CecilParameter = Mono.Cecil.ParameterDefinition;
using static Csmr.UserCode.Counting.AddedCode;

namespace Csmr.UserCode.Counting;

/// <summary>
/// Makes the code by which a method shows its arguments to <see cref="MethodRules"/>. Each method shows those that have a rule. A method
/// of an entity or of a class of operations also shows its objects, because their members may have rules.
/// </summary>
internal static class CheckedArguments
{
    /// <summary>Returns the code that must run first; none if no argument can have a rule.</summary>
    public static Instruction[] Write(MethodBody body, AddedCode added, VariableDefinition meter)
    {
        var method = body.Method;
        var isOwn = added.IsOwn(method) && !method.IsSpecialName;
        CecilParameter[] shown = [.. method.Parameters.Where(one => !method.IsConstructor && IsShown(one, method, isOwn))];
        if (shown.Length == 0)
        {
            return [];
        }

        var end = Op(OpCodes.Nop);
        return
        [
            Load(meter), added.Call(typeof(Meter), nameof(Meter.ChecksArguments)), Instruction.Create(OpCodes.Brfalse, end),
            .. shown.SelectMany(one => WriteCopy(one, method, added)),
            Instruction.Create(OpCodes.Ldtoken, method), Instruction.Create(OpCodes.Ldtoken, method.DeclaringType),
            .. WriteArray(method, shown),
            added.Call(typeof(MethodRules), nameof(MethodRules.Check)),
            end,
        ];
    }

    // The check runs a lazy sequence, so the method must get the items that were checked. A sequence without rules stays lazy.
    private static Instruction[] WriteCopy(CecilParameter parameter, MethodDefinition method, AddedCode added)
    {
        if (parameter.ParameterType is not GenericInstanceType { GenericArguments: [var item] } type
            || type.ElementType.FullName != typeof(IEnumerable<>).FullName || !(HasRule(method, parameter.Index) || HasRules(item, [])))
        {
            return [];
        }

        var copy = new GenericInstanceMethod(added.Import(typeof(MethodRules), nameof(MethodRules.Copy))) { GenericArguments = { item } };
        return
        [
            Instruction.Create(OpCodes.Ldarg, parameter), Instruction.Create(OpCodes.Call, copy),
            Instruction.Create(OpCodes.Starg, parameter),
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

    // A private method may be the inner loop of a call, so it pays only for types with rules. The lambdas of a method are a part of it.
    private static bool IsShown(CecilParameter parameter, MethodDefinition method, bool isOwn)
    {
        var type = GetValueType(parameter.ParameterType);
        var mayHaveRule = HasRule(parameter)
            || (isOwn && (method.IsPrivate ? method.Name[0] != '<' && HasRules(type, []) : method.IsVirtual || IsOfUser(type)));
        return mayHaveRule && !(parameter.IsOut && parameter.ParameterType.IsByReference) && CanBox(type);
    }

    // An override has the rules of the method that it overrides. The types of that one's parameters may be generic.
    private static bool HasRule(MethodDefinition method, int parameter) =>
        (method.IsVirtual ? CountedAssembly.ListUpwards(method.DeclaringType).SelectMany(static type => type.Methods) : [method])
        .Any(one => one.Name == method.Name && one.Parameters.Count == method.Parameters.Count && HasRule(one.Parameters[parameter]));

    private static bool HasRule(ICustomAttributeProvider place) => place.CustomAttributes.Any(static one => IsRule(one.AttributeType));

    /// <summary>Whether a type has a rule, or leads to one by its items or fields.</summary>
    private static bool HasRules(TypeReference type, HashSet<string> seen) => type switch
    {
        GenericInstanceType generic => generic.GenericArguments.Append(generic.ElementType).Any(one => HasRules(one, seen)),
        TypeSpecification other => HasRules(other.ElementType, seen),
        _ => !type.IsGenericParameter && !IsOfPlatform(type) && seen.Add(type.FullName)
            && type.Resolve() is { BaseType: { } above } own && !CountedAssembly.IsMarked(own)
            && (DeclaresRule(own) || HasRules(above, seen) || own.Fields.Any(field => !field.IsStatic && HasRules(field.FieldType, seen))),
    };

    private static bool DeclaresRule(TypeDefinition type) =>
        HasRule(type) || type.Fields.Any(HasRule) || type.Properties.Any(HasRule)
        || type.GetConstructors().SelectMany(static constructor => constructor.Parameters).Any(HasRule)
        || type.Interfaces.Any(static one => one.InterfaceType.FullName == typeof(IValidatableObject).FullName);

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
