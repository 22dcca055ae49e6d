using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>
/// Finds an object in a payload that has a member which its class does not know, and lacks one which it knows. Most likely an earlier build
/// has written it, and the renamed member would be read as 0 or null.
/// </summary>
internal static class RenamedMembers
{
    /// <summary>Returns sentences with the cure; null if nothing looks renamed.</summary>
    public static string? Find(JsonElement json, JsonTypeInfo contract) => (json.ValueKind, contract.Kind) switch
    {
        (JsonValueKind.Array, JsonTypeInfoKind.Enumerable) => FindInItems(json.EnumerateArray(), contract),
        (JsonValueKind.Object, JsonTypeInfoKind.Dictionary) => FindInItems(json.EnumerateObject().Select(static one => one.Value), contract),
        (JsonValueKind.Object, JsonTypeInfoKind.Object) => FindInObject(json, FindDerived(json, contract)),
        _ => null,
    };

    private static JsonTypeInfo Describe(Type type, JsonTypeInfo owner) =>
        owner.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private static string? FindInItems(IEnumerable<JsonElement> items, JsonTypeInfo collection)
    {
        var item = Describe(collection.ElementType!, collection);
        return item.Kind == JsonTypeInfoKind.None
            ? null
            : items.Select(one => Find(one, item)).FirstOrDefault(static flaw => flaw is not null);
    }

    private static JsonTypeInfo FindDerived(JsonElement json, JsonTypeInfo contract)
    {
        if (contract.PolymorphismOptions is not { } named || !json.TryGetProperty(named.TypeDiscriminatorPropertyName, out var name))
        {
            return contract;
        }

        var derived = named.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == name.ToString());
        return Describe(derived.DerivedType ?? contract.Type, contract);
    }

    private static string? FindInObject(JsonElement json, JsonTypeInfo contract)
    {
        var names = contract.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var lacking = contract.Properties.ToList();
        string? unknown = null;
        foreach (var given in json.EnumerateObject())
        {
            if (lacking.Find(one => one.Name.Equals(given.Name, names)) is not { } member)
            {
                unknown ??= IsExpectedToBeUnknown(given, contract) ? null : given.Name;
                continue;
            }

            lacking.Remove(member);
            if (member is { Get: not null, CustomConverter: null }
                && Find(given.Value, Describe(member.PropertyType, contract)) is { } flaw)
            {
                return flaw;
            }
        }

        if (unknown is null || lacking.Exists(static one => one.IsExtensionData) || lacking.Find(IsAlwaysWritten) is not { } gained)
        {
            return null;
        }

        return $"The JSON has '{unknown}', which {ValueLoss.Name(contract.Type)} does not know, and lacks '{gained.Name}'. "
            + $"For a rename, give the member its old name: [property: JsonPropertyName(\"{unknown}\")]. "
            + $"Otherwise give '{gained.Name}' a default in the constructor, or put [RemovedMembers(\"{unknown}\")] at the type.";
    }

    private static bool IsExpectedToBeUnknown(JsonProperty given, JsonTypeInfo contract) =>
        given.Value.ValueKind == JsonValueKind.Null || given.Name is ['$', ..] or "traceparent"
        || ListRemoved(contract.Type).Contains(given.Name, StringComparer.OrdinalIgnoreCase);

    // The attribute is in a package that clients need not have.
    private static IEnumerable<string?> ListRemoved(Type type) =>
        from attribute in type.GetCustomAttributes(inherit: true)
        where attribute.GetType().FullName == "Csmr.Entities.RemovedMembersAttribute"
        from name in (IEnumerable<string?>)attribute.GetType().GetProperty("Names")!.GetValue(attribute)!
        select name;

    private static bool IsAlwaysWritten(JsonPropertyInfo member) =>
        member is { Get: not null, ShouldSerialize: null, Options.DefaultIgnoreCondition: JsonIgnoreCondition.Never }
        && (member.AssociatedParameter is { } parameter ? !parameter.HasDefaultValue : member.Set is not null);
}
