using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>
/// The rule for values that travel: each field has the name of a member of the JSON, is a constant, or has <c>[JsonIgnore]</c>.
/// </summary>
/// <remarks>
/// Each other field is hidden, and a user's build warns of it. Such a type still travels if its copy can be checked, which
/// <see cref="CopyCheck"/> does by its JSON. Two kinds of type are refused before any value travels. One has a method with a result, which
/// no JSON has. The other has a property that reads a hidden collection, which each copy has empty.
/// </remarks>
internal sealed class HiddenFields
{
    private const string Advice =
        "Give it a public property with its name, or [JsonInclude]. If it is a cache or a constant, give it [JsonIgnore].";

    // A generic type may have a property of an ever longer type.
    private const int TypesMax = 2000;

    private static readonly string[] Unchanging = [nameof(Object), nameof(String), nameof(Uri), nameof(Version), "Lazy", "Regex"];

    private readonly JsonTypeInfo _contract;
    private readonly Dictionary<JsonPropertyInfo, FieldInfo?> _named;
    private readonly MethodInfo? _method;

    // The hidden fields that no setter and no parameter of the constructor may fill, as Euros fills _cents.
    private readonly FieldInfo[] _unfilled;

    public HiddenFields(JsonTypeInfo contract)
    {
        var type = contract.Type;
        _contract = contract;
        _named = contract.Properties.Where(static one => one.Get is not null)
            .ToDictionary(static one => one, one => TypeFields.FindNamed(type, one.AttributeProvider));
        Computed = [.. _named.Keys.Where(TypeFields.IsOnlyWritten)];

        var others = TypeFields.ListFields(type).Where(field => !IsLeftOut(type, field)
            && !_named.Values.Any(one => one?.HasSameMetadataDefinitionAs(field) == true)).ToArray();
        HasOthers = others.Length > 0;
        Hidden = [.. others.Where(field => !IsConstant(field))];

        var fillers = _named.Where(static one => one.Value is null && !TypeFields.IsOnlyWritten(one.Key))
            .ToLookup(static one => TypeFields.IsCollection(one.Key.PropertyType));
        _unfilled = [.. Hidden.GroupBy(static field => TypeFields.IsCollection(field.FieldType))
            .Where(kind => kind.Count() > fillers[kind.Key].Count()).SelectMany(static kind => kind)];

        // The methods of an entity are calls of the cluster, and not of a copy.
        _method = IsEntity(type) ? null : TypeFields.ListMethods(type).FirstOrDefault(IsAnswering);
    }

    /// <summary>The properties of the JSON that have no setter, and no field of the compiler.</summary>
    public JsonPropertyInfo[] Computed { get; }

    public FieldInfo[] Hidden { get; }

    /// <summary>Whether it has hidden fields or constants.</summary>
    public bool HasOthers { get; }

    /// <summary>Returns sentences with the advice; null if the type, and each type in it, may travel.</summary>
    public static string? Find(JsonTypeInfo root) => ListContracts(root)
        .Select(static one => WholeObjects.IsOfUser(one) ? new HiddenFields(one).Refuse() : FindInCollection(one))
        .FirstOrDefault(static flaw => flaw is not null);

    /// <summary>Lists a type, and the types in it.</summary>
    public static IEnumerable<JsonTypeInfo> ListContracts(JsonTypeInfo root)
    {
        var seen = new HashSet<Type> { root.Type };
        var open = new Queue<JsonTypeInfo>([root]);
        while (seen.Count < TypesMax && open.TryDequeue(out var contract))
        {
            yield return contract;
            foreach (var part in ListParts(contract).Select(static one => Nullable.GetUnderlyingType(one) ?? one).Where(seen.Add))
            {
                open.Enqueue(root.Options.GetTypeInfo(part));
            }
        }
    }

    public static bool IsEntity(Type type) =>
        type.CustomAttributes.Any(static one => one.AttributeType.FullName == "Csmr.Entities.EntityAttribute");

    /// <summary>Whether a field is a lock, holds the handlers of an event, or has <c>[JsonIgnore]</c>, also at its property.</summary>
    public static bool IsLeftOut(Type type, FieldInfo field) =>
        IsIgnored(field) || field.FieldType.FullName == "System.Threading.Lock" || field.DeclaringType!.GetEvent(field.Name) is not null
        || TypeFields.ListProperties(type).Any(one => IsIgnored(one) && TypeFields.FindNamed(type, one) == field);

    public static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    public FieldInfo? FindNamed(JsonPropertyInfo member) => _named[member];

    /// <summary>Whether a method may read a field that nothing fills. A copy then needs a property that returns this very object.</summary>
    public bool MustBeShown(FieldInfo field) => _method is not null && _unfilled.Contains(field);

    /// <summary>Returns sentences with the advice; null if each field follows the rule.</summary>
    public string? Describe() => _unfilled.Length > 0 ? DescribeHidden(_unfilled) : null;

    public string DescribeMethod() => $"{Name(_method!)} of a copy could give another answer. {Describe()}";

    /// <summary>Says that a computed property of a copy has another value.</summary>
    public string DescribeChange(PropertyInfo property) => $"{Name(property)} would come back with another value. " + (Hidden.Length > 0
        ? DescribeHidden(Hidden)
        : "Let each property return the field with its name unchanged. If this one may differ, give it [JsonIgnore].");

    private static string? FindInCollection(JsonTypeInfo contract) =>
        contract.Kind == JsonTypeInfoKind.Enumerable
            && ValueLoss.Name(contract.Type) is "ImmutableStack" or "IImmutableStack" or "ConcurrentStack"
            ? $"{ValueLoss.Name(contract.Type)} is read in the opposite order. Use a Stack or a List."
            : null;

    private static IEnumerable<Type> ListParts(JsonTypeInfo contract)
    {
        var members = contract.Kind == JsonTypeInfoKind.Object ? contract.Properties : [];
        return members.Where(static one => one is { Get: not null, CustomConverter: null }).Select(static one => one.PropertyType)
            .Concat(contract.PolymorphismOptions?.DerivedTypes.Select(static one => one.DerivedType) ?? [])
            .Append(contract.ElementType)
            .OfType<Type>();
    }

    private static string DescribeHidden(FieldInfo[] fields) =>
        $"{string.Join(" or ", fields.Select(ValueLoss.Name))} is not in its JSON. {Advice}";

    private static bool IsAnswering(MethodInfo method) => method is { IsPublic: true, IsSpecialName: false }
        && method.ReturnType != typeof(void) && !method.IsDefined(typeof(CompilerGeneratedAttribute))
        && !ValueComparison.IsOfDotNet(method.GetBaseDefinition().DeclaringType!);

    private static bool CanChange(Type type) => !type.IsValueType && (TypeFields.IsCollection(type)
        ? !CollectionClass.Of(type).IsReadOnly
        : !(ValueComparison.IsOfDotNet(type) && Unchanging.Contains(ValueLoss.Name(type))));

    private static bool Fails(JsonPropertyInfo member, object owner)
    {
        try
        {
            _ = (member.Get!(owner) as IEnumerable)?.Cast<object?>().FirstOrDefault();
            return false;
        }
#pragma warning disable CA1031 // A getter may throw anything while its field is empty.
        catch (Exception)
#pragma warning restore CA1031
        {
            return true;
        }
    }

    private string Name(MemberInfo member) => $"{ValueLoss.Name(_contract.Type)}.{member.Name}";

    /// <summary>Judges the hidden fields that no property of a collection can show.</summary>
    private string? Refuse()
    {
        var lost = _unfilled.Where(field => !TypeFields.IsCollection(field.FieldType) || !Array.Exists(
            Computed, one => _named[one] is null && TypeFields.CanHold(field, (PropertyInfo)one.AttributeProvider!))).ToArray();
        return lost.Select(DescribeReader).FirstOrDefault(static flaw => flaw is not null)
            ?? (lost.Length > 0 && _method is not null ? DescribeMethod() : null);
    }

    /// <summary>Finds a property that works in a new object, whose collection is empty, and fails without that collection.</summary>
    private string? DescribeReader(FieldInfo field)
    {
        if (!TypeFields.IsCollection(field.FieldType) || _contract.CreateObject?.Invoke() is not { } empty
            || field.FieldType.IsValueType || field.GetValue(empty) is not IEnumerable items || items.Cast<object?>().Any())
        {
            return null;
        }

        var working = Array.FindAll(Computed, one => !Fails(one, empty));
        field.SetValue(empty, null);
        return Array.Find(working, one => Fails(one, empty)) is { AttributeProvider: MemberInfo reader }
            ? $"{Name(reader)} depends on {ValueLoss.GetWrittenName(field)}, which is not in its JSON. {Advice}"
            : null;
    }

    /// <summary>Whether only a constructor decides what a field holds, and no other one than the reader's takes arguments.</summary>
    private bool IsConstant(FieldInfo field) => field.IsInitOnly && !CanChange(field.FieldType)
        && WholeObjects.FindConstructor(_contract) is { } used
        && Array.TrueForAll(
            _contract.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic),
            one => one == used || one.GetParameters() is [] || one.IsDefined(typeof(CompilerGeneratedAttribute)));
}
