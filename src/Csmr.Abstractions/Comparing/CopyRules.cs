using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>What counts when a program compares a value that it sends with its copy: the fields that other code can observe.</summary>
internal sealed class CopyRules(JsonSerializerOptions contracts) : IComparisonRules
{
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Known = new();

    public bool ComparesOnlyJson => true;

    /// <summary>
    /// Lists the fields of a user's type that code outside it can observe, without caches and those with <c>[JsonIgnore]</c>.
    /// </summary>
    public static IEnumerable<FieldInfo> ListObserved(Type type)
    {
        var code = new ClassCode(type);
        var ignored = type.GetProperties().Where(HiddenFields.IsIgnored).Select(static one => $"get_{one.Name}");
        var readers = code.Methods.Where(one => IsReader(one) && !ignored.Contains(one.Name)).ToArray();
        return code.Fields
            .Where(field => !HiddenFields.IsLeftOutOnPurpose(field) && !code.IsCache(field))
            .Where(field => !field.IsPrivate || Array.Exists(readers, reader => code.Uses(reader, field)));
    }

    public IEnumerable<FieldInfo> ListFields(Type type) => Known.GetOrAdd(type, static type =>
        !ValueComparison.IsOfDotNet(type) ? [.. ListObserved(type)]
        : type.IsAssignableTo(typeof(ITuple)) || type.Name == typeof(KeyValuePair<,>).Name
            ? type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            : []);

    public bool IsOfLibrary(Type type) => contracts.GetTypeInfo(type).Kind == JsonTypeInfoKind.None;

    public bool HasIdentity(object value) => false;

    public bool IsStatic(object value) => false;

    // An explicit implementation of an interface is private and virtual. The methods that the compiler gives a record read each field.
    private static bool IsReader(MethodInfo method) =>
        method.ReturnType != typeof(void)
        && method is { IsPrivate: false, IsFamily: false } or { IsPrivate: true, IsVirtual: true }
        && (method.IsSpecialName
            || !(method.IsDefined(typeof(CompilerGeneratedAttribute)) || HiddenFields.IsEntity(method.DeclaringType!)));
}
