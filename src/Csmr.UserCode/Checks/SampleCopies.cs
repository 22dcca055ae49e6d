using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.UserCode.Checks;

/// <summary>
/// Makes a sample of a type, and copies it through JSON. That shows a constructor or a setter that changes a value each time it runs,
/// whatever methods it uses. One that only trims or checks a value passes.
/// </summary>
internal static class SampleCopies
{
    private const int DepthMax = 3;

    // It passes the usual checks of names and mail addresses, and changes if it is escaped twice.
    private const string Text = "an&a@example.org";

    /// <summary>Returns sentences with the advice; null if the copy is the same, or if the type refuses the sample.</summary>
    public static string? FindChange(ValueFormat format, JsonTypeInfo contract)
    {
        try
        {
            var first = Copy(Make(contract, depth: 0))!.AsObject();
            var second = Copy(first)!;
            return first.Where(one => !JsonNode.DeepEquals(one.Value, second[one.Key]))
                .Select(one => $"The member '{one.Key}' of {ValueLoss.Name(contract.Type)} changes each time it is read, because a "
                    + "constructor or a setter computes it. Compute it in a static method.")
                .FirstOrDefault();
        }
#pragma warning disable CA1031 // The user's constructor may throw anything for a sample.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }

        JsonNode? Copy(JsonNode? json) =>
            JsonSerializer.SerializeToNode(json.Deserialize(contract.Type, format.Reading), contract.Type, format.Contracts);
    }

    /// <summary>Finds a member that is not written if it is 0, false or null, and is something else if it is not read.</summary>
    public static string? FindInitialValue(ValueFormat format, JsonTypeInfo contract)
    {
        var skipped = contract.Properties.Where(IsSkippedIfDefault).ToArray();
        try
        {
            var sample = Make(contract, depth: 0)!.AsObject();
            Array.ForEach(skipped, member => sample.Remove(member.Name));
            var written = JsonSerializer.SerializeToNode(sample.Deserialize(contract.Type, format.Reading), contract)!;
            return skipped.Where(member => written[member.Name] is not null)
                .Select(member => $"{ValueLoss.Name(contract.Type)}.{((MemberInfo)member.AttributeProvider!).Name} gets its initial value "
                    + "if its JSON is left out. Remove [JsonIgnore].")
                .FirstOrDefault();
        }
#pragma warning disable CA1031 // The user's constructor may throw anything for a sample.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }

    /// <summary>Whether the serializer can make such a collection.</summary>
    public static bool CanRead(ValueFormat format, JsonTypeInfo collection)
    {
        try
        {
            JsonSerializer.Deserialize(collection.Kind == JsonTypeInfoKind.Enumerable ? "[]" : "{}", collection.Type, format.Reading);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    private static bool IsSkippedIfDefault(JsonPropertyInfo member) => TypeFields.MayBeKept(member)
        && (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull;

    private static JsonNode? Make(JsonTypeInfo contract, int depth)
    {
        return contract.Kind switch
        {
            JsonTypeInfoKind.None => MakeValue(contract.Type),
            _ when depth > DepthMax => null,
            JsonTypeInfoKind.Enumerable => MakePart(contract.ElementType!) is { } item ? new JsonArray(item) : [],
            JsonTypeInfoKind.Dictionary => new JsonObject(),
            _ when contract.Type.IsAbstract => null,
            _ => new JsonObject(contract.Properties.Where(static one => one is { Get: not null, CustomConverter: null, IsExtensionData: false })
                .Select(one => KeyValuePair.Create(one.Name, MakePart(one.PropertyType)))
                .Where(static one => one.Value is not null)),
        };

        JsonNode? MakePart(Type type) => Make(contract.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type), depth + 1);
    }

    private static JsonValue? MakeValue(Type type) => Type.GetTypeCode(type) switch
    {
        _ when type.IsEnum => null,
        TypeCode.String => JsonValue.Create(Text),
        TypeCode.Boolean => JsonValue.Create(true),
        TypeCode.DateTime => JsonValue.Create("2030-01-31T12:00:00Z"),
        >= TypeCode.SByte and <= TypeCode.Decimal => JsonValue.Create(10),
        _ => null,
    };
}
