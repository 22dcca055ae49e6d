using Csmr.UserCode.Counting;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Csmr.UserCode.Net10;

/// <summary>Passes the text of each call that may parse a time through <see cref="Net10Times"/>.</summary>
internal static class Net10TimeCalls
{
    public static bool ParsesText(Instruction written, MethodReference called) => written.OpCode == OpCodes.Call
        && called.Parameters is [{ ParameterType.FullName: "System.String" or "System.ReadOnlySpan`1<System.Char>" }, ..]
        && called.DeclaringType.GetElementType().FullName switch
        {
            "System.DateTime" or "System.DateTimeOffset" or "System.DateOnly" or "System.TimeOnly" =>
                called.Name is "Parse" or "TryParse" or "ParseExact" or "TryParseExact",
            "System.IParsable`1" or "System.ISpanParsable`1" => true,
            "System.Convert" or "System.Xml.XmlConvert" => called.Name is "ToDateTime" or "ToDateTimeOffset",
            _ => false,
        };

    /// <summary>Adds code before a call.</summary>
    /// <param name="body">The method that makes the call.</param>
    /// <param name="first">The call, or its prefix.</param>
    /// <param name="called">The method that parses.</param>
    /// <param name="parsed">The type whose method it is.</param>
    public static void Rewrite(MethodBody body, Instruction first, MethodReference called, TypeReference parsed)
    {
        VariableDefinition[] others =
            [.. called.Parameters.Skip(1).Select(one => AddedCode.AddLocal(body, AddedCode.Fill(one.ParameterType, called)))];
        var name = called.Parameters[0].ParameterType.IsGenericInstance ? nameof(Net10Times.OfSpan) : nameof(Net10Times.OfString);
        var prepare = new GenericInstanceMethod(Import(body, name));
        prepare.GenericArguments.Add(called.Name.StartsWith("To", StringComparison.Ordinal) ? called.ReturnType : parsed);
        var same = AddedCode.Op(OpCodes.Nop);
        same.OpCode = first.OpCode;
        same.Operand = first.Operand;
        Instruction[] code =
        [
            .. Enumerable.Reverse(others).Select(AddedCode.Store),
            .. LoadFormats(body, others.FirstOrDefault()),
            Instruction.Create(OpCodes.Call, prepare),
            .. others.Select(AddedCode.Load),
            same,
        ];

        // Jumps refer to the written instruction, so it stays the first one.
        first.OpCode = OpCodes.Nop;
        first.Operand = null;
        var at = body.Instructions.IndexOf(first);
        foreach (var (offset, added) in code.Index())
        {
            body.Instructions.Insert(at + 1 + offset, added);
        }
    }

    private static Instruction[] LoadFormats(MethodBody body, VariableDefinition? second) => second?.VariableType.FullName switch
    {
        "System.String" or "System.String[]" => [AddedCode.Load(second)],
        "System.ReadOnlySpan`1<System.Char>" =>
            [AddedCode.Load(second), Instruction.Create(OpCodes.Call, Import(body, nameof(Net10Times.CopyFormat)))],
        _ => [AddedCode.Op(OpCodes.Ldnull)],
    };

    private static MethodReference Import(MethodBody body, string method) =>
        body.Method.Module.ImportReference(typeof(Net10Times).GetMethod(method));
}
