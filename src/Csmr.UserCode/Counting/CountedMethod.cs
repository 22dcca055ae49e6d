using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using static Csmr.UserCode.Counting.AddedCode;

namespace Csmr.UserCode.Counting;

/// <summary>Adds the calls of the <see cref="Meter"/> to one method.</summary>
internal sealed class CountedMethod
{
    // A loop counts its rounds in a local variable, which costs next to nothing.
    private const int RoundsAtOnce = 1024;

    // Otherwise a first call may run all its steps in slow code that collects a profile.
    private const MethodImplAttributes OptimizedAtOnce =
        (MethodImplAttributes)System.Reflection.MethodImplAttributes.AggressiveOptimization;

    private readonly MethodBody _body;
    private readonly AddedCode _added;
    private readonly VariableDefinition _meter;
    private readonly VariableDefinition _depth;
    private readonly VariableDefinition _rounds;
    private readonly GuardedWrites _writes;

    private CountedMethod(MethodDefinition method, AddedCode added)
    {
        _body = method.Body;
        _added = added;
        _meter = AddLocal(_body, added.MeterType);
        _depth = AddLocal(_body, method.Module.TypeSystem.Int32);
        _rounds = AddLocal(_body, method.Module.TypeSystem.Int32);
        _writes = new GuardedWrites(_body, added, _meter);
    }

    public static void Rewrite(MethodDefinition method, AddedCode added)
    {
        if (!IsPlainGetter(method))
        {
            new CountedMethod(method, added).Rewrite();
        }
    }

    private static bool IsPlainGetter(MethodDefinition method) =>
        method.IsSpecialName && method.Body.Instructions.All(static one => one.OpCode.Code is Code.Ldarg_0 or Code.Ldfld or Code.Ret);

    private static bool JumpsBack(Instruction jump) => jump.Operand switch
    {
        Instruction target => target.Offset <= jump.Offset,
        Instruction[] targets => Array.Exists(targets, target => target.Offset <= jump.Offset),
        _ => false,
    };

    private void Rewrite()
    {
        // With [SkipLocalsInit], a method would read what an earlier one has left on the stack.
        _body.InitLocals = true;
        _body.SimplifyMacros();
        for (var at = _body.Instructions.Count - 1; at >= 0; at--)
        {
            Rewrite(at);
        }

        foreach (var handler in _body.ExceptionHandlers)
        {
            Guard(handler);
        }

        Insert(0, CheckedArguments.Write(_body, _added, _meter));
        Insert(0, [Call(nameof(Meter.Enter)), Store(_meter), Load(_meter), Call(nameof(Meter.Depth)), Store(_depth)]);
        if (_body.Method is { IsConstructor: true, IsStatic: true })
        {
            CountApart();
        }
    }

    private void Rewrite(int at)
    {
        var written = _body.Instructions[at];
        var same = Op(OpCodes.Nop);
        same.OpCode = written.OpCode;
        same.Operand = written.Operand;
        Instruction[] code = written.OpCode.Code switch
        {
            Code.Ret => [Load(_meter), Load(_depth), Load(_rounds), Call(nameof(Meter.Leave)), same],
            Code.Leave => [Load(_meter), Load(_depth), Call($"set_{nameof(Meter.Depth)}"), same],
            Code.Tail => [Op(OpCodes.Nop)],
            Code.Localloc => [Op(OpCodes.Dup), Load(_meter), Call(nameof(Meter.TakeStack)), same],
            Code.Newarr when !IsKeptByCompiler(written) =>
                [Op(OpCodes.Dup), .. _added.Reserve(_meter, Prices.BytesOf((TypeReference)written.Operand)), same],
            Code.Call or Code.Callvirt or Code.Newobj =>
                new CountedCall(_body, _added, _meter, same).Rewrite(hasPrefix: written.Previous?.OpCode == OpCodes.Constrained),
            _ => [same],
        };
        code = [.. _writes.Before(written), .. code];
        if (JumpsBack(written))
        {
            code = [.. CountRound(code[0]), .. code];
            _body.Method.ImplAttributes |= OptimizedAtOnce;
        }

        // Jumps, handlers and line numbers refer to the written instruction, so it becomes the first one.
        written.OpCode = code[0].OpCode;
        written.Operand = code[0].Operand;
        Insert(at + 1, code[1..]);
    }

    // The compiler makes a constant array at its first use: ldsfld, dup, brtrue, pop, ldc, newarr.
    private static bool IsKeptByCompiler(Instruction made) =>
        made.Previous?.Previous?.Previous?.Previous?.Previous is { OpCode.Code: Code.Ldsfld, Operand: FieldReference field }
        && field.DeclaringType.Name == "<PrivateImplementationDetails>";

    private Instruction[] CountRound(Instruction next) =>
    [
        Load(_rounds), Number(1), Op(OpCodes.Add), Store(_rounds),
        Load(_rounds), Number(RoundsAtOnce), Instruction.Create(OpCodes.Blt, next),
        Number(0), Store(_rounds), .. _added.Spend(_meter, RoundsAtOnce),
    ];

    // After a limit, no handler runs. It could go on with the call, or throw again at each level of a recursion.
    private void Guard(ExceptionHandler handler)
    {
        var start = handler.HandlerStart;
        if (handler.HandlerType is ExceptionHandlerType.Finally or ExceptionHandlerType.Fault)
        {
            handler.HandlerStart = Prepend(
                start, [Load(_meter), Call(nameof(Meter.IsOver)), Instruction.Create(OpCodes.Brfalse, start), Op(OpCodes.Endfinally)]);
            return;
        }

        handler.HandlerStart = Prepend(start, [Load(_meter), Call(nameof(Meter.BeginCatch))]);
        if (handler.CatchType is not { } caught)
        {
            handler.FilterStart = Prepend(handler.FilterStart, [Op(OpCodes.Dup), Load(_meter), Call(nameof(Meter.BeginFilter))]);
            return;
        }

        handler.HandlerStart = Prepend(handler.HandlerStart, [Instruction.Create(OpCodes.Castclass, caught)]);
        handler.FilterStart = Prepend(
            handler.HandlerStart,
            [Instruction.Create(OpCodes.Isinst, caught), Load(_meter), Call(nameof(Meter.MayCatch)), Op(OpCodes.Endfilter)]);
        handler.HandlerType = ExceptionHandlerType.Filter;
        handler.CatchType = null;

        // The JIT inlines no method with a catch. With a filter it would, and it may need exponential time for nested handlers.
        _body.Method.NoInlining = true;
    }

    /// <summary>Puts the whole method into <c>using (Meter.BeginInitializer())</c>.</summary>
    private void CountApart()
    {
        var own = AddLocal(_body, _added.MeterType);
        var end = Op(OpCodes.Ret);
        foreach (var exit in _body.Instructions.Where(static one => one.OpCode == OpCodes.Ret))
        {
            exit.OpCode = OpCodes.Leave;
            exit.Operand = end;
        }

        var dispose = Prepend(start: null, [Load(own), Call(nameof(Meter.Dispose)), Op(OpCodes.Endfinally), end]);
        _body.ExceptionHandlers.Add(new ExceptionHandler(ExceptionHandlerType.Finally)
        {
            TryStart = _body.Instructions[0],
            TryEnd = dispose,
            HandlerStart = dispose,
            HandlerEnd = end,
        });
        Insert(0, [Call(nameof(Meter.BeginInitializer)), Store(own)]);
    }

    /// <summary>Adds code outside the blocks that end at an instruction, or at the end of the method. Returns its start.</summary>
    private Instruction Prepend(Instruction? start, Instruction[] code)
    {
        Insert(start is null ? _body.Instructions.Count : _body.Instructions.IndexOf(start), code);
        foreach (var handler in _body.ExceptionHandlers)
        {
            handler.TryEnd = handler.TryEnd == start ? code[0] : handler.TryEnd;
            handler.HandlerEnd = handler.HandlerEnd == start ? code[0] : handler.HandlerEnd;
        }

        return code[0];
    }

    private void Insert(int at, Instruction[] code)
    {
        for (var i = 0; i < code.Length; i++)
        {
            _body.Instructions.Insert(at + i, code[i]);
        }
    }

    private Instruction Call(string member) => _added.Call(typeof(Meter), member);
}
