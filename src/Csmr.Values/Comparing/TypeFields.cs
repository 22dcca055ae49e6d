using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>The field that a property shows.</summary>
/// <param name="Field">The field.</param>
/// <param name="IsSure">False if the property copies the items, or could not be tried. It may then leave some out.</param>
internal sealed record ShownField(FieldInfo Field, bool IsSure);

/// <summary>The instance fields of a user's type, and the properties that show them.</summary>
/// <remarks>
/// A property shows a field if it gives back what the field holds, as <c>Lines =&gt; _lines.AsReadOnly()</c> does. That is tried on a blank
/// object, with two <see cref="FieldSamples"/>, while all other fields hold the other sample. So the answer depends on what the getter
/// does, and not on its instructions, which a coverage tool changes. If a field has no sample, its name or its type decides.
/// </remarks>
internal sealed class TypeFields
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<Type, TypeFields> Known = [];

    private readonly Type _type;
    private readonly Dictionary<string, ShownField> _shown = new(StringComparer.Ordinal);

    private TypeFields(Type type)
    {
        _type = type;
        All = ListFields(type);
        Properties = [.. ListBases(type).SelectMany(static one => one.GetProperties(Own)).DistinctBy(static one => one.Name)
            .Where(static one => one.GetMethod is not null && one.GetIndexParameters().Length == 0)];
        var pairs =
            from property in Properties
            from field in ListCandidates(property)
            let shown = IsBehind(field, property) ? new ShownField(field, IsSure: true) : Try(property, field)
            where shown is not null
            orderby shown.IsSure descending, HasName(field, property) descending
            select (property.Name, Shown: shown);

        // A copy may be a filter of what another property shows whole.
        foreach (var (name, shown) in pairs)
        {
            if (shown.IsSure || !_shown.Values.Any(other => other.Field == shown.Field))
            {
                _shown.TryAdd(name, shown);
            }
        }
    }

    public FieldInfo[] All { get; }

    /// <summary>The properties with a getter, also those that are not public.</summary>
    public PropertyInfo[] Properties { get; }

    public static TypeFields Of(Type type) => Known.GetValue(type, static type => new TypeFields(type));

    /// <summary>Lists the instance fields of a type and of its base classes, except those of .NET.</summary>
    public static FieldInfo[] ListFields(Type type) => [.. ListBases(type).SelectMany(static one => one.GetFields(Own))];

    /// <summary>The same for methods.</summary>
    public static IEnumerable<MethodInfo> ListMethods(Type type) => ListBases(type).SelectMany(static one => one.GetMethods(Own));

    /// <summary>Returns null if the property computes its value.</summary>
    public ShownField? FindShown(PropertyInfo property) => _shown.GetValueOrDefault(property.Name);

    /// <summary>The same for a member of the JSON, which may be a field itself.</summary>
    public ShownField? FindShown(JsonPropertyInfo member) => member.AttributeProvider switch
    {
        PropertyInfo property => FindShown(property),
        FieldInfo field => new ShownField(field, IsSure: true),
        _ => null,
    };

    /// <summary>Whether a getter fails if a field is null. That says nothing unless it <see cref="CanTry"/> the samples.</summary>
    public bool Needs(PropertyInfo property, FieldInfo field) => !TryGet(property, Fill(field, null, isOtherFirst: true), out _);

    public bool CanTry(PropertyInfo property) => TryGet(property, Fill(field: null, null, isOtherFirst: true), out _);

    private static bool TryGet(PropertyInfo property, object owner, out object? value)
    {
        try
        {
            value = property.GetValue(owner);
            return true;
        }
        catch (TargetInvocationException)
        {
            value = null;
            return false;
        }
    }

    private static IEnumerable<Type> ListBases(Type? type) =>
        type is null || ValueComparison.IsOfDotNet(type) ? [] : [type, .. ListBases(type.BaseType)];

    private static bool IsBehind(FieldInfo field, PropertyInfo property) => field.Name == $"<{property.Name}>k__BackingField";

    private static bool HasName(FieldInfo field, PropertyInfo property) =>
        ValueLoss.GetWrittenName(field).Split('_')[^1].Equals(property.Name, StringComparison.OrdinalIgnoreCase);

    private static bool IsCollection(Type type) => type != typeof(string) && typeof(IEnumerable).IsAssignableFrom(type);

    private static bool CanHold(Type field, Type property) =>
        field == property || Nullable.GetUnderlyingType(field) == property || (IsCollection(field) && IsCollection(property));

    // The field of a public property comes back by that property.
    private IEnumerable<FieldInfo> ListCandidates(PropertyInfo property) => Array.Find(All, field => IsBehind(field, property)) is { } own
        ? [own]
        : All.Where(field => CanHold(field.FieldType, property.PropertyType) && !field.IsPublic
            && !Array.Exists(Properties, other => other.GetMethod!.IsPublic && IsBehind(field, other)));

    private ShownField? Try(PropertyInfo property, FieldInfo field)
    {
        var hasSample = FieldSamples.Make(field.FieldType, isFirst: true) is not null;
        if (_type.IsAbstract || !hasSample)
        {
            var isOnly = !hasSample && ListCandidates(property).Count() == 1 && property.PropertyType.IsAssignableFrom(field.FieldType);
            return isOnly || HasName(field, property) ? new ShownField(field, IsSure: false) : null;
        }

        var (first, second) = (Try(property, field, isFirst: true), Try(property, field, isFirst: false));
        return first is null || second is null ? null : first with { IsSure = first.IsSure && second.IsSure };
    }

    private ShownField? Try(PropertyInfo property, FieldInfo field, bool isFirst)
    {
        var held = FieldSamples.Make(field.FieldType, isFirst);
        if (held is null || !TryGet(property, Fill(field, held, !isFirst), out var shown) || shown is null)
        {
            return null;
        }

        if (held.GetType().IsValueType ? held.Equals(shown) : held == CollectionClass.Unwrap(shown))
        {
            return new ShownField(field, IsSure: true);
        }

        var isCopy = IsCollection(field.FieldType) && shown is IEnumerable items && !ValueComparison.IsLazy(items)
            && items.Cast<object?>().SequenceEqual(((IEnumerable)held).Cast<object?>());
        return isCopy ? new ShownField(field, IsSure: false) : null;
    }

    private object Fill(FieldInfo? field, object? value, bool isOtherFirst)
    {
        var owner = FieldSamples.CreateBlank(_type);
        Array.ForEach(All, one => one.SetValue(owner, one == field ? value : FieldSamples.Make(one.FieldType, isOtherFirst)));
        return owner;
    }
}
