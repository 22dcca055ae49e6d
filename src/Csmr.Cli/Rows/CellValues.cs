using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Administration.Status;

namespace Csmr.Cli.Rows;

/// <summary>Writes a value of a file as the JSON that its member takes. A number may be as a spreadsheet saves it.</summary>
internal sealed partial class CellValues(DecimalMark decimalMark, TimeValues times)
{
    public static bool IsJson(string text) => MeasureJson(text) is not null;

    /// <summary>Returns how many lists and objects stand within each other; null if the text is no JSON.</summary>
    public static int? MeasureJson(string text)
    {
        var inner = text.AsSpan().Trim(" \t\r\n");
        if (inner is not (['{', .., '}'] or ['[', .., ']'] or ['"', .., '"']))
        {
            return inner is "true" or "false" or "null" || JsonNumber().IsMatch(inner) ? 0 : null;
        }

        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = int.MaxValue });
            var depth = 0;
            while (reader.Read())
            {
                if (reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject)
                {
                    depth = Math.Max(depth, reader.CurrentDepth + 1);
                }
            }

            return depth;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns null, or what is wrong with the value. Then nothing is written.</summary>
    /// <exception cref="RowFileException">It could mean two things.</exception>
    public string? TryWrite(NamedValue value, ListedColumn member, CellPlace place, Utf8JsonWriter json)
    {
        var text = value.Form == ValueForm.Cell ? RowFormat.Unprotect(value.Text) : value.Text;
        var isSpan = member is { Kind: "text", Type: nameof(TimeSpan) };
        var flaw = (value.Form, member.Kind) switch
        {
            (ValueForm.Json, _) when isSpan && JsonNumber().IsMatch(text) =>
                Write(times.TryReadCount(text, place, out var span), span, json),
            (ValueForm.Json, _) => WriteJson(text, json),
            _ when isSpan => TryWriteSpan(text.Trim(), place, json),
            (_, "number" or "integer") => TryWriteNumber(text.Trim(), member.Kind == "integer", place, json),
            (_, "bool") => TryWriteBool(text.Trim(), json),
            (_, "time" or "date") => Write(times.TryReadTime(text.Trim(), member.Kind == "date", place, out var time), time, json),
            (ValueForm.Cell, not "text") when MeasureJson(value.Text) is { } depth => depth > ImportRequest.DepthMax
                ? $"is nested more than {ImportRequest.DepthMax} deep."
                : WriteJson(text.Trim(), json),
            _ => Write(flaw: null, text, json),
        };
        return flaw is null ? null : $"{place.Subject} {flaw}";
    }

    private static string? Write(string? flaw, string text, Utf8JsonWriter json)
    {
        if (flaw is null)
        {
            json.WriteStringValue(text);
        }

        return flaw;
    }

    private static string? WriteJson(string text, Utf8JsonWriter json)
    {
        json.WriteRawValue(text, skipInputValidation: true);
        return null;
    }

    private static string? TryWriteBool(string cell, Utf8JsonWriter json)
    {
        bool? value = cell.ToUpperInvariant() switch
        {
            "TRUE" or "T" or "YES" or "Y" or "1" or "WAHR" or "VRAI" or "VERDADERO" => true,
            "FALSE" or "F" or "NO" or "N" or "0" or "FALSCH" or "FAUX" or "FALSO" => false,
            _ => null,
        };
        if (value is null)
        {
            return "is neither true nor false.";
        }

        json.WriteBooleanValue(value.Value);
        return null;
    }

    // A spreadsheet saves a long id as 1.23457E+11.
    private static string? TryWriteInteger(string number, Utf8JsonWriter json)
    {
        if (!decimal.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) || !decimal.IsInteger(value))
        {
            return "is no integer such as 1234.";
        }

        if (number.Split('e', 'E') is [var digits, var power]
            && (!int.TryParse(power, CultureInfo.InvariantCulture, out var places) || places > CountFraction(digits)))
        {
            return "may have lost digits. Give the column a number format, and save the file again.";
        }

        json.WriteNumberValue(decimal.Truncate(value));
        return null;

        static int CountFraction(string digits) => digits.Split('.') is [_, var fraction] ? fraction.Length : 0;
    }

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex JsonNumber();

    [GeneratedRegex(
        @"^(?<sign>[-+\u2212]?)(?<whole>[0-9]*|[1-9][0-9]{0,2}(?<group>[.,' \u00a0\u202f\u2019])[0-9]{3}(\k<group>[0-9]{3})*)"
            + @"((?<mark>[.,])(?<fraction>[0-9]+))?(?<exponent>[eE][-+]?[0-9]+)?$",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Number();

    private string? TryWriteSpan(string text, CellPlace place, Utf8JsonWriter json) =>
        ReadNumber(text, isInteger: false, place) is { } count
            ? Write(times.TryReadCount(count, place, out var span), span, json)
            : Write(times.TryReadSpan(text, place, out span), span, json);

    private string? TryWriteNumber(string text, bool isInteger, CellPlace place, Utf8JsonWriter json)
    {
        if (!isInteger && text is "NaN" or "Infinity" or "-Infinity")
        {
            return Write(flaw: null, text, json);
        }

        if (ReadNumber(text, isInteger, place) is not { } number)
        {
            return $"is no number such as 1234{decimalMark.Value}5.";
        }

        return isInteger ? TryWriteInteger(number, json) : WriteJson(number, json);
    }

    /// <summary>Returns the number as JSON; null if the text is none.</summary>
    private string? ReadNumber(string text, bool isInteger, CellPlace place)
    {
        if (text is [not '0', ..] && !text.AsSpan().ContainsAnyExceptInRange('0', '9'))
        {
            return text;
        }

        var parts = Number().Match(text).Groups;
        var whole = parts["whole"].Value;
        var mark = parts["mark"].Value;
        var fraction = parts["fraction"].Value;
        var group = parts["group"].Value;
        if (whole.Length + fraction.Length == 0 || (group.Length > 0 && group == mark))
        {
            return null;
        }

        var shown = (mark, group) switch { (".", _) or ("", ",") => '.', (",", _) or ("", ".") => ',', _ => (char?)null };
        var mayBeGrouped = whole is [not '0', ..] and { Length: <= 3 } && fraction.Length == 3 && !parts["exponent"].Success;
        if (decimalMark.Value is null && mayBeGrouped)
        {
            decimalMark.NoteDoubt(mark[0], isInteger, place);

            // The first pass sends no row. An integer lets it go on with the next cell.
            return whole;
        }

        if (decimalMark.Value is null && shown is not null)
        {
            decimalMark.NoteShown(shown.Value, place);
        }
        else if (shown is not null && shown != decimalMark.Value)
        {
            if (!mayBeGrouped)
            {
                return null;
            }

            whole += fraction;
            fraction = "";
        }

        var digits = string.Concat(whole.Where(char.IsAsciiDigit)).TrimStart('0').PadLeft(1, '0');
        var sign = parts["sign"].Value is "" or "+" ? "" : "-";
        return $"{sign}{digits}{(fraction.Length > 0 ? "." : "")}{fraction}{parts["exponent"].Value}";
    }
}
