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
    /// <summary>Returns sentences with the advice; null if nothing looks renamed.</summary>
    public static string? Find(JsonElement json, JsonTypeInfo contract) => (json.ValueKind, contract.Kind) switch
    {
        (JsonValueKind.Array, JsonTypeInfoKind.Enumerable) => FindInItems(json.EnumerateArray(), contract),
        (JsonValueKind.Object, JsonTypeInfoKind.Dictionary) => FindInItems(json.EnumerateObject().Select(static one => one.Value), contract),
        (JsonValueKind.Object, JsonTypeInfoKind.Object) => FindInObject(json, FindDerived(json, contract), GetMark(contract)),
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

    private static string? FindInObject(JsonElement json, JsonTypeInfo contract, string? mark)
    {
        var names = contract.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var lacking = contract.Properties.Where(static one => !IsMark(one.Name)).ToList();
        var unknown = new List<(int Position, JsonProperty Given)>();
        var position = -1;
        foreach (var given in json.EnumerateObject().Where(one => !IsMark(one.Name) && one.Name != mark))
        {
            position++;
            if (lacking.Find(one => one.Name.Equals(given.Name, names)) is not { } member)
            {
                if (!IsExpectedToBeUnknown(given, contract))
                {
                    unknown.Add((position, given));
                }

                continue;
            }

            lacking.Remove(member);
            if (member is { Get: not null, CustomConverter: null }
                && Find(given.Value, Describe(member.PropertyType, contract)) is { } flaw)
            {
                return flaw;
            }
        }

        var renames =
            from lost in lacking.Exists(static one => one.IsExtensionData) ? [] : unknown
            from gained in lacking
            where MayBeRenamed(lost.Given.Value, lost.Position, gained, contract)
            select $"The JSON has '{lost.Given.Name}', which {ValueLoss.Name(contract.Type)} does not know, and lacks '{gained.Name}'. "
                + $"For a rename, give the member its old name: [property: JsonPropertyName(\"{lost.Given.Name}\")]. "
                + $"Otherwise add a member '{lost.Given.Name}', or put [RemovedMembers(\"{lost.Given.Name}\")] at the type.";
        return renames.FirstOrDefault();
    }

    // A sender may leave an optional member out, and send one that this reader does not need. So that one must look like the other.
    private static bool MayBeRenamed(JsonElement value, int position, JsonPropertyInfo gained, JsonTypeInfo contract) =>
        IsAlwaysWritten(gained) && gained.AssociatedParameter switch
        {
            { HasDefaultValue: false, IsNullable: false } => true,
            { HasDefaultValue: true } => contract.Properties.IndexOf(gained) == position && CanRead(value, gained),
            _ => CanRead(value, gained),
        };

    private static bool CanRead(JsonElement value, JsonPropertyInfo member)
    {
        try
        {
            return member.CustomConverter is not null || value.Deserialize(member.PropertyType, member.Options) is not null;
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException)
        {
            return cause is NotSupportedException;
        }
    }

    private static bool IsMark(string name) => name is ['$', ..] || name.Equals("traceparent", StringComparison.OrdinalIgnoreCase);

    private static string? GetMark(JsonTypeInfo contract) => contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;

    private static bool IsExpectedToBeUnknown(JsonProperty given, JsonTypeInfo contract) =>
        given.Value.ValueKind == JsonValueKind.Null || ListRemoved(contract.Type).Contains(given.Name, StringComparer.OrdinalIgnoreCase);

    // The attribute is in a package that clients need not have.
    private static IEnumerable<string?> ListRemoved(Type type) =>
        from attribute in type.GetCustomAttributes(inherit: true)
        where attribute.GetType().FullName == "Csmr.Entities.RemovedMembersAttribute"
        from name in (IEnumerable<string?>)attribute.GetType().GetProperty("Names")!.GetValue(attribute)!
        select name;

    private static bool IsAlwaysWritten(JsonPropertyInfo member) =>
        member is { Get: not null, ShouldSerialize: null, Options.DefaultIgnoreCondition: JsonIgnoreCondition.Never }
        && TypeFields.MayBeKept(member);
}
