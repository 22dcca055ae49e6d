using System.Collections.Frozen;
using Csmr.Composition.Findings;

namespace Csmr.Cli.Generating;

/// <summary>Makes names, literals and comments of the texts in a manifest or in a gateway's answer. No such text can become code.</summary>
internal static class CSharpText
{
    private static readonly FrozenSet<string> Keywords = ("abstract as base bool break byte case catch char checked class const continue "
        + "decimal default delegate do double else enum event explicit extern false finally fixed float for foreach goto if implicit in "
        + "int interface internal is lock long namespace new null object operator out override params private protected public readonly "
        + "ref return sbyte sealed short sizeof stackalloc static string struct switch this throw true try typeof uint ulong unchecked "
        + "unsafe ushort using virtual void volatile while").Split(' ').ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Returns <c>PlaceOrder</c> for <c>place-order</c>. The name has only ASCII letters and digits, and a letter first.</summary>
    public static string ToPascal(string name)
    {
        var words = string.Concat(name.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : ' '))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var joined = string.Concat(words.Select(static word => $"{char.ToUpperInvariant(word[0])}{word[1..]}"));
        return joined.Length > 0 && char.IsAsciiLetter(joined[0]) ? joined : $"X{joined}";
    }

    public static string ToCamel(string name)
    {
        var pascal = ToPascal(name);
        return $"{char.ToLowerInvariant(pascal[0])}{pascal[1..]}";
    }

    public static string EscapeKeyword(string identifier) => Keywords.Contains(identifier) ? $"@{identifier}" : identifier;

    public static bool IsNamespace(string text) => text.Split('.').All(static part => part.Length > 0 && !char.IsDigit(part[0])
        && !Keywords.Contains(part) && part.All(static letter => char.IsLetterOrDigit(letter) || letter == '_'));

    public static string ToLiteral(string text) => $"\"{string.Concat(text.Select(static letter =>
        letter is >= ' ' and <= '~' and not ('"' or '\\') ? $"{letter}" : $"\\u{(int)letter:x4}"))}\"";

    /// <summary>Returns one line of text for an XML comment.</summary>
    public static string ToComment(string prose) => string.Concat(VisibleText.EscapeProse(prose).Select(static letter => letter switch
    {
        '&' => "&amp;",
        '<' => "&lt;",
        '>' => "&gt;",
        >= '\ufffe' => "\ufffd",
        _ => $"{letter}",
    }));
}
