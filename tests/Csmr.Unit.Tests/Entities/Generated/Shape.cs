namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>A generated type, with the C# that works on its values. Each function takes and returns source text.</summary>
/// <param name="Type">Its name in C#.</param>
/// <param name="Make">Makes a new value of a number.</param>
/// <param name="Show">Tells all that ordinary code can notice of a value that is not null.</param>
internal sealed record Shape(string Type, Func<string, string> Make, Func<string, string> Show)
{
    /// <summary>A statement that changes a variable by a number, in place if the type allows that.</summary>
    public Func<string, string, string> Change { get; init; } = (variable, number) => $"{variable} = {Make(number)};";

    /// <summary>Whether a change leaves each object of it as it was, so that it can be static, or an item of a set.</summary>
    public bool IsImmutable { get; init; } = true;

    /// <summary>Whether a call may be refused because of it. All other calls must work.</summary>
    public bool MayBeRefused { get; init; }
}
