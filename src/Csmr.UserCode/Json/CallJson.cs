using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Composition.Json;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Json;

/// <summary>Converts the arguments and results of an entity's methods. Objects travel with their public members.</summary>
internal sealed class CallJson
{
    // Schemas can be made only of the serializer's own converters, so describing has its own contract.
    private readonly JsonSerializerOptions _describing = CreateOptions(static _ => { }, [Enums]);
    private readonly JsonSerializerOptions _writing;
    private readonly JsonSerializerOptions _reading;

    /// <summary>Makes the format of a level.</summary>
    /// <param name="exact">The entity's format from <see cref="Replay.ExactValues"/> on; null below that level.</param>
    public CallJson(ExactState? exact)
    {
        Exact = exact;
        Rules = new ArgumentRules(isWhole: exact is not null);
        var reading = (Action<JsonTypeInfo>)Rules.CheckMembers + UnsettableMembers.Take;
        JsonConverter[] strict = [new SingleMemberConverter(Enums), new FullTimeSpanConverter(), Enums];
        if (exact is null)
        {
            _writing = _describing;
            _reading = CreateOptions(reading, strict);
            return;
        }

        JsonConverter[] times = [new UtcDateTimeKeyConverter(), new DateTimeOffsetKeyConverter()];
        JsonConverter[] numbers = [new FiniteConverter<float>(), new FiniteConverter<double>(), new ExactDecimalConverter()];
        _writing = CreateOptions(CallLosses.WatchWriting, [.. times, new WholeTextConverter(), new WholeCharConverter(), Enums]);
        _reading = CreateOptions(
            reading + InitialCollections.Keep + CallLosses.WatchReading,
            [.. times, .. strict, .. numbers, new StaticInstanceConverter(exact)],
            allowsTypeLast: true);
    }

    public ExactState? Exact { get; }

    public ArgumentRules Rules { get; }

    private static JsonStringEnumConverter Enums { get; } = new(JsonNamingPolicy.CamelCase, allowIntegerValues: false);

    /// <summary>Lists the attributes of a member, with those of its parameter in a record's constructor.</summary>
    public static IEnumerable<T> FindAttributes<T>(JsonPropertyInfo member) =>
        new[] { member.AttributeProvider, member.AssociatedParameter?.AttributeProvider }
            .SelectMany(static provider => provider?.GetCustomAttributes(inherit: true) ?? []).OfType<T>();

    public JsonTypeInfo Describe(Type type) => _describing.GetTypeInfo(type);

    /// <summary>Converts an argument. <see cref="CallLosses"/> then tells what it has lost.</summary>
    /// <exception cref="JsonException">The value is no such object.</exception>
    /// <exception cref="ValidationException">A member breaks a rule.</exception>
    public object? Read(Value value, Type type) => value.Kind switch
    {
        ValueKind.String when type == typeof(string) => value.AsString(),
        ValueKind.Long when type == typeof(long) => value.AsLong(),
        ValueKind.Json => Read(value.AsJson(), type),
        _ => Read(new JsonBuilder(64).Value(value).ToUtf8(), type),
    };

    /// <summary>Converts a result, or an argument of a later call. <see cref="CallLosses"/> then tells what it has lost.</summary>
    public Value Write(object? value, Type type, ValueType declared) => (value, declared.Carrier) switch
    {
        (null, _) => Value.Null,
        (string text, ValueKind.String) => WriteText(text),
        (long number, ValueKind.Long) => Value.Of(number),
        (bool truth, ValueKind.Bool) => Value.Of(truth),
        (_, ValueKind.Json) =>
            WriteJson(value, type) is var json && json.AsSpan().SequenceEqual("null"u8) ? Value.Null : Value.OfJson(json),
        _ => JsonMember.Read([.. "{\"v\":"u8, .. WriteJson(value, type), (byte)'}'], "v", declared),
    };

    private static JsonSerializerOptions CreateOptions(
        Action<JsonTypeInfo> modifier, JsonConverter[] converters, bool allowsTypeLast = false)
    {
        var options = CanonicalJson.CreateOptions(modifier, converters, isState: false);
        options.IncludeFields = true;
        options.RespectRequiredConstructorParameters = true;
        options.AllowOutOfOrderMetadataProperties = allowsTypeLast;
        options.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        options.MakeReadOnly();
        return options;
    }

    private Value WriteText(string text)
    {
        Meter.Current.CheckOutput(Encoding.UTF8.GetByteCount(text));
        CallLosses.CheckText(Exact is null ? "" : text);
        return Value.Of(text);
    }

    private byte[] WriteJson(object value, Type type) => CanonicalJson.Write(value, _writing.GetTypeInfo(type));

    private object? Read(ReadOnlySpan<byte> json, Type type)
    {
        UnsettableMembers.Reset();
        var argument = JsonSerializer.Deserialize(json, _reading.GetTypeInfo(type));
        UnsettableMembers.CheckComputed(this);
        return argument;
    }
}
