using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.UserCode.Checks;

/// <summary>
/// Finds a type of which some values would not come back. A program may never make such a value, so only its build warns.
/// </summary>
internal static class DoubtfulTypes
{
    /// <summary>Returns sentences with the advice; null if there is no doubt.</summary>
    public static string? Find(ValueFormat format, JsonTypeInfo root) => HiddenFields.ListContracts(root)
        .Select(contract => contract.Type == typeof(object) && contract != root
            ? "An 'object' in it comes back as a JsonElement. Declare it with its own type, or as a JsonElement."
            : ValueComparison.IsOfDotNet(contract.Type) ? FindInDotNet(format, contract) : FindInType(format, contract))
        .FirstOrDefault(static flaw => flaw is not null);

    private static string? FindInDotNet(ValueFormat format, JsonTypeInfo contract)
    {
        var isLost = contract.Kind switch
        {
            JsonTypeInfoKind.None => false,
            JsonTypeInfoKind.Object => contract is { Type.IsValueType: true, Properties.Count: > 0 }
                && contract.Properties.All(IsOnlyWritten),
            _ => !SampleCopies.CanRead(format, contract),
        };
        return isLost
            ? $"A {ValueLoss.Name(contract.Type)} is written, but cannot be read. Use a list, or a record with its values."
            : null;

        static bool IsOnlyWritten(JsonPropertyInfo member) => member is { Set: null, AssociatedParameter: null };
    }

    private static string? FindInType(ValueFormat format, JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.None => null,
        JsonTypeInfoKind.Object => FindUnnamedClass(contract) ?? FindHiddenField(contract) ?? FindInMembers(format, contract),
        _ => TypeFields.ListFields(contract.Type).Any(IsOfProperty)
            ? $"{ValueLoss.Name(contract.Type)} is a collection, so its JSON lacks its properties. Use a record that has the collection."
            : null,
    };

    private static bool IsOfProperty(FieldInfo field) => field.Name is ['<', ..] && field.Name.EndsWith("Field", StringComparison.Ordinal);

    private static string? FindUnnamedClass(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (type.IsSealed || contract.PolymorphismOptions is not null)
        {
            return null;
        }

        var hasDerived = type.IsAbstract || MachineAssemblies.ListTypes(type.Assembly).Any(one => one.IsSubclassOf(type));
        return hasDerived
            ? $"The JSON of a {ValueLoss.Name(type)} does not tell its class. Name the derived classes with [JsonDerivedType]."
            : null;
    }

    private static string? FindHiddenField(JsonTypeInfo contract) =>
        WholeObjects.IsOfUser(contract) && (!HiddenFields.IsEntity(contract.Type) || contract.Properties.Any(TypeFields.IsOnlyWritten))
            ? new HiddenFields(contract).Describe()
            : null;

    private static string? FindInMembers(ValueFormat format, JsonTypeInfo contract) => WholeObjects.IsOfUser(contract)
        ? SampleCopies.FindInitialValue(format, contract) ?? SampleCopies.FindChange(format, contract)
        : null;
}
