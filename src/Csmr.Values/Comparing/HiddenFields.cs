using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>The rule for values that travel: each field is in the JSON, is a constant, or has <c>[JsonIgnore]</c>.</summary>
/// <remarks>
/// A field is in the JSON if it is a member of it, or if a member <see cref="TypeFields">shows it</see>. Each other field is hidden, and a
/// user's build warns of it. Such a type still travels if its copy can be checked: <see cref="ComputedMembers"/> compares what its
/// properties compute. Two kinds of type are refused before any value travels: one with a method that has a result, because no JSON has
/// that, and one whose property reads a hidden collection that each copy has empty.
/// </remarks>
internal sealed class HiddenFields
{
    private const string Advice = "Give it a public property or [JsonInclude]. If it is a cache or a constant, give it [JsonIgnore].";

    // A generic type may have a property of an ever longer type.
    private const int TypesMax = 2000;

    private readonly JsonTypeInfo _contract;
    private readonly FieldInfo[] _hidden;
    private readonly FieldInfo[] _unsure;

    // A setter or a parameter of the constructor without a known field. Each may fill a hidden one, as Euros fills _cents.
    private readonly int _fillers;

    public HiddenFields(JsonTypeInfo contract)
    {
        _contract = contract;
        var fields = TypeFields.Of(contract.Type);
        var members = contract.Properties.Where(static one => one.Get is not null).ToArray();
        var shown = members.Select(fields.FindShown).OfType<ShownField>().ToArray();
        var lacking = fields.All.Where(field => !Array.Exists(shown, one => one.Field.HasSameMetadataDefinitionAs(field)));
        _hidden = [.. lacking.Where(field => !IsLeftOut(field, fields) && !IsConstant(field))];
        _fillers = members.Count(one => fields.FindShown(one) is null && one is not { Set: null, AssociatedParameter: null });
        _unsure = [.. shown.Where(static one => !one.IsSure).Select(static one => one.Field)];
    }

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

    /// <summary>Whether a field holds the handlers of an event, or has <c>[JsonIgnore]</c>, also by a property that shows it.</summary>
    public static bool IsLeftOut(FieldInfo field, TypeFields fields) => IsIgnored(field)
        || field.DeclaringType!.GetEvent(field.Name) is not null
        || fields.Properties.Where(one => fields.FindShown(one)?.Field == field && (IsIgnored(one) || one.GetMethod!.IsPublic))
            .Select(IsIgnored).Distinct().ToArray() is [true];

    public static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    /// <summary>Whether a computed property may use a field that holds something else in a copy.</summary>
    public bool MayChange(PropertyInfo computed) =>
        _hidden.Length > 0 || Array.Exists(_unsure, field => TypeFields.Of(_contract.Type).Needs(computed, field));

    /// <summary>Returns sentences with the advice; null if each field follows the rule.</summary>
    public string? Describe() => _hidden.Length > _fillers ? $"{NameHidden()} is not in its JSON. {Advice}" : null;

    /// <summary>Says that a computed property of a copy has another value.</summary>
    public string DescribeChange(MemberInfo property) =>
        $"{ValueLoss.Name(_contract.Type)}.{property.Name} would come back with another value. " + (_hidden.Length > 0
            ? $"{NameHidden()} is not in its JSON. Give it a public property or [JsonInclude]."
            : "Let the properties of its collections show all their items.");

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

    private static bool CanChange(Type type) => type != typeof(string) && !type.IsValueType
        && (typeof(IEnumerable).IsAssignableFrom(type) ? !CollectionClass.Of(type).IsReadOnly : !ValueComparison.IsOfDotNet(type));

    private string NameHidden() => string.Join(" or ", _hidden.Select(ValueLoss.Name));

    private string? Refuse() => Describe() is null ? null : DescribeCollection() ?? DescribeMethod();

    private string? DescribeCollection()
    {
        var fields = TypeFields.Of(_contract.Type);
        var flaws =
            from field in _hidden
            where field.FieldType != typeof(string) && field.FieldType.IsAssignableTo(typeof(IEnumerable))
            from property in _contract.Properties.Select(static one => one.AttributeProvider).OfType<PropertyInfo>()
            where !IsIgnored(property) && fields.Needs(property, field) && fields.CanTry(property) && BeginsEmpty(field)
            select $"{ValueLoss.Name(_contract.Type)}.{property.Name} depends on {ValueLoss.GetWrittenName(field)}, which is not in its "
                + $"JSON. {Advice}";
        return flaws.FirstOrDefault();
    }

    private bool BeginsEmpty(FieldInfo collection) => _contract.CreateObject is { } create
        && (collection.GetValue(create()) is not IEnumerable items || (!items.GetType().IsValueType && !items.Cast<object?>().Any()));

    // The methods of an entity are calls of the cluster, and not of a copy.
    private string? DescribeMethod()
    {
        var method = TypeFields.ListMethods(_contract.Type).FirstOrDefault(static one =>
            one is { IsPublic: true, IsSpecialName: false } && one.ReturnType != typeof(void)
            && !one.IsDefined(typeof(CompilerGeneratedAttribute)) && !ValueComparison.IsOfDotNet(one.GetBaseDefinition().DeclaringType!));
        return method is not null && !IsEntity(_contract.Type)
            ? $"{ValueLoss.Name(_contract.Type)}.{method.Name} of a copy could give another answer. {Describe()}"
            : null;
    }

    /// <summary>Whether only a constructor decides what a field holds, and the reader runs each one that takes arguments.</summary>
    private bool IsConstant(FieldInfo field) => field.IsInitOnly && !CanChange(field.FieldType)
        && WholeObjects.FindConstructor(_contract) is { } used
        && Array.TrueForAll(
            _contract.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic),
            one => one == used || one.GetParameters().All(parameter => parameter.ParameterType == _contract.Type));
}
