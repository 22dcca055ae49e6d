using System.Text.Json;
using Csmr.Composition.Json;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.Invocations;

/// <summary>Reads the small JSON objects that administrative requests contain.</summary>
internal static class JsonBody
{
    private const int BytesMax = 64 << 10;

    /// <summary>Reads a body with known members.</summary>
    /// <typeparam name="T">The type of the result.</typeparam>
    /// <param name="context">The request.</param>
    /// <param name="members">
    /// The allowed members and their kinds. <see cref="JsonValueKind.True"/> means a truth value. Arrays and objects must contain strings.
    /// </param>
    /// <param name="read">Creates the result with <see cref="Member"/>. The kinds are already checked.</param>
    /// <param name="filters">The members that narrow what the request affects. They may be missing, but not null.</param>
    /// <returns>The result; null if the body was invalid and the request was answered with a problem. An empty body counts as an object without members.</returns>
    public static async Task<T?> ReadAsync<T>(
        HttpContext context, (string Name, JsonValueKind Kind)[] members, Func<JsonElement, T> read, params string[] filters)
        where T : class
    {
        if (await BodyReader.ReadAsync(context.Request, BytesMax) is not { } bytes)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.TooLarge, $"The body is larger than {BytesMax} bytes, the maximum of an administrative request."));
            return null;
        }

        if (JsonInput.FindWrongEncoding(JsonInput.RemoveByteOrderMark(bytes)) is { } wrong)
        {
            await WriteInvalidAsync(context, $"the body cannot be read: {wrong}");
            return null;
        }

        var text = JsonInput.RemoveByteOrderMark(bytes).ToArray();
        try
        {
            using var document = JsonDocument.Parse(text.AsSpan().Trim(" \t\r\n"u8).IsEmpty ? "{}"u8.ToArray() : text);
            if ((FindFault(document.RootElement, members) ?? FindNull(document.RootElement, filters)) is not { } fault)
            {
                return read(document.RootElement);
            }

            await WriteInvalidAsync(context, fault);
        }
        catch (JsonException flaw)
        {
            await WriteInvalidAsync(context, $"the body is not JSON: {JsonInput.Explain(text, flaw)}");
        }
        catch (InvalidOperationException)
        {
            await WriteInvalidAsync(context, "a text in the body contains an unpaired surrogate (\\ud800 to \\udfff)");
        }

        return null;
    }

    /// <summary>Returns a member of a body; null if it is missing or null.</summary>
    public static JsonElement? Member(this JsonElement body, string name) =>
        body.TryGetProperty(name, out var member) && member.ValueKind != JsonValueKind.Null ? member : null;

    /// <summary>Answers that a request is invalid.</summary>
    public static Task WriteInvalidAsync(HttpContext context, string detail) =>
        ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.InvalidArgument, detail));

    private static string? FindFault(JsonElement body, (string Name, JsonValueKind Kind)[] members)
    {
        if (body.ValueKind != JsonValueKind.Object)
        {
            return $"the body is {DescribeKind(body.ValueKind)}, but must be an object; it may have {Names(members)}";
        }

        return FindTwice(body) ?? body.EnumerateObject().Select(member => FindFault(member, members)).FirstOrDefault(static fault => fault is not null);
    }

    private static string? FindFault(JsonProperty member, (string Name, JsonValueKind Kind)[] members)
    {
        var kind = Array.Find(members, known => member.NameEquals(known.Name)).Kind;
        return kind == JsonValueKind.Undefined ? $"'{Problem.Shown(member.Name)}' is unknown; the body may have {Names(members)}"
            : member.Value.ValueKind == JsonValueKind.Null ? null
            : DescribeKind(member.Value.ValueKind) != DescribeKind(kind) ? $"'{member.Name}' is {DescribeKind(member.Value.ValueKind)}, but must be {DescribeKind(kind)}"
            : kind == JsonValueKind.Array ? FindOther(member, member.Value.EnumerateArray())
            : kind == JsonValueKind.Object ? FindTwice(member.Value) ?? FindOther(member, member.Value.EnumerateObject().Select(static inner => inner.Value))
            : null;
    }

    private static string? FindNull(JsonElement body, string[] filters) =>
        Array.Find(filters, name => body.TryGetProperty(name, out var member) && member.ValueKind == JsonValueKind.Null) is { } filter
            ? $"'{filter}' is null. Give a value, or leave it out for no filter"
            : null;

    private static string? FindOther(JsonProperty member, IEnumerable<JsonElement> values) =>
        values.Where(static value => value.ValueKind != JsonValueKind.String).Select(static value => DescribeKind(value.ValueKind)).FirstOrDefault() is { } other
            ? $"'{member.Name}' contains {other}, but may only contain strings"
            : null;

    // If a name occurs twice, one of the two values would be ignored.
    private static string? FindTwice(JsonElement body) =>
        body.EnumerateObject().GroupBy(static member => member.Name, StringComparer.Ordinal).FirstOrDefault(static named => named.Skip(1).Any()) is { Key: var name }
            ? $"'{Problem.Shown(name)}' is given twice"
            : null;

    private static string Names((string Name, JsonValueKind Kind)[] members) => string.Join(", ", members.Select(static known => $"'{known.Name}'"));

    private static string DescribeKind(JsonValueKind kind) => kind switch
    {
        JsonValueKind.String => "a string",
        JsonValueKind.Number => "a number",
        JsonValueKind.Array => "an array",
        JsonValueKind.Object => "an object",
        JsonValueKind.Null => "null",
        _ => "true or false",
    };
}
