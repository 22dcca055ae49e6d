using System.Diagnostics.CodeAnalysis;

namespace Csmr.Client;

/// <summary>An optional argument of which null is a value. Pass the value itself, or leave the argument out.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
[SuppressMessage("Usage", "CA2225", Justification = "The constructor is the named form.")]
public readonly record struct Given<T> : IGiven
{
    /// <summary>Gives a value.</summary>
    /// <param name="value">The value, which may be null.</param>
    public Given(T value)
    {
        Value = value;
        IsGiven = true;
    }

    /// <summary>The value; the default of its type if there is none.</summary>
    public T Value { get; }

    /// <summary>False if the argument was left out.</summary>
    public bool IsGiven { get; }

    object? IGiven.Value => Value;

    /// <summary>Gives a value.</summary>
    /// <param name="value">The value, which may be null.</param>
    public static implicit operator Given<T>(T value) => new(value);
}

/// <summary>A <see cref="Given{T}"/> of any type.</summary>
internal interface IGiven
{
    bool IsGiven { get; }

    object? Value { get; }
}
