namespace Csmr.Entities;

/// <summary>An entity refuses a call. The caller gets the code and the message, and the entity stays as it was.</summary>
public sealed class RefusedException : Exception
{
    /// <summary>Creates the refusal.</summary>
    /// <param name="code">For programs: 1 to 64 letters, digits, dots, hyphens or underscores, such as <c>no-funds</c>.</param>
    /// <param name="message">For people: the reason, and what to do.</param>
    /// <exception cref="ArgumentException">The code has other characters.</exception>
    public RefusedException(string code, string message)
        : base(message ?? "") =>
        Code = IsCode(code)
            ? code
            : throw new ArgumentException("A code has 1 to 64 letters, digits, dots, hyphens or underscores.", nameof(code));

    /// <summary>The code of the refusal.</summary>
    public string Code { get; }

    internal static bool IsCode(string? text) =>
        text is { Length: > 0 and <= 64 } && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_');
}
