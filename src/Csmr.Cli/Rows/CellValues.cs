using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Csmr.Cli.Rows;

/// <summary>Reads numbers, truth values and times as spreadsheets save them. It does not guess at one that could mean two things.</summary>
/// <param name="decimalMark">Null if the user has not said it.</param>
/// <param name="dateFormat">Null if the user has not said it.</param>
/// <param name="hasPoints">Whether the form of the file says that it has decimal points.</param>
internal sealed partial class CellValues(char? decimalMark, string? dateFormat, bool hasPoints)
{
    private static readonly string[] Clocks = ["", " H:mm", " H:mm:ss", " h:mm tt", " h:mm:ss tt"];
    private static readonly string[] PlainDates = ["yyyy-M-d", "yyyy/M/d", "d.M.yyyy", "d MMM yyyy", "d-MMM-yyyy", "MMM d, yyyy"];

    private readonly string[] _times =
        [.. (dateFormat is null ? PlainDates : [dateFormat]).SelectMany(static date => Clocks.Select(clock => date + clock))];

    public static bool IsJson(string text)
    {
        if (text.AsSpan().TrimStart() is not [var first, ..]
            || !(char.IsAsciiDigit(first) || "{[\"-tfn".Contains(first, StringComparison.Ordinal)))
        {
            return false;
        }

        try
        {
            JsonDocument.Parse(text).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Writes a cell that is not empty as a value of a kind.</summary>
    /// <returns>Null, or what is wrong with it. Then nothing is written.</returns>
    public string? TryWrite(string cell, string kind, Utf8JsonWriter json)
    {
        switch (kind)
        {
            case "number" or "integer":
                return TryWriteNumber(cell.Trim(), kind == "integer", json);
            case "bool":
                return TryWriteBool(cell.Trim(), json);
            case "time" or "date":
                return TryWriteTime(cell.Trim(), kind == "date", json);
            case not "text" when IsJson(cell):
                json.WriteRawValue(cell.Trim(), skipInputValidation: true);
                return null;
            default:
                json.WriteStringValue(RowFormat.Unprotect(cell));
                return null;
        }
    }

    private static string? TryWriteBool(string cell, Utf8JsonWriter json)
    {
        bool? value = cell.ToUpperInvariant() switch
        {
            "TRUE" or "YES" or "Y" or "1" or "WAHR" or "VRAI" or "VERDADERO" => true,
            "FALSE" or "NO" or "N" or "0" or "FALSCH" or "FAUX" or "FALSO" => false,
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
    private static string? TryWriteInteger(string number, int fractionDigits, string exponent, Utf8JsonWriter json)
    {
        if (!decimal.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) || !decimal.IsInteger(value))
        {
            return "is no integer.";
        }

        if (exponent is [_, .. var power]
            && (!int.TryParse(power, CultureInfo.InvariantCulture, out var places) || places > fractionDigits))
        {
            return "may have lost digits. Give the column a number format, and save the file again.";
        }

        json.WriteNumberValue(decimal.Truncate(value));
        return null;
    }

    [GeneratedRegex(@"(?<=:[0-9.]+[-+][0-9]{2})(?=[0-9]{2}$)", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PlaceOfColon();

    [GeneratedRegex(
        @"^(?<sign>[-+\u2212]?)(?<whole>[0-9]*|[1-9][0-9]{0,2}(?<group>[.,' \u00a0\u202f\u2019])[0-9]{3}(\k<group>[0-9]{3})*)"
            + @"((?<mark>[.,])(?<fraction>[0-9]+))?(?<exponent>[eE][-+]?[0-9]+)?$",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Number();

    private string? TryWriteNumber(string cell, bool isInteger, Utf8JsonWriter json)
    {
        if (!isInteger && RowFormat.Unprotect(cell) is "NaN" or "Infinity" or "-Infinity")
        {
            json.WriteStringValue(RowFormat.Unprotect(cell));
            return null;
        }

        var parts = Number().Match(cell).Groups;
        var whole = parts["whole"].Value;
        var mark = parts["mark"].Value;
        var fraction = parts["fraction"].Value;
        var mayBeGrouped = whole is [not '0', ..] and { Length: <= 3 } && fraction.Length == 3 && !parts["exponent"].Success;
        if (mayBeGrouped && decimalMark is null && (mark == "," || !hasPoints || isInteger))
        {
            return $"could be {whole}{fraction} or {whole}.{fraction}. Say --decimal point or --decimal comma.";
        }

        if (mayBeGrouped && decimalMark is not null && mark[0] != decimalMark)
        {
            whole += fraction;
            mark = "";
            fraction = "";
        }

        var group = parts["group"].Value;
        if (whole.Length + fraction.Length == 0 || (group.Length > 0 && (group == mark || group[0] == decimalMark))
            || (mark.Length > 0 && mark[0] != (decimalMark ?? mark[0])))
        {
            return "is no number.";
        }

        var digits = string.Concat(whole.Where(char.IsAsciiDigit)).TrimStart('0').PadLeft(1, '0');
        var sign = parts["sign"].Value is "" or "+" ? "" : "-";
        var number = $"{sign}{digits}{(fraction.Length > 0 ? "." : "")}{fraction}{parts["exponent"].Value}";
        if (isInteger)
        {
            return TryWriteInteger(number, fraction.Length, parts["exponent"].Value, json);
        }

        json.WriteRawValue(number, skipInputValidation: true);
        return null;
    }

    private string? TryWriteTime(string cell, bool isDate, Utf8JsonWriter json)
    {
        // An export has this form, with its offset. The class reads it.
        if (cell is [_, _, _, _, '-', _, _, '-', _, _, 'T' or ' ', _, _, ':', ..] && !isDate && !cell.EndsWith('M'))
        {
            json.WriteStringValue(PlaceOfColon().Replace(cell, ":"));
            return null;
        }

        if (!DateTime.TryParseExact(cell, [.. _times, "yyyy-MM-dd", "s"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            || (isDate && time != time.Date))
        {
            return $"is no {(isDate ? "date such as 2030-01-31" : "time such as 2030-01-31 12:00")}. "
                + "For another form, say it: --date-format M/d/yyyy or --date-format d/M/yyyy.";
        }

        json.WriteStringValue(time.ToString(isDate ? "yyyy-MM-dd" : "s", CultureInfo.InvariantCulture));
        return null;
    }
}
