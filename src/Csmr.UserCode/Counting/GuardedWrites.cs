using Mono.Cecil;
using Mono.Cecil.Cil;
using static Csmr.UserCode.Counting.AddedCode;

namespace Csmr.UserCode.Counting;

/// <summary>Makes the code that shows the target of a write to <see cref="SharedObjects"/>. The usual forms of a cache get none.</summary>
internal sealed class GuardedWrites(MethodBody body, AddedCode added, VariableDefinition meter)
{
    private readonly TypeSystem _types = body.Method.Module.TypeSystem;

    private readonly bool _looksKeysUp =
        body.Instructions.Any(static one => one.Operand is MethodReference { Name: "TryGetValue" or "ContainsKey" });

    private readonly HashSet<string> _testedForNull =
        [.. body.Instructions.Where(IsTestForNull).Select(static one => ((FieldReference)one.Operand).Name)];

    /// <summary>Returns the code that must run before an instruction.</summary>
    public Instruction[] Before(Instruction write)
    {
        if (body.Method is { IsConstructor: true, IsStatic: true } || write.Previous?.OpCode.OpCodeType == OpCodeType.Prefix
            || ListAboveTarget(write) is not { } types)
        {
            return [];
        }

        var above = Array.ConvertAll(types, type => AddLocal(body, type));
        return
        [
            .. Enumerable.Reverse(above).Select(Store),
            Op(OpCodes.Dup), Load(meter), added.Call(typeof(SharedObjects), nameof(SharedObjects.Guard)),
            .. above.Select(Load),
        ];
    }

    private static bool IsTestForNull(Instruction read)
    {
        if (read is not { OpCode.Code: Code.Ldfld or Code.Ldflda, Operand: FieldReference field })
        {
            return false;
        }

        var test = read.Next.OpCode == OpCodes.Dup ? read.Next.Next : read.Next;
        return field.FieldType.Name == "Nullable`1"
            || (!field.FieldType.IsValueType && (test.OpCode.FlowControl == FlowControl.Cond_Branch || test.OpCode == OpCodes.Ldnull));
    }

    /// <summary>Lists the types of the values that lie on the target; null if the instruction needs no guard.</summary>
    private TypeReference[]? ListAboveTarget(Instruction write) => (write.OpCode.Code, write.Operand) switch
    {
        (Code.Stfld, FieldReference field) when IsGuarded(field) => [Fill(field.FieldType, field)],
        (Code.Ldelema, _) when write.Next.OpCode == OpCodes.Dup => [_types.IntPtr], // as for +=
        (Code.Stelem_Any, TypeReference item) => [_types.IntPtr, item],
        (Code.Stelem_I1 or Code.Stelem_I2 or Code.Stelem_I4, _) => [_types.IntPtr, _types.Int32],
        (Code.Stelem_I8, _) => [_types.IntPtr, _types.Int64],
        (Code.Stelem_R4, _) => [_types.IntPtr, _types.Single],
        (Code.Stelem_R8, _) => [_types.IntPtr, _types.Double],
        (Code.Stelem_Ref, _) => [_types.IntPtr, _types.Object],
        (Code.Call or Code.Callvirt, MethodReference called) when IsGuarded(write, called) =>
            [.. called.Parameters.Skip(called.HasThis ? 0 : 1).Select(one => Fill(one.ParameterType, called))],
        _ => null,
    };

    // An iterator writes to its own fields when it is read.
    private bool IsGuarded(FieldReference field) =>
        !_testedForNull.Contains(field.Name) && !body.Method.Name.Contains("HashCode", StringComparison.Ordinal)
        && !field.DeclaringType.Name.Contains(">d", StringComparison.Ordinal)
        && !field.DeclaringType.IsValueType && field.DeclaringType.Namespace.Split('.')[0] != "System"
        && field.DeclaringType.Resolve() is { IsValueType: false, BaseType: not null } owner
        && !(body.Method.IsConstructor && owner == body.Method.DeclaringType);

    private bool IsGuarded(Instruction call, MethodReference called)
    {
        var owner = called.DeclaringType;
        var takesObject = (call.OpCode == OpCodes.Callvirt && Prices.IsOfDotNet(called))
            || owner.IsArray || owner.FullName == "System.Array"
            || (owner is GenericInstanceType { IsValueType: false } && called.HasThis && Prices.IsOfDotNet(called));
        var isCache = _looksKeysUp && owner.Name.Contains("Dictionary", StringComparison.Ordinal);
        return takesObject && !isCache && Checks.ChangingMembers.Has(called.Name);
    }
}
