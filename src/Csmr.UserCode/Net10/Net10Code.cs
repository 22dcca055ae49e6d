using System.Reflection;
using Csmr.UserCode.Counting;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using MethodBody = Mono.Cecil.Cil.MethodBody;

namespace Csmr.UserCode.Net10;

/// <summary>Lets a build that was compiled for .NET 10 or earlier compute with numbers and times as it did there.</summary>
/// <remarks>
/// A log must replay as it ran, and .NET 11 gives other results for some casts and methods. So the copy of such a build calls a
/// replacement with the same name and parameters: from <see cref="Net10Numbers"/> and <see cref="Net10Complex"/> for known types, and from
/// <see cref="Net10Generics"/> for a call with type arguments or through an interface. A test calls each method of the types for numbers,
/// times and texts on a real .NET 10, and compares. In an entity, this runs after <see cref="CountedMethod"/>, so a call keeps its price.
/// </remarks>
internal static class Net10Code
{
    private static readonly string[] Owners =
    [
        "System.Convert", "System.Decimal", "System.Double", "System.Half", "System.Math", "System.MathF", "System.Numerics.BigInteger",
        "System.Numerics.Complex", "System.Single",
    ];

    private static readonly Dictionary<string, MethodInfo> Replacements =
        ListMethods(typeof(Net10Numbers), typeof(Net10Complex), typeof(Net10Base64)).ToDictionary(
            static method => Spell(method.Name, ListParameters(method)), StringComparer.Ordinal);

    private static readonly MethodInfo[] Generics = [.. ListMethods(typeof(Net10Generics))];

    /// <summary>Whether the file with the machines was compiled for .NET 10 or earlier. Its libraries go by this file.</summary>
    public static bool IsOld(string path)
    {
        using var module = ModuleDefinition.ReadModule(path);
        return module.TypeSystem.CoreLibrary is AssemblyNameReference { Version.Major: <= 10 };
    }

    public static void Rewrite(MethodBody body)
    {
        body.SimplifyMacros();
        for (var at = body.Instructions.Count - 1; at >= 0; at--)
        {
            var written = body.Instructions[at];
            if (written.OpCode.Code is Code.Conv_I1 or Code.Conv_U1 or Code.Conv_I2 or Code.Conv_U2)
            {
                // (byte)300.0 is 44 in .NET 10, and 255 in .NET 11. Jumps refer to the written instruction, so it stays the first one.
                body.Instructions.Insert(at + 1, Instruction.Create(written.OpCode));
                written.OpCode = OpCodes.Conv_I4;
            }
            else if (written.Operand is MethodReference called && written.OpCode != OpCodes.Ldtoken)
            {
                RewriteCall(body, written, called);
            }
        }
    }

    private static void RewriteCall(MethodBody body, Instruction written, MethodReference called)
    {
        var module = body.Method.Module;
        var prefix = written.Previous?.OpCode == OpCodes.Constrained ? written.Previous : null;
        var self = prefix?.Operand as TypeReference;
        if (Net10TimeCalls.ParsesText(written, called))
        {
            Net10TimeCalls.Rewrite(body, prefix ?? written, called, self ?? called.DeclaringType);
        }
        else if ((FindGeneric(module, written, called, self) ?? FindPlain(module, written, called) ?? FindUnion(module, written, called))
            is { } replacement)
        {
            written.OpCode = written.OpCode == OpCodes.Ldftn ? OpCodes.Ldftn : OpCodes.Call;
            written.Operand = replacement;
            prefix?.OpCode = OpCodes.Nop;
            prefix?.Operand = null;
        }
    }

    private static GenericInstanceMethod? FindGeneric(
        ModuleDefinition module, Instruction written, MethodReference called, TypeReference? self)
    {
        var owner = called.DeclaringType;
        var isOfNumber = !called.HasThis && (self is null ? Owners.Contains(owner.FullName) : owner.Namespace == "System.Numerics");
        var isConvertible = owner.FullName == "System.IConvertible" && self is not null && written.OpCode == OpCodes.Callvirt;
        if (!isConvertible && !(isOfNumber && (self is not null || called.IsGenericInstance)))
        {
            return null;
        }

        TypeReference[] types = [self ?? owner, .. (called as GenericInstanceMethod)?.GenericArguments ?? []];
        var count = called.Parameters.Count + (called.HasThis ? 1 : 0);
        var hasNoDigits = called is { Name: "Round", Parameters: [_, { ParameterType.Name: nameof(MidpointRounding) }] };
        if (hasNoDigits || Array.Find(Generics, one => one.Name == called.Name && one.GetParameters().Length == count) is not { } found)
        {
            return null;
        }

        var generic = new GenericInstanceMethod(module.ImportReference(found));
        Array.ForEach(types, generic.GenericArguments.Add);
        return generic;
    }

    private static MethodReference? FindPlain(ModuleDefinition module, Instruction written, MethodReference called)
    {
        var isConvertible = called.DeclaringType.FullName == "System.IConvertible" && written.OpCode == OpCodes.Callvirt;
        if (!isConvertible && !Owners.Contains(called.DeclaringType.FullName))
        {
            return null;
        }

        var name = called.Name switch
        {
            ".ctor" when called.DeclaringType.Name == nameof(Decimal) =>
                written.OpCode == OpCodes.Newobj ? nameof(Net10Numbers.ToDecimal) : nameof(Net10Numbers.Construct),
            "op_Explicit" => $"To{called.ReturnType.Name}",
            "op_Multiply" => nameof(Net10Complex.Multiply),
            "op_Division" => nameof(Net10Complex.Divide),
            _ => called.Name,
        };
        IEnumerable<TypeReference> target = isConvertible ? [called.DeclaringType] : [];
        var parameters = target.Concat(called.Parameters.Select(static one => one.ParameterType))
            .Where(static one => !one.IsByReference).Select(static one => one.Name);
        return Replacements.TryGetValue(Spell(name, parameters), out var found) ? module.ImportReference(found) : null;
    }

    private static GenericInstanceMethod? FindUnion(ModuleDefinition module, Instruction written, MethodReference called) =>
        written.OpCode == OpCodes.Callvirt && written.Previous?.OpCode != OpCodes.Constrained && called.Name == nameof(ISet<>.UnionWith)
        && called.DeclaringType is GenericInstanceType { Namespace: "System.Collections.Generic", Name: "HashSet`1" or "ISet`1" } set
            ? new(module.ImportReference(typeof(Net10Generics).GetMethod(called.Name))) { GenericArguments = { set.GenericArguments[0] } }
            : null;

    private static IEnumerable<MethodInfo> ListMethods(params Type[] owners) =>
        owners.SelectMany(static owner => owner.GetMethods(BindingFlags.Public | BindingFlags.Static));

    private static IEnumerable<string> ListParameters(MethodInfo method) =>
        method.GetParameters().Where(static one => !one.IsOut).Select(static one => one.ParameterType.Name);

    private static string Spell(string method, IEnumerable<string> parameters) => $"{method}({string.Join(',', parameters)})";
}
