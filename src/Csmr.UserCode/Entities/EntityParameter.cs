using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Composition.Json;
using Csmr.Entities;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Json;
using Csmr.UserCode.Net10;

namespace Csmr.UserCode.Entities;

/// <summary>A parameter of an entity's method. Gateways check clients' values with it, and replicas check all.</summary>
internal sealed class EntityParameter(ParameterInfo parameter, CallJson json)
{
    private readonly ValidationAttribute[] _rules = [.. parameter.GetCustomAttributes<ValidationAttribute>()];
    private readonly NullabilityInfo _nullability = new NullabilityInfoContext().Create(parameter);
    private readonly object? _default = DeclaredTypes.GetDefault(parameter);

    public string Name { get; } = GetName(parameter);

    /// <summary>Its name for people.</summary>
    public string Place { get; } = $"Argument '{GetName(parameter)}' of {parameter.Member.ReflectedType!.Name}.{parameter.Member.Name}";

    public int Position => parameter.Position;

    /// <summary>Whether a null that the caller gives differs from a missing argument.</summary>
    public bool TakesNull => _default is not null && _nullability.WriteState != NullabilityState.NotNull;

    private MeterLimits AtGateway => field ??= MeterLimits.Of(parameter.Member.ReflectedType!) with { IsReplicated = false };

    private bool IsOptional => parameter.HasDefaultValue || _nullability.WriteState == NullabilityState.Nullable;

    public static string GetName(ParameterInfo parameter) =>
        JsonNamingPolicy.CamelCase.ConvertName(parameter.GetCustomAttribute<StoredNameAttribute>()?.Name ?? parameter.Name ?? "");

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
            Null = TakesNull ? NullMeaning.Value : NullMeaning.Missing,
            Minimum = least,
            Maximum = most,
            Schema = schema,
            Example = type.Carrier == ValueKind.Long ? $"{Math.Min(Math.Max(1, least ?? 1), most ?? long.MaxValue)}"
                : type.Element?.Fields is [_, ..] ? null : SchemaExamples.Find(schema),
            CheckValue = isPlain ? null : CheckAtGateway,
        };
    }

    /// <summary>Returns null, or the flaw as the end of a sentence. The text is the same in each version of .NET.</summary>
    public string? TryRead(Value value, out object? argument)
    {
        if (json.Exact is null)
        {
            return TryConvert(value, out argument);
        }

        using var culture = new InvariantCulture();
        return TryConvert(value, out argument);
    }

    /// <summary>Tells how an argument of a later call would differ from the one that the method has given; null if it does not.</summary>
    public ValueLoss? FindLoss(object? given, object? arriving) =>
        given is null ? null : json.Exact?.FindLoss(Fit(given), arriving, parameter.ParameterType, Place);

    public bool TakesAsCollection(Array? items) =>
        parameter.ParameterType != typeof(object) && parameter.ParameterType.IsInstanceOfType(items);

    public Value Write(object? argument)
    {
        var type = DeclaredTypes.Plain(parameter.ParameterType);
        var fitted = Fit(argument);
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

    private string? CheckAtGateway(Value value) => AtGateway.Run(() => TryRead(value, out _), out var flaw) == Limit.None
        ? flaw
        : "is not valid: its type or its rules need too many steps, or too much memory.";

    private string? TryConvert(Value value, out object? argument)
    {
        argument = _default;
        try
        {
            var isNull = GivenNull.Is(value) && TakesNull;
            var isMissing = !isNull && GivenNull.IsAny(value);
            argument = isNull ? null : isMissing ? _default : json.Read(value, parameter.ParameterType);
            json.Rules.Check(owner: null, argument, Name, _rules, parameter.Name);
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
                : ValueForms.Explain(type, hasExamples: json.Exact is not null);
        }
        catch (Exception cause) when (cause is ArgumentException or FormatException or NotSupportedException or InvalidOperationException)
        {
            // The constructor of a user's type may refuse a value.
            return $"is not valid: its type has refused it with {cause.GetType().Name}.";
        }
    }

    // C# would convert 5 to a long, but a later call gets its arguments as objects. 9.99 must become 9.99m, in each build.
    private object? Fit(object? argument) =>
        DeclaredTypes.Plain(parameter.ParameterType) is var type && argument is IConvertible
            && (type.IsPrimitive || type == typeof(decimal))
            ? Net10Numbers.ChangeType(argument, type)
            : argument;

    private static long? ToBound(object bound, int step) =>
        decimal.TryParse($"{bound}", out var number) && decimal.IsInteger(number) && Math.Abs(number) < long.MaxValue
            ? (long)number + step
            : null;
}
