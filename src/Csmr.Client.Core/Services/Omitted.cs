using System.Runtime.CompilerServices;

namespace Csmr.Client;

/// <summary>
/// The defaults of guards and filters that have no neutral value. A typed client refuses a null for these arguments, so an unset variable
/// never widens a search or removes a guard. To leave one out on a condition, write <c>owner ?? Omitted.Text</c>.
/// </summary>
public static class Omitted
{
    /// <summary>Stands for a text that is left out.</summary>
    public const string Text = "\0(omitted)";

    /// <summary>Stands for a token or a bound that is left out.</summary>
    public const long Number = long.MinValue;

    /// <summary>Returns a guard for a call; null if it is left out.</summary>
    internal static string? Read(string? given, string omitted = Text, [CallerArgumentExpression(nameof(given))] string name = "") =>
        Require(given, name) == omitted ? null : given;

    /// <inheritdoc cref="Read(string, string, string)"/>
    internal static long? Read(long? given, long omitted = Number, [CallerArgumentExpression(nameof(given))] string name = "") =>
        (given ?? throw RefuseNull(name)) == omitted ? null : given;

    internal static string Require(string? given, [CallerArgumentExpression(nameof(given))] string name = "") =>
        given ?? throw RefuseNull(name);

    private static ArgumentNullException RefuseNull(string name) =>
        new(name, "A guard or a filter cannot be null. Give a value, or leave the argument out.");
}
