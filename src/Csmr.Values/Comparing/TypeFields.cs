using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>Finds the members of a user's type by their declarations. It runs none of the type's code, and reads none.</summary>
internal static class TypeFields
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Lists the instance fields of a type and of its base classes, except those of .NET.</summary>
    public static FieldInfo[] ListFields(Type type) => [.. ListBases(type).SelectMany(static one => one.GetFields(Own))];

    /// <summary>The same for methods.</summary>
    public static IEnumerable<MethodInfo> ListMethods(Type type) => ListBases(type).SelectMany(static one => one.GetMethods(Own));

    /// <summary>The same for properties with a getter.</summary>
    public static IEnumerable<PropertyInfo> ListProperties(Type type) =>
        ListBases(type).SelectMany(static one => one.GetProperties(Own)).Where(static one => one.GetMethod is not null);

    /// <summary>Finds the field of a member by its name: the one that the compiler has made, or <c>_lines</c> for <c>Lines</c>.</summary>
    public static FieldInfo? FindNamed(Type type, ICustomAttributeProvider? member) => member is PropertyInfo property
        ? FindAutomatic(property) ?? Array.Find(ListFields(type), field => HasName(field, property) && CanHold(field, property))
        : member as FieldInfo;

    public static FieldInfo? FindAutomatic(PropertyInfo property) =>
        property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Own);

    public static bool IsCollection(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    /// <summary>Whether the value of a property fits into a field that is no member of the JSON itself.</summary>
    public static bool CanHold(FieldInfo field, PropertyInfo property) =>
        !field.IsPublic && (Plain(field.FieldType) == Plain(property.PropertyType)
            || (IsCollection(field.FieldType) && IsCollection(property.PropertyType)));

    /// <summary>Whether the serializer writes a member, and has no way to read it.</summary>
    public static bool IsOnlyWritten(JsonPropertyInfo member) => member is { Set: null, Get: not null, AssociatedParameter: null };

    /// <summary>Whether a reader may have a place for a member: a setter, or a field that is neither public nor automatic.</summary>
    public static bool MayBeKept(JsonPropertyInfo member) =>
        !IsOnlyWritten(member) || HiddenSetters.Find(member.AttributeProvider) is not null
        || (member.AttributeProvider is PropertyInfo property
            && Array.Exists(ListFields(member.DeclaringType), field => !IsAutomatic(field) && CanHold(field, property)));

    private static bool IsAutomatic(FieldInfo field) => field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal);

    private static IEnumerable<Type> ListBases(Type? type) =>
        type is null || ValueComparison.IsOfDotNet(type) ? [] : [type, .. ListBases(type.BaseType)];

    private static Type Plain(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    private static bool HasName(FieldInfo field, PropertyInfo property)
    {
        var name = ValueLoss.GetWrittenName(field);
        var bare = name is ['m', '_', ..] ? name[2..] : name.TrimStart('_');
        return !IsAutomatic(field) && bare.Equals(property.Name, StringComparison.OrdinalIgnoreCase);
    }
}
