using System.Reflection;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Csmr.UserCode.Counting;

/// <summary>
/// Lets a build that was compiled for .NET 10 or earlier compute with numbers and times as it did there. It changes a method after
/// <see cref="CountedMethod"/>, so each call keeps its price.
/// </summary>
internal static class Net10Code
{
    private static readonly string[] Owners =
        ["System.Convert", "System.Decimal", "System.Double", "System.Math", "System.MathF", "System.Numerics.BigInteger", "System.Single"];

    private static readonly Dictionary<string, MethodInfo> Replacements = typeof(Net10Numbers)
        .GetMethods(BindingFlags.Public | BindingFlags.Static)
        .ToDictionary(static method => Spell(method.Name, ListParameters(method)), StringComparer.Ordinal);

    /// <summary>Whether an entity's file was compiled for .NET 10 or earlier. Its libraries go by this file.</summary>
    public static bool IsOld(string path)
    {
        using var module = ModuleDefinition.ReadModule(path);
        return module.TypeSystem.CoreLibrary is AssemblyNameReference { Version.Major: <= 10 };
    }

    public static void Rewrite(Mono.Cecil.Cil.MethodBody body)
    {
        for (var at = body.Instructions.Count - 1; at >= 0; at--)
        {
            var written = body.Instructions[at];
            if (written.OpCode.Code is Code.Conv_I1 or Code.Conv_U1 or Code.Conv_I2 or Code.Conv_U2)
            {
                // (byte)300.0 was 44, and is 255 now. Jumps refer to the written instruction, so it stays the first one.
                body.Instructions.Insert(at + 1, Instruction.Create(written.OpCode));
                written.OpCode = OpCodes.Conv_I4;
            }
            else if (ParsesTime(written))
            {
                PrepareText(body, at);
            }
            else if (FindReplacement(written) is { } replacement)
            {
                written.OpCode = written.OpCode == OpCodes.Ldftn ? OpCodes.Ldftn : OpCodes.Call;
                written.Operand = body.Method.Module.ImportReference(replacement);
            }
        }
    }

    private static bool ParsesTime(Instruction written) => written.OpCode == OpCodes.Call && written.Operand is MethodReference
    {
        DeclaringType.FullName: "System.DateTime" or "System.DateTimeOffset" or "System.TimeOnly",
        Name: "Parse" or "TryParse" or "ParseExact" or "TryParseExact",
        Parameters: [{ ParameterType.FullName: "System.String" or "System.ReadOnlySpan`1<System.Char>" }, ..],
    };

    /// <summary>Passes the first argument of a call through <see cref="Net10Times"/>.</summary>
    private static void PrepareText(Mono.Cecil.Cil.MethodBody body, int at)
    {
        var written = body.Instructions[at];
        var called = (MethodReference)written.Operand;
        VariableDefinition[] others = [.. called.Parameters.Skip(1).Select(one => AddedCode.AddLocal(body, one.ParameterType))];
        var hasFormat = others is [{ VariableType.MetadataType: MetadataType.String }, ..];
        var name = called.Parameters[0].ParameterType.IsGenericInstance ? nameof(Net10Times.OfSpan) : nameof(Net10Times.OfString);
        Instruction[] code =
        [
            .. Enumerable.Reverse(others).Select(AddedCode.Store),
            hasFormat ? AddedCode.Load(others[0]) : AddedCode.Op(OpCodes.Ldnull),
            Instruction.Create(OpCodes.Call, body.Method.Module.ImportReference(typeof(Net10Times).GetMethod(name))),
            .. others.Select(AddedCode.Load),
            Instruction.Create(OpCodes.Call, called),
        ];
        written.OpCode = OpCodes.Nop;
        written.Operand = null;
        foreach (var (offset, added) in code.Index())
        {
            body.Instructions.Insert(at + 1 + offset, added);
        }
    }

    private static MethodInfo? FindReplacement(Instruction written)
    {
        if (written.Operand is not MethodReference called || written.OpCode == OpCodes.Ldtoken
            || !Owners.Contains(called.DeclaringType.FullName))
        {
            return null;
        }

        var name = called.Name switch
        {
            ".ctor" when called.DeclaringType.Name == nameof(Decimal) =>
                written.OpCode == OpCodes.Newobj ? nameof(Net10Numbers.ToDecimal) : nameof(Net10Numbers.Construct),
            "op_Explicit" or "CreateChecked" => $"To{called.ReturnType.Name}",
            _ => called.Name,
        };
        var parameters = called.Parameters.Select(one => AddedCode.Fill(one.ParameterType, called).FullName);
        return Replacements.GetValueOrDefault(Spell(name, parameters));
    }

    private static IEnumerable<string> ListParameters(MethodInfo method) =>
        method.GetParameters().Where(static one => !one.IsOut).Select(static one => one.ParameterType.FullName!);

    private static string Spell(string method, IEnumerable<string> parameters) => $"{method}({string.Join(',', parameters)})";
}
