using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Csmr.UserCode.Counting;

/// <summary>Makes the instructions by which one module calls the platform.</summary>
/// <param name="module">The module.</param>
/// <param name="ownTypes">The full names of the entities, of their base classes, and of the classes of operations.</param>
internal sealed class AddedCode(ModuleDefinition module, HashSet<string> ownTypes)
{
    private readonly Dictionary<(Type, string), MethodReference> _imported = [];

    public TypeReference MeterType { get; } = module.ImportReference(typeof(Meter));

    /// <summary>Whether the module reads all captures of a group of a regular expression.</summary>
    public bool ReadsCaptures { get; } = module.GetTypeReferences().Any(static type => type.Name == "CaptureCollection");

    public static Instruction Op(OpCode code) => Instruction.Create(code);

    public static Instruction Number(int value) => Instruction.Create(OpCodes.Ldc_I4, value);

    public static Instruction Load(VariableDefinition local) => Instruction.Create(OpCodes.Ldloc, local);

    public static Instruction Address(VariableDefinition local) => Instruction.Create(OpCodes.Ldloca, local);

    public static Instruction Store(VariableDefinition local) => Instruction.Create(OpCodes.Stloc, local);

    public static VariableDefinition AddLocal(MethodBody body, TypeReference type)
    {
        body.Variables.Add(new VariableDefinition(type));
        return body.Variables[^1];
    }

    /// <summary>Puts the type arguments of a method or a field into a type of its signature.</summary>
    public static TypeReference Fill(TypeReference type, MemberReference member) => type switch
    {
        _ when member.DeclaringType.IsArray => type,
        GenericParameter { Type: GenericParameterType.Method } one => ((GenericInstanceMethod)member).GenericArguments[one.Position],
        GenericParameter one when member.DeclaringType is GenericInstanceType owner => owner.GenericArguments[one.Position],
        GenericInstanceType generic =>
            generic.ElementType.MakeGenericInstanceType([.. generic.GenericArguments.Select(one => Fill(one, member))]),
        ArrayType array => Fill(array.ElementType, member).MakeArrayType(array.Rank),
        ByReferenceType reference => new ByReferenceType(Fill(reference.ElementType, member)),
        PointerType pointer => new PointerType(Fill(pointer.ElementType, member)),
        IModifierType modified => Fill(modified.ElementType, member),
        _ => type,
    };

    /// <summary>Whether an entity or a class of operations has a method.</summary>
    public bool IsOwn(MethodDefinition method) => ownTypes.Contains(method.DeclaringType.FullName);

    public MethodReference Import(Type owner, string method)
    {
        if (!_imported.TryGetValue((owner, method), out var imported))
        {
            imported = module.ImportReference(owner.GetMethod(method) ?? owner.GetProperty(method)!.GetMethod);
            _imported.Add((owner, method), imported);
        }

        return imported;
    }

    /// <summary>Calls a method, or reads a property.</summary>
    public Instruction Call(Type owner, string member) => Instruction.Create(OpCodes.Call, Import(owner, member));

    public Instruction[] Spend(VariableDefinition meter, long steps) =>
        steps == 0 ? [] : [Load(meter), Instruction.Create(OpCodes.Ldc_I8, steps), Call(typeof(Meter), nameof(Meter.Spend))];

    /// <summary>Takes a number of items from the stack.</summary>
    public Instruction[] Reserve(VariableDefinition meter, int itemBytes) =>
        [Op(OpCodes.Conv_R8), Number(itemBytes), Load(meter), Call(typeof(Sizes), nameof(Sizes.Reserve))];
}
