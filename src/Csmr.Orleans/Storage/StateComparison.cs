using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.Comparing;

namespace Csmr.Providers;

/// <summary>
/// What must come back of a grain's state: the members with <c>[Id]</c>, and the public ones of records and of other classes.
/// </summary>
internal sealed class StateComparison : IComparisonRules
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly string[] Ignoring = ["JsonIgnoreAttribute", "IgnoreDataMemberAttribute", "NonSerializedAttribute"];

    private readonly ConcurrentDictionary<Type, FieldInfo[]> _fields = new();

    /// <summary>Finds the field that the compiler has made for a property.</summary>
    public static FieldInfo? FindField(PropertyInfo property) => property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Own);

    public IEnumerable<FieldInfo> ListFields(Type type) => _fields.GetOrAdd(type, static type => [.. Find(type)]);

    public bool IsOfLibrary(Type type) =>
        type.IsAssignableTo(typeof(GrainReference)) || type.Namespace?.StartsWith(nameof(Orleans), StringComparison.Ordinal) == true;

    public bool HasIdentity(object value) => false;

    public bool IsStatic(object value) => false;

    private static IEnumerable<FieldInfo> Find(Type? type)
    {
        if (type is null || ValueComparison.IsOfDotNet(type))
        {
            return type is not null && (type.IsValueType || type.IsAssignableTo(typeof(ITuple))) ? type.GetFields(Own) : [];
        }

        var members = type.GetMembers(Own).Where(static member => member is FieldInfo or PropertyInfo).ToArray();
        var parameters = type.GetConstructors().SelectMany(static one => one.GetParameters()).Select(static one => one.Name).ToArray();
        var hasIds = Array.Exists(members, static member => member.IsDefined(typeof(IdAttribute)));
        return members
            .Where(member => member.IsDefined(typeof(IdAttribute)) || (IsPublic(member) && (!hasIds || parameters.Contains(member.Name))))
            .Where(static member => !member.CustomAttributes.Any(static one => Ignoring.Contains(one.AttributeType.Name)))
            .Select(static member => member as FieldInfo ?? FindField((PropertyInfo)member))
            .OfType<FieldInfo>()
            .Concat(Find(type.BaseType));
    }

    private static bool IsPublic(MemberInfo member) => member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true };
}
