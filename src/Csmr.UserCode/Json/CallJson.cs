using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Composition.Json;

namespace Csmr.UserCode.Json;

/// <summary>Converts the arguments and results of an entity's methods. Objects travel with their public members.</summary>
internal sealed class CallJson
{
    // Schemas can be made only of the serializer's own converters, so reading has its own contract.
    private readonly JsonSerializerOptions _writing = CreateOptions(isReading: false);
    private readonly JsonSerializerOptions _reading = CreateOptions(isReading: true);

    /// <summary>Lists the attributes of a member, with those of its parameter in a record's constructor.</summary>
    public static IEnumerable<T> FindAttributes<T>(JsonPropertyInfo member) =>
        new[] { member.AttributeProvider, member.AssociatedParameter?.AttributeProvider }
            .SelectMany(static provider => provider?.GetCustomAttributes(inherit: true) ?? []).OfType<T>();

    /// <summary>Checks a value by its attributes.</summary>
    /// <exception cref="ValidationException">The value breaks a rule.</exception>
    public static void Check(object? value, string name, ValidationAttribute[] rules)
    {
        foreach (var rule in rules)
        {
            if (!IsValid(rule, value))
            {
                throw new ValidationException(rule.FormatErrorMessage(name));
            }
        }
    }

    public JsonTypeInfo Describe(Type type) => _writing.GetTypeInfo(type);

    /// <summary>Converts an argument.</summary>
    /// <exception cref="JsonException">The value is no such object.</exception>
    /// <exception cref="ValidationException">A member breaks a rule.</exception>
    public object? Read(Value value, Type type) => value.Kind switch
    {
        ValueKind.String when type == typeof(string) => value.AsString(),
        ValueKind.Long when type == typeof(long) => value.AsLong(),
        ValueKind.Json => Read(value.AsJson(), type),
        _ => Read(new JsonBuilder(64).Value(value).ToUtf8(), type),
    };

    public Value Write(object? value, Type type, ValueType declared) => (value, declared.Carrier) switch
    {
        (null, _) => Value.Null,
        (string text, ValueKind.String) => Value.Of(text),
        (long number, ValueKind.Long) => Value.Of(number),
        (bool truth, ValueKind.Bool) => Value.Of(truth),
        (_, ValueKind.Json) => CanonicalJson.Write(value, Describe(type)) is var json && json.AsSpan().SequenceEqual("null"u8)
            ? Value.Null
            : Value.OfJson(json),
        _ => JsonMember.Read([.. "{\"v\":"u8, .. CanonicalJson.Write(value, Describe(type)), (byte)'}'], "v", declared),
    };

    private static JsonSerializerOptions CreateOptions(bool isReading)
    {
        Action<JsonTypeInfo> check = CheckMembers;
        var options = CanonicalJson.CreateOptions(isReading ? check + UnsettableMembers.Take : static _ => { });
        var texts = new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false);
        JsonConverter[] converters = isReading ? [new SingleMemberConverter(texts), new FullTimeSpanConverter(), texts] : [texts];
        Array.ForEach(converters, options.Converters.Add);
        (options.IncludeFields, options.RespectRequiredConstructorParameters) = (true, true);
        options.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        options.MakeReadOnly();
        return options;
    }

    private object? Read(ReadOnlySpan<byte> json, Type type)
    {
        UnsettableMembers.Reset();
        var argument = JsonSerializer.Deserialize(json, _reading.GetTypeInfo(type));
        UnsettableMembers.CheckComputed(this);
        return argument;
    }

    private static bool IsValid(ValidationAttribute rule, object? value)
    {
        try
        {
            // [Range(1, 10)] rounds a decimal to an integer before it compares, and would take 0.6.
            return rule is RangeAttribute { Minimum: int least, Maximum: int most } range && value is decimal or double or float
                ? Convert.ToDecimal(value) is var number
                    && (range.MinimumIsExclusive ? number > least : number >= least)
                    && (range.MaximumIsExclusive ? number < most : number <= most)
                : rule.IsValid(value);
        }
        catch (OverflowException)
        {
            return false;
        }
    }

    private static void CheckMembers(JsonTypeInfo type)
    {
        foreach (var member in type.Kind == JsonTypeInfoKind.Object ? type.Properties : [])
        {
            var rules = FindAttributes<ValidationAttribute>(member).ToArray();
            if (member is { Get: { } get, AttributeProvider: MemberInfo } && (rules.Length > 0 || !member.IsGetNullable))
            {
                type.OnDeserialized += value => Check(get(value) ?? RequireNullable(member), member.Name, rules);
            }
        }
    }

    private static object? RequireNullable(JsonPropertyInfo member) =>
        member.IsGetNullable ? null : throw new ValidationException($"The field {member.Name} is required.");
}
