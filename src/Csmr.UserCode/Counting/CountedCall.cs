using Mono.Cecil;
using Mono.Cecil.Cil;
using static Csmr.UserCode.Counting.AddedCode;

namespace Csmr.UserCode.Counting;

/// <summary>Makes the code that stands in the place of one call. .NET counts no steps itself, so its caller pays for it.</summary>
internal sealed class CountedCall(MethodBody body, AddedCode added, VariableDefinition meter, Instruction call)
{
    private readonly MethodReference _called = (MethodReference)call.Operand;

    private bool IsNew => call.OpCode == OpCodes.Newobj;

    private string Owner => _called.DeclaringType.Name;

    /// <summary>Holds the arguments while added code looks at them, or at the object below them on the stack.</summary>
    private VariableDefinition[] Arguments => field ??= [.. _called.Parameters.Select(one => AddLocal(body, Fill(one.ParameterType)))];

    /// <summary>Returns the code.</summary>
    /// <param name="hasPrefix">Whether the instruction before belongs to the call. Then nothing may stand between them.</param>
    public Instruction[] Rewrite(bool hasPrefix)
    {
        var price = IsNew ? Prices.OfNew(_called) : 0;
        if (_called.DeclaringType is ArrayType array)
        {
            return IsNew ? Before(ReserveAllDimensions(array)) : [call];
        }

        if (!Prices.IsOfDotNet(_called) || IsOfCompiler())
        {
            return [call, .. added.Spend(meter, Owner == "EntityContext" ? Prices.OfContext(_called) : price)];
        }

        var depth = Prices.DepthOf(_called);
        Instruction[] code = hasPrefix ? [call] : [.. Nest(depth), .. CountInput(), .. MakeSame() ?? CountArguments(), .. Nest(-depth)];
        return [.. code, .. CountResult(), .. added.Spend(meter, price + Prices.OfCall(_called))];
    }

    private bool IsOfCompiler() => Prices.IsOfDelegate(_called) || Owner == "RuntimeHelpers";

    private Instruction[] Nest(int depth) => depth == 0 ? [] : [Load(meter), Number(depth), added.Call(typeof(Meter), nameof(Meter.Nest))];

    private Instruction[]? MakeSame() => (Owner, _called.Name) switch
    {
        ("Regex", "IsMatch" or "Match" or "Matches" or "Count" or "Replace" or "Split" or "EnumerateMatches" or "EnumerateSplits") =>
            _called.HasThis ? Before([MayBeLinear(), Load(meter), added.Call(typeof(Regexes), nameof(Regexes.Choose))]) : MatchByInstance(),
        ("RegexRunner", "CheckTimeout") => SkipAtReplicas(),
        ("Debug" or "Trace", "Assert") => Before([Load(Arguments[0]), Load(meter), CallSame(nameof(SameResults.Assert))]),
        ("Debug" or "Trace", "Fail") => [Number(0), Load(meter), CallSame(nameof(SameResults.Assert)), call],
        ("ArrayPool`1", "Rent") or ("GC", "AllocateUninitializedArray") =>
            [.. CountArguments(), Op(OpCodes.Dup), Load(meter), CallSame(nameof(SameResults.Clear))],
        ("DateTime", "ToString") when _called.Parameters is [{ ParameterType.Name: "String" }, ..] => FormatInUtc(),
        (_, "AppendFormatted") when _called is GenericInstanceMethod { GenericArguments: [var shown] }
            && shown.FullName is "System.DateTime" or "System.Nullable`1<System.DateTime>"
            && _called.Parameters is [_, .., { ParameterType.Name: "String" }] =>
            Before([Load(Arguments[0]), Address(Arguments[^1]), Load(meter), CallInUtc(shown), Store(Arguments[0])]),
        _ => null,
    };

    private Instruction[] CountArguments()
    {
        if (Prices.FindSize(_called) is { } size)
        {
            return Before([Load(Arguments[size.Index]), .. added.Reserve(meter, Prices.BytesOfItem(_called))]);
        }

        if (_called.HasThis && !_called.DeclaringType.IsValueType && Prices.Grows(_called))
        {
            return Before(Look(nameof(Sizes.Check), Number(Prices.BytesOfItem(_called))));
        }

        return [call];
    }

    private Instruction[] CountInput()
    {
        if (Prices.OfEachItem(_called) is not (> 0 and var steps))
        {
            return [];
        }

        if (Owner == "MemoryExtensions" && _called is GenericInstanceMethod { GenericArguments: [var item] })
        {
            var walk = new GenericInstanceMethod(added.Import(typeof(Sizes), nameof(Sizes.WalkSpan))) { GenericArguments = { item } };
            return [Op(OpCodes.Dup), Instruction.Create(OpCodes.Ldc_R8, steps), Load(meter), Instruction.Create(OpCodes.Call, walk)];
        }

        var input = Owner == "List`1" ? Op(OpCodes.Dup) : Load(Arguments[0]);
        var skipped = _called.Name is "Insert" or "RemoveAt" ? Load(Arguments[0]) : Number(0);
        return
        [
            .. StoreArguments(),
            input, skipped, Instruction.Create(OpCodes.Ldc_R8, steps), Load(meter), added.Call(typeof(Sizes), nameof(Sizes.Walk)),
            .. Arguments.Select(Load),
        ];
    }

    private Instruction[] CountResult()
    {
        if (_called.Name.StartsWith("get_", StringComparison.Ordinal) || Prices.FindSize(_called) is not null)
        {
            return [];
        }

        return (IsNew ? _called.DeclaringType : _called.ReturnType) switch
        {
            { MetadataType: MetadataType.String } => Look(nameof(Sizes.NoteMade), Number(sizeof(char))),
            ArrayType array => Look(nameof(Sizes.NoteMade), Number(Prices.BytesOf(Fill(array.ElementType)))),
            GenericInstanceType { Name: "List`1" or "HashSet`1" or "Dictionary`2" } when _called.HasParameters =>
                Look(nameof(Sizes.NoteMade), Number(Prices.CopiedItem)),
            { FullName: "System.Numerics.BigInteger" } => Look(nameof(Sizes.NoteNumber)),
            GenericInstanceType items
                when (Owner, _called.Name) is ("Enumerable", "Range" or "Repeat" or "Sequence" or "InfiniteSequence") =>
                CountItems(Fill(items.GenericArguments[0])),
            _ => [],
        };
    }

    private Instruction[] CountItems(TypeReference item)
    {
        var count = new GenericInstanceMethod(added.Import(typeof(Sizes), nameof(Sizes.CountItems))) { GenericArguments = { item } };
        return [Load(meter), Instruction.Create(OpCodes.Call, count)];
    }

    private Instruction[] ReserveAllDimensions(ArrayType array) =>
    [
        Instruction.Create(OpCodes.Ldc_R8, 1.0),
        .. Arguments.SelectMany(static length => new[] { Load(length), Op(OpCodes.Conv_R8), Op(OpCodes.Mul) }),
        .. added.Reserve(meter, Prices.BytesOf(array.ElementType)),
    ];

    // Each static method has the input, the pattern, the arguments of the instance method, and then maybe options and a time-out.
    private Instruction[] MatchByInstance()
    {
        var options = Array.Find(Arguments, static one => one.VariableType.Name == "RegexOptions");
        var timeout = Array.Find(Arguments, static one => one.VariableType.Name == nameof(TimeSpan));
        var others = Array.FindAll(Arguments, one => one != Arguments[1] && one != options && one != timeout);
        var match = new MethodReference(_called.Name, _called.ReturnType, _called.DeclaringType) { HasThis = true };
        Array.ForEach(others, one => match.Parameters.Add(new(one.VariableType)));
        return
        [
            .. StoreArguments(),
            Load(Arguments[1]),
            options is null ? Number(0) : Load(options),
            timeout is null ? added.Call(typeof(Regexes), nameof(Regexes.NoTimeout)) : Load(timeout),
            MayBeLinear(), Load(meter), added.Call(typeof(Regexes), nameof(Regexes.Get)),
            .. others.Select(Load), Instruction.Create(OpCodes.Callvirt, match),
        ];
    }

    private Instruction MayBeLinear() => Number(_called.Name is "IsMatch" or "Count" || !added.ReadsCaptures ? 1 : 0);

    private Instruction[] SkipAtReplicas()
    {
        var end = Op(OpCodes.Nop);
        return
        [
            Load(meter), added.Call(typeof(Meter), nameof(Meter.IsReplicated)), Instruction.Create(OpCodes.Brfalse, call),
            Op(OpCodes.Pop), Instruction.Create(OpCodes.Br, end),
            call, end,
        ];
    }

    private Instruction[] FormatInUtc()
    {
        var time = AddLocal(body, body.Method.Module.ImportReference(typeof(DateTime)));
        return Before(
        [
            Instruction.Create(OpCodes.Ldobj, time.VariableType), Address(Arguments[0]), Load(meter), CallSame(nameof(SameResults.InUtc)),
            Store(time), Address(time),
        ]);
    }

    /// <summary>Runs code before the call, with the arguments in their variables.</summary>
    private Instruction[] Before(Instruction[] code) => [.. StoreArguments(), .. code, .. Arguments.Select(Load), call];

    private IEnumerable<Instruction> StoreArguments() => Enumerable.Reverse(Arguments).Select(Store);

    /// <summary>Shows the value on top of the stack to a method of <see cref="Sizes"/>.</summary>
    private Instruction[] Look(string method, params Instruction[] arguments) =>
        [Op(OpCodes.Dup), .. arguments, Load(meter), added.Call(typeof(Sizes), method)];

    private Instruction CallInUtc(TypeReference time) =>
        CallSame(time.IsGenericInstance ? nameof(SameResults.InUtcOrNull) : nameof(SameResults.InUtc));

    private Instruction CallSame(string method) => added.Call(typeof(SameResults), method);

    private TypeReference Fill(TypeReference type) => AddedCode.Fill(type, _called);
}
