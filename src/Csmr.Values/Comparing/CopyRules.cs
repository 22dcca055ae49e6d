using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>What counts when a program compares a value that it sends with its copy: the fields that other code can observe.</summary>
internal sealed class CopyRules(JsonSerializerOptions contracts) : IComparisonRules
{
    private readonly ConcurrentDictionary<Type, FieldInfo[]> _known = new();
    private readonly ConcurrentDictionary<Type, bool> _hideInText = new();

    public bool ComparesOnlyJson => true;

    public IEnumerable<FieldInfo> ListFields(Type type) => _known.GetOrAdd(type, static (type, rules) => rules.ListObserved(type), this);

    public bool LookAlike(object value, object copy) => !MayHideInText(value.GetType()) || value.ToString() == copy.ToString();

    public bool IsOfLibrary(Type type) => contracts.GetTypeInfo(type).Kind == JsonTypeInfoKind.None;

    public bool HasIdentity(object value) => false;

    public bool IsStatic(object value) => false;

    // An explicit implementation of an interface is private and virtual.
    private static bool IsForOthers(MethodInfo method) =>
        method is { IsPrivate: false, IsFamily: false } or { IsPrivate: true, IsVirtual: true };

    // The methods that the compiler gives a record read each field.
    private static bool Answers(MethodInfo method) => IsForOthers(method) && !method.IsSpecialName && method.ReturnType != typeof(void)
        && method.Name != nameof(ToString) && !method.IsDefined(typeof(CompilerGeneratedAttribute))
        && !HiddenFields.IsEntity(method.DeclaringType!);

    private bool MayHideInText(Type type) => _hideInText.GetOrAdd(type, static (type, rules) =>
        !HiddenFields.IsEntity(type)
        && TypeFields.ListFields(type).Except(rules.ListFields(type)).Any(field => !HiddenFields.IsLeftOut(type, field)), this);

    /// <summary>A private field is skipped if only the JSON and the text of its object can tell of it. Both are compared.</summary>
    private FieldInfo[] ListObserved(Type type)
    {
        if (ValueComparison.IsOfDotNet(type))
        {
            var isTuple = type.IsAssignableTo(typeof(ITuple)) || type.Name == typeof(KeyValuePair<,>).Name;
            return isTuple ? type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic) : [];
        }

        var seen = TypeFields.ListProperties(type).Where(static one => IsForOthers(one.GetMethod!) && !HiddenFields.IsIgnored(one))
            .ToArray();
        var named = seen.Select(one => TypeFields.FindNamed(type, one)).ToArray();
        var showsAll = IsOfLibrary(type) || TypeFields.ListMethods(type).Any(Answers)
            || Array.Exists(seen, one => !one.GetMethod!.IsPublic && TypeFields.FindNamed(type, one) is null);
        var kept = TypeFields.ListFields(type).Where(field => !HiddenFields.IsLeftOut(type, field));
        return [.. kept.Where(field => showsAll || !field.IsPrivate || named.Contains(field))];
    }
}
