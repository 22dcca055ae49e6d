using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.Client;

/// <summary>A parameter of an interface's method, as an argument of its operation.</summary>
/// <param name="Name">The argument's name.</param>
/// <param name="Position">The parameter's position.</param>
/// <param name="Type">The type of its value.</param>
internal sealed record MethodArgument(string Name, int Position, Type Type)
{
    /// <summary>Whether the generator has written it.</summary>
    private bool IsGenerated { get; init; }

    /// <summary>The generator copies a default only for a parameter of which null is a value.</summary>
    private object? Default { get; init; }

    /// <summary>Whether a null is sent. A person's own interface leaves an argument out with <c>= null</c>.</summary>
    private bool SendsNull { get; init; }

    public static MethodArgument Of(ParameterInfo parameter, bool isGenerated)
    {
        var name = parameter.GetCustomAttribute<CsmrNameAttribute>()?.Name ?? parameter.Name!;
        var type = parameter.ParameterType;
        var isWrapped = typeof(IGiven).IsAssignableFrom(type);
        var sentName = isGenerated ? JsonNamingPolicy.CamelCase.ConvertName(name) : name;
        return new(sentName, parameter.Position, isWrapped ? type.GenericTypeArguments[0] : type)
        {
            IsGenerated = isGenerated,
            Default = isGenerated && !isWrapped && parameter.HasDefaultValue ? parameter.DefaultValue : null,
            SendsNull = parameter.HasDefaultValue ? parameter.DefaultValue is not null : !isGenerated,
        };
    }

    /// <summary>Adds a value to the arguments of a call, unless it is left out. Then the server's default counts.</summary>
    public void AddTo(Dictionary<string, object?> arguments, object? value, JsonSerializerOptions format)
    {
        var takesNull = value is IGiven ? value is IGiven { IsGiven: true } : SendsNull;
        if (value is IGiven given)
        {
            value = given.IsGiven ? given.Value : null;
        }

        if (IsGenerated && value is string text)
        {
            ValueFormat.RequireText(text);
        }

        var written = DeclaredValue.ToArgument(value, Type, format);
        if (written is null ? takesNull : !Equals(value, Default))
        {
            arguments[Name] = written;
        }
    }

    /// <summary>Compares an object that a generated method sends with its copy.</summary>
    /// <exception cref="ArgumentException">They differ.</exception>
    public void RequireCopy(object? value, ValueFormat format)
    {
        if (value is not (null or IGiven) && !ValueComparison.IsLazy(value)
            && format.Contracts.GetContract(Type).Kind != JsonTypeInfoKind.None)
        {
            format.RequireCopy(value, JsonSerializer.SerializeToElement(value, Type, format.Writing), Type);
        }
    }
}
