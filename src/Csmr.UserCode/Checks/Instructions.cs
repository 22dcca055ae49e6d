using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace Csmr.UserCode.Checks;

/// <summary>An instruction of a method.</summary>
/// <param name="Offset">Its place in the method.</param>
/// <param name="Code">What it does.</param>
/// <param name="Operand">The method, field, type or text that it names; else null.</param>
internal readonly record struct Instruction(int Offset, OpCode Code, object? Operand)
{
    /// <summary>Its constant, or the number of its variable.</summary>
    public int Number { get; init; }

    /// <summary>The offsets to which it may jump.</summary>
    public int[] Targets { get; init; } = [];

    /// <summary>Whether its name begins with one of these. So <c>ldloc</c> also finds <c>ldloc.0</c> and <c>ldloca</c>.</summary>
    public bool Is(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (Code.Name?.StartsWith(name, StringComparison.Ordinal) == true)
            {
                return true;
            }
        }

        return false;
    }
}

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
            var instruction = new Instruction(offset, code, code.OperandType switch
            {
                OperandType.InlineMethod or OperandType.InlineField or OperandType.InlineType or OperandType.InlineTok =>
                    method.Module.ResolveMember(token, ofType, ofMethod),
                OperandType.InlineString => method.Module.ResolveString(token),
                _ => null,
            });
            offset += code.Size + code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * token),
                _ => 4,
            };
            read.Add(instruction with { Number = ReadNumber(code, rest, token), Targets = ReadTargets(code, rest, token, next: offset) });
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

    public static (int Taken, int Given) CountStack(Instruction instruction)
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

    private static int ReadNumber(OpCode code, ReadOnlySpan<byte> operand, int whole) => code.OperandType switch
    {
        OperandType.ShortInlineVar => operand[0],
        OperandType.ShortInlineI => (sbyte)operand[0],
        OperandType.InlineVar => BinaryPrimitives.ReadUInt16LittleEndian(operand),
        OperandType.InlineNone => code.Name is [.., '.', >= '0' and <= '9' and var digit] ? digit - '0' : -1,
        _ => whole,
    };

    private static int[] ReadTargets(OpCode code, ReadOnlySpan<byte> operand, int whole, int next) => code.OperandType switch
    {
        OperandType.ShortInlineBrTarget => [next + (sbyte)operand[0]],
        OperandType.InlineBrTarget => [next + whole],
        OperandType.InlineSwitch =>
            [.. operand.Slice(4, 4 * whole).ToArray().Chunk(4).Select(step => next + BinaryPrimitives.ReadInt32LittleEndian(step))],
        _ => [],
    };
}
