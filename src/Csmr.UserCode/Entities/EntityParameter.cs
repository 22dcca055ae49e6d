using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using Csmr.Composition.Json;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Entities;

/// <summary>A parameter of an entity's method. Gateways check clients' values with it, and replicas check all.</summary>
internal sealed class EntityParameter(ParameterInfo parameter, CallJson json)
{
    private readonly ValidationAttribute[] _rules = [.. parameter.GetCustomAttributes<ValidationAttribute>()];
    private readonly NullabilityInfo _nullability = new NullabilityInfoContext().Create(parameter);
    private readonly object? _default = DeclaredTypes.GetDefault(parameter);

    public string Name { get; } = GetName(parameter);

    public int Position => parameter.Position;

    private bool IsOptional => parameter.HasDefaultValue || _nullability.WriteState == NullabilityState.Nullable;

    public static string GetName(ParameterInfo parameter) => JsonNamingPolicy.CamelCase.ConvertName(parameter.Name ?? "");

    public ParameterDefinition Define(DeclaredTypes types, XmlComments comments)
    {
        var (type, schema) = types.Describe(parameter.ParameterType, _nullability, isArgument: true);
        var (least, most) = DeclaredTypes.GetBounds(parameter.ParameterType);
        if (type.Carrier == ValueKind.Long && _rules.OfType<RangeAttribute>().FirstOrDefault() is { } range)
        {
            least = ToBound(range.Minimum, range.MinimumIsExclusive ? 1 : 0) ?? least;
            most = ToBound(range.Maximum, range.MaximumIsExclusive ? -1 : 0) ?? most;
        }

        var summary = parameter.GetCustomAttribute<DescriptionAttribute>()?.Description ?? comments.FindParameter(parameter);
        var isPlain = schema is null && type.Carrier != ValueKind.Json && _rules.Length == 0;
        return new ParameterDefinition(Name, type, summary ?? "")
        {
            IsOptional = IsOptional,
            Minimum = least,
            Maximum = most,
            Schema = schema,
            Example = type.Carrier == ValueKind.Long ? $"{Math.Min(Math.Max(1, least ?? 1), most ?? long.MaxValue)}"
                : type.Element?.Fields is [_, ..] ? null : SchemaExamples.Find(schema),
            CheckValue = isPlain ? null : value => TryRead(value, out _),
        };
    }

    /// <summary>Returns null, or the flaw as the end of a sentence. The text is the same in each version of .NET.</summary>
    public string? TryRead(Value value, out object? argument)
    {
        argument = _default;
        try
        {
            var isMissing = value.IsNull || (value.Kind == ValueKind.Json && value.AsJson().AsSpan().SequenceEqual("null"u8));
            argument = isMissing ? _default : json.Read(value, parameter.ParameterType);
            CallJson.Check(argument, Name, _rules);
            return isMissing && !IsOptional ? "is missing." : null;
        }
        catch (ValidationException broken)
        {
            return $"is not valid. {broken.Message}";
        }
        catch (JsonException flaw)
        {
            var type = DeclaredTypes.Plain(parameter.ParameterType);
            return flaw.Path is { Length: > 1 } path ? $"has a wrong or missing value at '{path[1..].TrimStart('.')}'."
                : type.IsEnum ? $"must be one of {string.Join(", ", Enum.GetNames(type).Select(JsonNamingPolicy.CamelCase.ConvertName))}."
                : type == typeof(TimeSpan) ? "is no TimeSpan. Write 90 seconds as \"00:01:30\", and two days as \"2.00:00:00\"."
                : $"is no {type.Name.Split('`')[0]}.";
        }
        catch (Exception cause) when (cause is ArgumentException or FormatException or NotSupportedException or InvalidOperationException)
        {
            // The constructor of a user's type may refuse a value.
            return $"is not valid: its type has refused it with {cause.GetType().Name}.";
        }
    }

    public Value Write(object? argument)
    {
        var type = DeclaredTypes.Plain(parameter.ParameterType);
        var fitted =
            argument is IConvertible && (type.IsPrimitive || type == typeof(decimal)) ? Convert.ChangeType(argument, type) : argument;
        var isRounded = argument is double or float or decimal && fitted is not (double or float or decimal)
            && !argument.Equals(Convert.ChangeType(fitted, argument.GetType()));
        return fitted is null || (type.IsInstanceOfType(fitted) && !isRounded)
            ? json.Write(fitted, parameter.ParameterType, ValueType.Json)
            : throw new ArgumentException(
                $"Parameter '{parameter.Name}' is a {type.Name}, not a {argument!.GetType().Name}.", nameof(argument));
    }

    /// <summary>Compares two values as C# does: 1.50 is 1.5, and a time is the same at each offset.</summary>
    public bool AreEqual(Value one, Value other) =>
        one == other || (TryRead(one, out var first) is null && TryRead(other, out var second) is null && Equals(first, second));

    private static long? ToBound(object bound, int step) =>
        decimal.TryParse($"{bound}", out var number) && decimal.IsInteger(number) && Math.Abs(number) < long.MaxValue
            ? (long)number + step
            : null;
}
