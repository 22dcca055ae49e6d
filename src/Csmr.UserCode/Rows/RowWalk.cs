using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Csmr.Comparing;
using Csmr.Machines.Rows;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Rows;

/// <summary>
/// Walks an imported row beside its class, to each depth, and writes it in the form that the class reads. It finds the mistakes that the
/// class would read without a word: an unknown member, a null, an enum without a name. It also takes what people write for a value:
/// <c>Past Due</c> for a member of an enum, or <c>c17</c> for a typed id.
/// <para>
/// A row of an export has what a method has stored. So it may have a null that the class does not expect, or a number for an enum.
/// </para>
/// <para>
/// The class reads each row after the walk, so the walk leaves plain values to it. If the class fails, a second walk probes them one by
/// one. That finds the value for the message. It also tells whether a converter wants <c>4711</c> as a text, which no cell of CSV shows.
/// </para>
/// </summary>
internal sealed class RowWalk(EntityType type, RowShapes shapes, Row row, bool probes, Utf8JsonWriter json)
{
    private static readonly JsonWriterOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

#pragma warning disable SYSLIB1045, MA0110 // Planted defects compile this project without source generators.
    // The serializer would read "8" as eight days, and "5:30" as hours and minutes.
    private static readonly Regex FullSpan = new(
        @"^-?([0-9]+\.)?([01]?[0-9]|2[0-3]):[0-9]{1,2}:[0-9]{1,2}(\.[0-9]+)?$", RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(1));

    // 3.0 for an integer, or a number in quotes. The text "1.250" is not clear.
    private static readonly Regex ClearNumber = new(
        """^((?<number>-?[0-9]+)\.0+|"(?<number>-?(0|[1-9][0-9]{0,19})(\.([0-9]{1,2}|[0-9]{4,}))?)")$""",
        RegexOptions.ExplicitCapture,
        TimeSpan.FromSeconds(1));
#pragma warning restore SYSLIB1045, MA0110

    private bool IsExported => row.Migration is not null;

    /// <summary>Returns null, or why the row cannot be stored.</summary>
    public static string? TryWrite(EntityType type, RowShapes shapes, Row row, bool probes, out byte[] state)
    {
        var bytes = new ArrayBufferWriter<byte>(row.Json.Length + 64);
        using var json = new Utf8JsonWriter(bytes, Unescaped);
        using var given = JsonDocument.Parse(row.Json);
        var walk = new RowWalk(type, shapes, row, probes, json);
        json.WriteStartObject();
        var flaw = walk.WriteMembers(given.RootElement, shapes.OfEntity(row.Migration ?? type.Migrations.Last), mark: null, isTop: true);
        json.Flush();
        state = bytes.WrittenSpan.ToArray();
        return flaw switch
        {
            null => null,
            { Path: "" } => $"{type.Class.Name} {flaw.Text}",
            _ => $"'{flaw.Path.TrimStart('.')}' of {type.Class.Name} {flaw.Text}",
        };
    }

    private static Flaw Misfit(JsonElement value, string wanted) => new("", $"is {RowNames.Shorten(value.GetRawText())}. {wanted}");

    private static string DescribeForm(Type plain) => Type.GetTypeCode(plain) switch
    {
        TypeCode.String => "It must be a text in quotes.",
        TypeCode.Char => "It must be one character.",
        TypeCode.Boolean => "It must be true or false.",
        TypeCode.Single or TypeCode.Double => $"It must be a number such as 9.99 that a {plain.Name} can hold.",
        >= TypeCode.SByte and <= TypeCode.UInt64 => FormattableString.Invariant(
            $"It must be an integer from {plain.GetField("MinValue")!.GetValue(null)} to {plain.GetField("MaxValue")!.GetValue(null)}."),
        _ when ValueComparison.IsOfDotNet(plain) => $"That {ValueForms.Explain(plain, hasExamples: true)}",
        _ => $"The converter of {ValueLoss.Name(plain)} cannot read that. Write it as an export does.",
    };

    private static bool IsMisread(JsonElement value, Type plain) => value.ValueKind switch
    {
        JsonValueKind.Number when plain == typeof(float) => !value.TryGetSingle(out var single) || !float.IsFinite(single),
        JsonValueKind.Number when plain == typeof(double) => !value.TryGetDouble(out var wide) || !double.IsFinite(wide),
        JsonValueKind.String when plain == typeof(TimeSpan) => !FullSpan.IsMatch(value.GetString()!),
        _ => false,
    };

    // A cell of CSV does not say whether 4711 is a number or a text.
    private static bool MayBeText(JsonElement value) =>
        value.ValueKind is JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False;

    private static Flaw? FindDouble(JsonElement list, Type declared)
    {
        var isSet = declared.Name.Contains("Set`", StringComparison.Ordinal);
        var counts = list.EnumerateArray().CountBy(static item => item.GetRawText());
        return isSet && counts.FirstOrDefault(static one => one.Value > 1).Key is { } twice
            ? new Flaw("", $"has {RowNames.Shorten(twice)} twice. A set has each item once.")
            : null;
    }

    private Flaw? Write(JsonElement value, RowPlace place)
    {
        var plain = DeclaredTypes.Plain(place.Declared);
        if (value.ValueKind == JsonValueKind.Null)
        {
            var isPossible = !place.Declared.IsValueType || !probes || shapes.CanRead(place, "null");
            return place.IsNullable || plain == typeof(JsonElement) || (IsExported && isPossible)
                ? Copy(value)
                : new Flaw("", "cannot be null. Give a value, or leave it out.");
        }

        if (place.Converted is not null)
        {
            return WriteConverted(value, place, "Its converter cannot read that. Write it as an export does.");
        }

        var stored = type.Exact.Types.Of(plain);
        return stored switch
        {
            { Items: { KeyType: null } items } => WriteList(value, place, items),
            { Items: { } items } => WriteDictionary(value, place, items),
            { Json.Kind: JsonTypeInfoKind.Object } => WriteObject(value, stored),
            _ when plain.IsEnum => WriteEnum(value, plain),
            _ when IsMisread(value, plain) => Misfit(value, DescribeForm(plain)),
            _ when !probes => Copy(value),
            _ when !ValueComparison.IsOfDotNet(plain) => WriteConverted(value, place, DescribeForm(plain)),
            _ => WritePlain(value, place),
        };
    }

    private Flaw? Copy(JsonElement value)
    {
        json.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
        return null;
    }

    private Flaw? WritePlain(JsonElement value, RowPlace place)
    {
        var text = value.GetRawText();
        if (shapes.CanRead(place, text))
        {
            return Copy(value);
        }

        if (ClearNumber.Match(text) is not { Success: true } match || !shapes.CanRead(place, match.Groups["number"].Value))
        {
            return Misfit(value, DescribeForm(DeclaredTypes.Plain(place.Declared)));
        }

        json.WriteRawValue(match.Groups["number"].Value, skipInputValidation: true);
        return null;
    }

    private Flaw? WriteConverted(JsonElement value, RowPlace place, string wanted)
    {
        if (!probes || shapes.CanRead(place, value.GetRawText()))
        {
            return Copy(value);
        }

        if (!MayBeText(value) || !shapes.CanRead(place, $"\"{value.GetRawText()}\""))
        {
            return Misfit(value, wanted);
        }

        json.WriteStringValue(value.GetRawText());
        return null;
    }

    private Flaw? WriteEnum(JsonElement value, Type declared)
    {
        var isScalar = value.ValueKind is JsonValueKind.String or JsonValueKind.Number;
        if (!isScalar || FindMember(value.ToString(), declared) is not { } name)
        {
            return Misfit(value, DescribeNames(declared));
        }

        if (value.ValueKind == JsonValueKind.Number)
        {
            return Copy(value);
        }

        json.WriteStringValue(name);
        return null;
    }

    private string DescribeNames(Type declared) => $"It must be one of these: {string.Join(", ", shapes.ListNames(declared))}.";

    /// <summary>Returns the text that the class reads as this value of an enum; null if it has none.</summary>
    private string? FindMember(string text, Type declared)
    {
        var isFlags = declared.IsDefined(typeof(FlagsAttribute), inherit: false);
        if (Int128.TryParse(text, CultureInfo.InvariantCulture, out var number))
        {
            // A value without a name prints as its number.
            var isNamed = Enum.TryParse(declared, text, out var member) && !Int128.TryParse($"{member}", provider: null, out _);
            return IsExported || isNamed || (isFlags && number == 0) ? text : null;
        }

        var names = shapes.ListNames(declared);
        var found = Array.ConvertAll(isFlags ? text.Split(',') : [text], part => FindName(part, names));
        return Array.TrueForAll(found, static name => name is not null) ? string.Join(", ", found) : null;

        static string? FindName(string part, string[] names) =>
            Array.Exists(names, name => name == part || JsonNamingPolicy.CamelCase.ConvertName(name) == part)
                ? part
                : RowNames.Find(part, names);
    }

    private Flaw? WriteList(JsonElement value, RowPlace place, CollectionItems items)
    {
        if (value.ValueKind != JsonValueKind.Array)
        {
            return Misfit(value, "It must be a list in JSON, such as [1, 2] or [\"a\", \"b\"].");
        }

        var inner = place.OfItems(items.ItemType);
        json.WriteStartArray();
        foreach (var (at, item) in value.EnumerateArray().Index())
        {
            if (Write(item, inner) is { } flaw)
            {
                return flaw.In(FormattableString.Invariant($"[{at}]"));
            }
        }

        json.WriteEndArray();
        return probes ? FindDouble(value, DeclaredTypes.Plain(place.Declared)) : null;
    }

    private Flaw? WriteDictionary(JsonElement value, RowPlace place, CollectionItems items)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            return Misfit(value, "It must be an object in JSON, such as {\"a\": 1}.");
        }

        var inner = place.OfItems(items.ItemType);
        json.WriteStartObject();
        foreach (var entry in value.EnumerateObject())
        {
            if ((WriteKey(entry.Name, items.KeyType!) ?? Write(entry.Value, inner)) is { } flaw)
            {
                return flaw.In($"[{RowNames.Shorten(entry.Name)}]");
            }
        }

        json.WriteEndObject();
        return null;
    }

    private Flaw? WriteKey(string key, Type declared)
    {
        var name = declared.IsEnum ? FindMember(key, declared) : key;
        if (name is null)
        {
            return new Flaw("", $"has a wrong key. {DescribeNames(declared)}");
        }

        if ((declared == typeof(TimeSpan) && !FullSpan.IsMatch(key)) || (probes && !CanRead()))
        {
            return new Flaw("", $"has a wrong key. {DescribeForm(TypedIds.FindField(declared)?.FieldType ?? declared)}");
        }

        json.WritePropertyName(name);
        return null;

        bool CanRead() => shapes.CanRead(
            new RowPlace(typeof(Dictionary<,>).MakeGenericType(declared, typeof(int)), Nullability: null),
            $"{{\"{JsonEncodedText.Encode(name)}\":0}}");
    }

    private Flaw? WriteObject(JsonElement value, StoredType stored)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            var members = shapes.Of(stored.Type).Members;
            return value.ValueKind != JsonValueKind.Array && stored.Members is [var only] && TypedIds.FindField(stored.Type) is not null
                ? WriteId(value, only.Name, members[only.Name])
                : Misfit(value, $"It must be an object in JSON, with these members: {string.Join(", ", members.Keys)}.");
        }

        json.WriteStartObject();
        var owner = stored.Type;
        var mark = stored.Json.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        if (mark is not null && (value.TryGetProperty(mark, out var name) || owner.IsAbstract))
        {
            var known = stored.Json.PolymorphismOptions!.DerivedTypes.Where(static one => one.TypeDiscriminator is not null).ToList();
            owner = known.Find(one => $"{one.TypeDiscriminator}" == name.ToString()).DerivedType;
            if (owner is null)
            {
                var names = string.Join(", ", known.Select(static one => one.TypeDiscriminator));
                return Misfit(value, $"Its '{mark}' must be one of these: {names}.");
            }

            json.WritePropertyName(mark);
            Copy(name);
        }

        return WriteMembers(value, shapes.Of(owner), mark, isTop: false) ?? FindLack(value, owner);
    }

    private Flaw? WriteId(JsonElement value, string member, RowPlace inner)
    {
        json.WriteStartObject();
        json.WritePropertyName(member);
        if (inner.Declared == typeof(string) && MayBeText(value))
        {
            json.WriteStringValue(value.GetRawText());
        }
        else if (Write(value, inner) is { } flaw)
        {
            return flaw;
        }

        json.WriteEndObject();
        return null;
    }

    private Flaw? FindLack(JsonElement value, Type owner)
    {
        var lacked = IsExported ? null : Array.Find(shapes.ListRequired(owner), name => !Has(name));
        return lacked is null ? null : Misfit(value, $"It needs the member '{lacked}', which cannot be null.");

        bool Has(string name) => value.TryGetProperty(name, out _) || value.EnumerateObject().Any(one => RowNames.AreAlike(one.Name, name));
    }

    /// <summary>Writes the members of an object that is begun, and ends it.</summary>
    private Flaw? WriteMembers(JsonElement value, RowShape shape, string? mark, bool isTop)
    {
        foreach (var member in value.EnumerateObject())
        {
            var given = member.Name;
            if (given != mark && WriteMember(given, member.Value) is { } flaw)
            {
                return flaw;
            }
        }

        json.WriteEndObject();
        return null;

        Flaw? WriteMember(string given, JsonElement inner)
        {
            // A state keeps the members that its class has lost. --skip-columns reaches only those at the top.
            var isOwn = shape.Members.ContainsKey(given);
            if (!isOwn && IsExported && (!isTop || shape.Removed.Contains(given) || type.Rows.Gates.IsStored(row, given)))
            {
                json.WritePropertyName(given);
                return Copy(inner);
            }

            if ((isOwn ? given : RowNames.Find(given, shape.Members.Keys)) is not { } name)
            {
                var cure = isTop ? "give it to --skip-columns" : "delete it";
                var known = string.Join(", ", shape.Members.Keys);
                return new Flaw("", $"has no member '{RowNames.Shorten(given)}'. Rename it, or {cure}. It has: {known}.");
            }

            if (!isOwn && value.EnumerateObject().Count(one => RowNames.AreAlike(one.Name, name)) > 1)
            {
                return new Flaw("", $"has the member '{name}' twice, once as '{RowNames.Shorten(given)}'. Delete one.");
            }

            json.WritePropertyName(name);
            return Write(inner, shape.Members[name])?.In($".{name}");
        }
    }

    /// <summary>What is wrong, as the end of a sentence. The path grows on the way back to the top.</summary>
    private sealed record Flaw(string Path, string Text)
    {
        public Flaw In(string step) => this with { Path = step + Path };
    }
}
