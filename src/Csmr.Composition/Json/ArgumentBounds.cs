using System.Text;
using System.Text.Json;

namespace Csmr.Composition.Json;

/// <summary>Checks values against the bounds of their parameters.</summary>
public static class ArgumentBounds
{
    /// <summary>
    /// The maximum nesting of JSON in a step's arguments. Clients' values always fit, even if a manifest wraps them. The limit only affects operations that nest
    /// their own earlier results. It keeps answers within 64 levels, the limit of many JSON parsers.
    /// </summary>
    public const int StepDepthMax = 56;

    /// <summary>The name of a step's parameter whose bytes are no JSON, so they have no nesting. Groups know it from level 9 on.</summary>
    public const string RawBytes = "$bytes";

    /// <summary>Checks the value of a step's argument, including its nesting, because a manifest may have composed it.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="value">The value, which must have the right type.</param>
    /// <returns>The problem; null if there is none.</returns>
    public static ArgumentProblem? FindInStep(ParameterDefinition parameter, Value value) =>
        value.Kind == ValueKind.Json && parameter.Name != RawBytes && IsTooDeep(value.AsJson())
            ? new ArgumentProblem(ArgumentCodes.TooDeep, parameter.Name, $"argument '{parameter.Name}' is nested deeper than {StepDepthMax} levels")
            : Find(parameter, value);

    /// <summary>Checks a value of the right type.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="value">The value.</param>
    /// <returns>The problem; null if there is none.</returns>
    public static ArgumentProblem? Find(ParameterDefinition parameter, Value value) => value.Kind switch
    {
        ValueKind.Null when !parameter.IsOptional =>
            new ArgumentProblem(ArgumentCodes.Missing, parameter.Name, $"argument '{parameter.Name}' is missing: a {parameter.Type} is required"),
        ValueKind.Long => FindLong(parameter, value.AsLong()),
        ValueKind.String when parameter.BytesMin is not null || parameter.BytesMax is not null =>
            FindLength(parameter, Encoding.UTF8.GetByteCount(value.AsString())),
        ValueKind.Json when parameter.Type.Carrier == ValueKind.Long => new ArgumentProblem(
            ArgumentCodes.WrongType, parameter.Name, $"argument '{parameter.Name}' must be a long, but is the decimal {value}"),
        ValueKind.Json => FindLength(parameter, value.AsJson().Length) ?? FindInItems(parameter, value),
        _ => null,
    };

    /// <summary>Whether a parameter has bounds in addition to its type. For JSON, the nesting is always limited.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <returns>Whether it has bounds.</returns>
    public static bool Has(ParameterDefinition parameter) =>
        parameter is not { Minimum: null, Maximum: null, BytesMin: null, BytesMax: null } || parameter.Type.Carrier == ValueKind.Json;

    /// <summary>Returns the size of a value as UTF-8 or JSON text, in bytes.</summary>
    /// <param name="value">The value.</param>
    /// <returns>The size; 0 for null.</returns>
    public static int GetSize(Value value) => value.Kind switch
    {
        ValueKind.Null => 0,
        ValueKind.Json => value.AsJson().Length,
        _ => Encoding.UTF8.GetByteCount(value.ToString()),
    };

    /// <summary>How deeply a JSON text is nested.</summary>
    /// <param name="json">The text.</param>
    /// <returns>The levels of objects and lists.</returns>
    internal static int GetDepth(ReadOnlySpan<byte> json)
    {
        var (level, deepest, isInText) = (0, 0, false);
        for (var i = 0; i < json.Length; i++)
        {
            switch (json[i])
            {
                case (byte)'"':
                    isInText = !isInText;
                    break;
                case (byte)'\\':
                    i++;
                    break;
                case (byte)'{' or (byte)'[' when !isInText:
                    deepest = Math.Max(deepest, ++level);
                    break;
                case (byte)'}' or (byte)']' when !isInText:
                    level--;
                    break;
            }
        }

        return deepest;
    }

    /// <summary>Describes the bounds of an integer, for messages.</summary>
    /// <param name="minimum">The minimum.</param>
    /// <param name="maximum">The maximum.</param>
    /// <returns>The text.</returns>
    internal static string Describe(long? minimum, long? maximum) => (minimum, maximum) switch
    {
        (null, null) => "an integer of 64 bits",
        (_, null) => $"an integer of at least {minimum}",
        (null, _) => $"an integer of at most {maximum}",
        _ => $"an integer from {minimum} to {maximum}",
    };

    /// <summary>Describes a null that would remove a guard or a filter.</summary>
    internal static ArgumentProblem RefuseNull(ParameterDefinition parameter) => new(
        ArgumentCodes.WrongType,
        parameter.Name,
        $"argument '{parameter.Name}' is null, but must be a {parameter.Type}; leave it out if the call needs none");

    private static bool HasMember(Value item, string name) =>
        JsonElement.Parse(item.AsJson()) is { ValueKind: JsonValueKind.Object } record && record.TryGetProperty(name, out _);

    private static bool IsTooDeep(ReadOnlySpan<byte> json)
    {
        // Nearly all values have too few brackets to be nested too deeply.
        if (json.Count((byte)'{') + json.Count((byte)'[') <= StepDepthMax)
        {
            return false;
        }

        return GetDepth(json) > StepDepthMax;
    }

    private static ArgumentProblem? FindInItems(ParameterDefinition parameter, Value value)
    {
        if (parameter.Type.Element is not { } element || (parameter.ItemsMax is null && parameter.Items.Count == 0))
        {
            return null;
        }

        var count = JsonItems.Count(value);
        if (count > parameter.ItemsMax)
        {
            return new ArgumentProblem(
                ArgumentCodes.TooLong, parameter.Name, $"argument '{parameter.Name}' has {count} items, but at most {parameter.ItemsMax} are allowed");
        }

        var items = parameter.Items.Count > 0 ? JsonItems.All(value, element) : [];
        for (var i = 0; i < items.Length; i++)
        {
            foreach (var definition in parameter.Items)
            {
                var part = element.Fields.Count > 0 ? JsonMember.Read(items[i].AsJson(), definition.Name, definition.Type) : items[i];
                var isNullGiven = part.IsNull && definition.Null == NullMeaning.Error && HasMember(items[i], definition.Name);
                if ((isNullGiven ? RefuseNull(definition) : Find(definition, part)) is { } problem)
                {
                    return problem with { Argument = parameter.Name, Message = $"item {i} of '{parameter.Name}': {problem.Message}" };
                }
            }
        }

        return null;
    }

    private static ArgumentProblem? FindLong(ParameterDefinition parameter, long value) =>
        value < parameter.Minimum || value > parameter.Maximum
            ? new ArgumentProblem(
                ArgumentCodes.OutOfBounds,
                parameter.Name,
                $"argument '{parameter.Name}' is {value}, but must be {Describe(parameter.Minimum, parameter.Maximum)}")
            : null;

    private static ArgumentProblem? FindLength(ParameterDefinition parameter, int bytes)
    {
        if (bytes < parameter.BytesMin)
        {
            return new ArgumentProblem(
                ArgumentCodes.TooShort,
                parameter.Name,
                $"argument '{parameter.Name}' has {bytes} bytes, but at least {parameter.BytesMin} are required");
        }

        return bytes > parameter.BytesMax
            ? new ArgumentProblem(
                ArgumentCodes.TooLong,
                parameter.Name,
                $"argument '{parameter.Name}' has {bytes} bytes, but at most {parameter.BytesMax} are allowed")
            : null;
    }
}
