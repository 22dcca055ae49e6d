using System.CodeDom.Compiler;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Csmr.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Checks;

/// <summary>What one method does, without the methods that it calls.</summary>
internal sealed class MethodFacts
{
    public List<MethodBase> Calls { get; } = [];

    /// <summary>One sentence for each thing that is not deterministic, with its cure.</summary>
    public List<string> Flaws { get; } = [];

    public List<RefusalDefinition> Refusals { get; } = [];

    /// <summary>The names that it gives to <see cref="EntityContext.CallLater"/>.</summary>
    public List<string> LaterCalls { get; } = [];

    /// <summary>The static fields of the user's code that it reads.</summary>
    public List<FieldInfo> Statics { get; } = [];

    /// <summary>Whether its result depends on the log entry: it uses the time or random numbers.</summary>
    public bool NeedsEntry { get; set; }
}

/// <summary>Follows the calls of an entity's methods through the user's assemblies. It stops at .NET and at trusted libraries.</summary>
internal sealed class ReachableCode(IReadOnlyCollection<string> trusted)
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Dictionary<(Module, int), MethodFacts> _facts = [];

    public static bool IsOfDotNet(Assembly assembly) => assembly.GetName().Name is { } name && IsOfDotNet(name);

    public static bool IsOfDotNet(string assembly) => assembly is "System" or "mscorlib" or "netstandard"
        || assembly.StartsWith("System.", StringComparison.Ordinal) || assembly.StartsWith("Microsoft.", StringComparison.Ordinal);

    /// <summary>Lists the methods of a type that code can reach through a base class or an interface.</summary>
    public static IEnumerable<MethodBase> ListVirtual(Type type) => type.GetMethods(Instance).Where(static method => method.IsVirtual);

    public List<MethodFacts> From(IEnumerable<MethodBase> methods)
    {
        var (reached, seen, open) = (new List<MethodFacts>(), new HashSet<MethodFacts>(), new Queue<MethodBase>(methods));
        while (open.TryDequeue(out var method))
        {
            if (!IsChecked(method))
            {
                continue;
            }

            // One look is enough for all instances of a generic method.
            var key = (method.Module, method.MetadataToken);
            var facts = _facts[key] = _facts.GetValueOrDefault(key) ?? Read(method);
            if (seen.Add(facts))
            {
                reached.Add(facts);
                facts.Calls.ForEach(open.Enqueue);
            }
        }

        return reached;
    }

    private bool IsChecked(MemberInfo member) =>
        !IsOfDotNet(member.Module.Assembly) && member.Module.Assembly != typeof(EntityContext).Assembly
        && !trusted.Contains(member.Module.Assembly.GetName().Name) && member.DeclaringType is { IsArray: false } type
        && type.GetCustomAttribute<GeneratedCodeAttribute>()?.Tool != "System.Text.RegularExpressions.Generator";

    private static MethodFacts Read(MethodBase method)
    {
        var facts = new MethodFacts();
        if (method.IsDefined(typeof(AsyncStateMachineAttribute)) || method.IsDefined(typeof(AsyncIteratorStateMachineAttribute)))
        {
            facts.Flaws.Add($"{Name(method)} is async. {ForbiddenMembers.NoThreads}");
            return facts;
        }

        if (method.Attributes.HasFlag(MethodAttributes.PinvokeImpl))
        {
            facts.Flaws.Add($"{Name(method)} is native code, which cannot be checked. Write it in C#.");
        }

        var instructions = Instructions.Read(method);
        for (var i = 0; i < instructions.Count; i++)
        {
            var (offset, code, operand) = instructions[i];
            var flaw = operand switch
            {
                MethodBase called => NoteCall(facts, method, called, instructions, i),
                FieldInfo { IsStatic: true } field => NoteStatic(facts, method, field, code),
                _ => null,
            };
            if (operand is Type { IsValueType: true } type)
            {
                facts.Calls.AddRange(ListVirtual(type));
            }

            if (flaw is not null)
            {
                facts.Flaws.Add($"{Name(method)}{(SourceLines.Find(method, offset) is { } line ? $" ({line})" : "")} uses {flaw}");
            }
        }

        return facts;
    }

    private static string? NoteCall(MethodFacts facts, MethodBase caller, MethodBase called, List<Instruction> instructions, int at)
    {
        facts.Calls.Add(called);
        if (called is { IsConstructor: true, DeclaringType: { } made })
        {
            facts.Calls.AddRange(ListVirtual(made));
            if (made == typeof(RefusedException) && Instructions.FindText(instructions, at, later: 1) is { } code)
            {
                facts.Refusals.Add(new(code, Instructions.FindText(instructions, at, later: 0) ?? "The message has the reason."));
                if (!RefusedException.IsCode(code))
                {
                    return $"the refusal code '{code}'. Use 1 to 64 letters, digits, dots, hyphens or underscores.";
                }
            }
        }
        else if (called.DeclaringType == typeof(EntityContext))
        {
            facts.NeedsEntry |= called.Name is "get_Now" or "get_Random" or nameof(EntityContext.NewGuid);
            if (called.Name == nameof(EntityContext.CallLater) && Instructions.FindText(instructions, at, later: 2) is { } later)
            {
                facts.LaterCalls.Add(later);
            }
        }

        return ForbiddenMembers.FindCure(called, caller) is { } cure ? $"{Name(called)}. {cure}" : null;
    }

    private static string? NoteStatic(MethodFacts facts, MethodBase user, FieldInfo field, OpCode code)
    {
        var owner = field.DeclaringType!;
        if (owner.TypeInitializer is { } initializer && owner.Name[0] != '<')
        {
            facts.Calls.Add(initializer);
            facts.Statics.AddRange(IsOfDotNet(owner.Assembly) ? [] : [field]);
        }

        // The compiler keeps delegates and constant arrays in such fields.
        var isConstant = owner.Name[0] == '<' || (field.IsInitOnly && !field.FieldType.IsAssignableTo(typeof(Random)));
        return isConstant || (user == owner.TypeInitializer && code == OpCodes.Stsfld)
            ? null
            : $"the static field {owner.Name}.{new StoredField(field).WrittenName}, which a restart loses. "
                + (field.IsInitOnly ? "Use Random of EntityContext." : "Make it an instance field, or make it readonly.");
    }

    // The compiler puts the name of the written method into angle brackets: that of a lambda, or that of an iterator's class.
    private static string Name(MethodBase method)
    {
        var (type, name) = (method.DeclaringType!, method.Name);
        for (; type.Name[0] == '<' && type.DeclaringType is { } outer; type = outer)
        {
            name = name[0] == '<' || type.Name[1] == '>' ? name : type.Name;
        }

        name = name[0] == '<' ? name[1..name.IndexOf('>')].TrimStart('<') : name;
        var owner = type.Name.Split('`')[0];
        return name switch
        {
            ".ctor" => $"new {owner}()",
            ".cctor" => $"A static initializer of {owner}",
            _ => $"{owner}.{(name.StartsWith("get_", StringComparison.Ordinal) ? name[4..] : name)}",
        };
    }
}
