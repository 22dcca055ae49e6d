using System.Collections;
using System.Reflection;
using System.Reflection.Emit;

namespace Csmr.Comparing;

/// <summary>Tells from the code of a class what its methods do with its instance fields.</summary>
internal sealed class ClassCode(Type type)
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // They keep the items of a collection, and their order.
    private static readonly string[] Copies =
        ["AsReadOnly", "AsEnumerable", "ToArray", "ToList", "ToHashSet", "ToImmutableArray", "ToImmutableList", "op_Implicit", ".ctor", "Empty"];

    private readonly Type[] _types = [.. ListBases(type)];

    public IEnumerable<FieldInfo> Fields => _types.SelectMany(static one => one.GetFields(Own));

    public IEnumerable<MethodInfo> Methods => _types.SelectMany(static one => one.GetMethods(Own));

    public IEnumerable<ConstructorInfo> Constructors => _types.SelectMany(static one => one.GetConstructors(Own));

    /// <summary>Whether a method uses a field, also by way of other methods of the class.</summary>
    public bool Uses(MethodBase method, FieldInfo field) => ListCode(method).Any(one => Names(one, field));

    public bool Sets(MethodBase method, FieldInfo field) => ListCode(method).Any(one => one.Code == OpCodes.Stfld && Names(one, field));

    /// <summary>
    /// Whether a field only keeps what can be computed again, as in <c>Sum =&gt; _sum ??= Lines.Sum()</c>. Other code may only reset it.
    /// </summary>
    public bool IsCache(FieldInfo field)
    {
        var writers = Methods.Where(method => Instructions.Read(method).Exists(one => one.Code == OpCodes.Stfld && Names(one, field)))
            .ToLookup(method => FillsCache(method, field));
        var stored = writers[false].SelectMany(ListStatements)
            .Where(statement => statement[^1].Code == OpCodes.Stfld && Names(statement[^1], field));
        return writers[true].Any() && stored.All(static statement => statement is [.., var value, _] && value.Is("ldnull", "ldc"));
    }

    /// <summary>Whether a constructor uses a field in one statement with a parameter. An initializer does not.</summary>
    public bool Fills(ConstructorInfo constructor, FieldInfo field) => ListFillings(constructor, field).Any();

    /// <summary>Lists those statements.</summary>
    public IEnumerable<List<Instruction>> ListFillings(ConstructorInfo constructor, FieldInfo field) => ListStatements(constructor)
        .Where(static statement => statement.Exists(static one => one.Is("ldarg") && one.Number > 0))
        .Where(statement => statement.Exists(
            one => Names(one, field) || (one.Operand is MethodBase called && IsOwn(called) && Uses(called, field))));

    /// <summary>Finds the field that a property only shows, as <c>Lines =&gt; _lines.AsReadOnly()</c> does; null if it computes.</summary>
    public FieldInfo? FindShown(PropertyInfo property)
    {
        var code = property.GetMethod is { } getter ? Instructions.Read(getter) : [];
        if (code.Select(static one => one.Operand).OfType<FieldInfo>().Distinct().ToArray() is not [{ IsStatic: false } field]
            || !Array.Exists(_types, one => one == field.DeclaringType))
        {
            return null;
        }

        var isCollection = field.FieldType != typeof(string) && typeof(IEnumerable).IsAssignableFrom(field.FieldType)
            && typeof(IEnumerable).IsAssignableFrom(property.PropertyType);
        var onlyPasses = code.TrueForAll(one => one.Operand is MethodBase called
            ? isCollection && Copies.Contains(called.Name) && !IsOfUser(called.DeclaringType!)
            : one.Code == OpCodes.Br_S || one.Is("ldarg.0", "ldfld", "ldloc", "stloc", "nop", "ret", "box")
                || (isCollection && one.Is("dup", "brtrue", "pop", "stfld"))); // _lines ??= []
        return onlyPasses && (isCollection || field.FieldType == property.PropertyType) ? field : null;
    }

    private static IEnumerable<List<Instruction>> ListStatements(MethodBase method)
    {
        var statement = new List<Instruction>();
        foreach (var instruction in Instructions.Read(method))
        {
            statement.Add(instruction);
            if (instruction.Is("stfld", "pop", "ret", "throw")
                || (instruction.Is("call") && Instructions.CountStack(instruction).Given == 0))
            {
                yield return statement;
                statement = [];
            }
        }
    }

    private static IEnumerable<Type> ListBases(Type? type) =>
        type is null || ValueComparison.IsOfDotNet(type) ? [] : [type, .. ListBases(type.BaseType)];

    // The compiler writes the classes of collection expressions into the user's assembly.
    private static bool IsOfUser(Type type) => !ValueComparison.IsOfDotNet(type) && type.Name[0] != '<';

    private static bool Names(Instruction instruction, FieldInfo field) =>
        instruction.Operand is FieldInfo named && named.HasSameMetadataDefinitionAs(field);

    // A getter such as _lines ??= [] computes nothing. It makes the place in which other methods store.
    private bool FillsCache(MethodInfo method, FieldInfo field)
    {
        var mayBeEmpty = !field.FieldType.IsValueType || Nullable.GetUnderlyingType(field.FieldType) is not null;
        return method.ReturnType != typeof(void) && method.GetParameters().Length == 0 && (method.IsSpecialName || mayBeEmpty)
            && ListCode(method).Any(one => one.Operand is FieldInfo { IsStatic: false } other && IsOwn(other) && !Names(one, field));
    }

    private bool IsOwn(MemberInfo member) => Array.Exists(_types, one => one == member.DeclaringType);

    // Lambdas and iterators are methods of nested types.
    private bool IsOfCompiler(MethodBase method) => method.DeclaringType is { Name: ['<', ..], DeclaringType: { } outer }
        && Array.Exists(_types, one => one.HasSameMetadataDefinitionAs(outer));

    private IEnumerable<Instruction> ListCode(MethodBase start)
    {
        var seen = new HashSet<MethodBase> { start };
        var open = new Stack<MethodBase>(seen);
        while (open.TryPop(out var method))
        {
            foreach (var instruction in Instructions.Read(method))
            {
                yield return instruction;
                ListRun(instruction).Where(seen.Add).ToList().ForEach(open.Push);
            }
        }
    }

    // A new object of the class has fields of its own.
    private MethodBase[] ListRun(Instruction instruction) => instruction.Operand switch
    {
        MethodBase called when IsOfCompiler(called) => called.IsConstructor ? called.DeclaringType!.GetMethods(Own) : [called],
        MethodInfo { IsVirtual: true } called when IsOwn(called) && instruction.Code != OpCodes.Call =>
            [.. Methods.Where(one => one.GetBaseDefinition().HasSameMetadataDefinitionAs(called.GetBaseDefinition()))],
        MethodBase called when IsOwn(called) && instruction.Code != OpCodes.Newobj => [called],
        _ => [],
    };
}
