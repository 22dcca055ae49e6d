using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace Csmr.UserCode.Checks;

/// <summary>An instruction of a method.</summary>
/// <param name="Offset">Its place in the method.</param>
/// <param name="Code">What it does.</param>
/// <param name="Operand">The method, field, type or text that it names; else null.</param>
internal readonly record struct Instruction(int Offset, OpCode Code, object? Operand);

/// <summary>Reads the intermediate language of a method.</summary>
internal static class Instructions
{
    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(static field => (OpCode)field.GetValue(null)!).ToDictionary(static code => code.Value);

    public static List<Instruction> Read(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var (ofType, ofMethod) = (method.DeclaringType?.GetGenericArguments(), method is MethodInfo ? method.GetGenericArguments() : null);
        var read = new List<Instruction>();
        for (var offset = 0; offset < bytes.Length;)
        {
            var code =
                Codes[bytes[offset] == OpCodes.Prefix1.Value ? BinaryPrimitives.ReadInt16BigEndian(bytes.AsSpan(offset)) : bytes[offset]];
            var rest = bytes.AsSpan(offset + code.Size);
            var token = rest.Length >= 4 ? BinaryPrimitives.ReadInt32LittleEndian(rest) : 0;
            read.Add(new Instruction(offset, code, code.OperandType switch
            {
                OperandType.InlineMethod or OperandType.InlineField or OperandType.InlineType =>
                    method.Module.ResolveMember(token, ofType, ofMethod),
                OperandType.InlineString => method.Module.ResolveString(token),
                _ => null,
            }));
            offset += code.Size + code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * token),
                _ => 4,
            };
        }

        return read;
    }

    /// <summary>Finds the constant text that a call gets as an argument; null if it is computed.</summary>
    /// <param name="method">The instructions.</param>
    /// <param name="call">The position of the call.</param>
    /// <param name="later">The number of arguments behind the wanted one.</param>
    public static string? FindText(List<Instruction> method, int call, int later)
    {
        for (var i = call - 1; i >= 0 && later >= 0; i--)
        {
            if (method[i].Code.FlowControl is not (FlowControl.Next or FlowControl.Call or FlowControl.Meta))
            {
                return null;
            }

            var (taken, given) = CountStack(method[i]);
            if (later < given)
            {
                return method[i].Operand as string;
            }

            later += taken - given;
        }

        return null;
    }

    private static (int Taken, int Given) CountStack(Instruction instruction)
    {
        var code = instruction.Code;
        if (instruction.Operand is not MethodBase called || code.StackBehaviourPop != StackBehaviour.Varpop)
        {
            return (Count(code.StackBehaviourPop), Count(code.StackBehaviourPush));
        }

        var isNew = code == OpCodes.Newobj;
        var hasResult = isNew || (called is MethodInfo { ReturnType: var result } && result != typeof(void));
        return (called.GetParameters().Length + (called.IsStatic || isNew ? 0 : 1), hasResult ? 1 : 0);

        // The names list the values: Pop0, Popi, Popi_popi.
        static int Count(StackBehaviour values) =>
            values is StackBehaviour.Pop0 or StackBehaviour.Push0 ? 0 : values.ToString().Split('_').Length;
    }
}
