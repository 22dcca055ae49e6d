using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>Fills the private fields of one copy from its properties without a setter, and checks that it gives the same JSON.</summary>
/// <remarks>
/// <list type="number">
/// <item>The value of each such property goes into the field with its name. If the property then gives another value, it computes, and
/// the field gets its old value back.</item>
/// <item>A field with another name gets the value of a property if that makes it right, as with <c>Items =&gt; _lines</c>.</item>
/// <item>Each of these properties must now give what the JSON has. Otherwise the copy is refused.</item>
/// </list>
/// The last two steps are left out if no field can differ. So the other properties of such a type may use the clock, or a new formula.
/// </remarks>
internal sealed class CopyCheck(object copy, HiddenFields fields, JsonSerializerOptions contracts)
{
    private readonly Dictionary<JsonPropertyInfo, JsonElement> _given = [];
    private readonly HashSet<JsonPropertyInfo> _placed = [];
    private bool _mayDiffer = fields.HasOthers;

    /// <summary>Lets a contract for reading check each object.</summary>
    public static void Add(JsonTypeInfo reading, JsonSerializerOptions contracts)
    {
        var fields = WholeObjects.IsOfUser(reading) ? new HiddenFields(reading) : null;
        if (fields is not { Computed.Length: > 0 } || (!fields.HasOthers && fields.Computed.All(one => fields.FindNamed(one) is null)))
        {
            return;
        }

        // The members of the JSON have any order, so all wait for the end of the object.
        var checks = new ConditionalWeakTable<object, CopyCheck>();
        foreach (var member in fields.Computed)
        {
            var taker = reading.CreateJsonPropertyInfo(typeof(JsonElement), member.Name);
            taker.Set = (copy, json) => Of(copy)._given[member] = (JsonElement)json!;
            reading.Properties[reading.Properties.IndexOf(member)] = taker;
        }

        var ofUser = reading.OnDeserialized;
        reading.OnDeserialized = copy =>
        {
            Of(copy).FillNamed();
            ofUser?.Invoke(copy);
            Of(copy).Finish();
            checks.Remove(copy);
        };

        CopyCheck Of(object copy) => checks.GetValue(copy, one => new CopyCheck(one, fields, contracts));
    }

    private static PropertyInfo GetProperty(JsonPropertyInfo member) => (PropertyInfo)member.AttributeProvider!;

    private void FillNamed()
    {
        var filled = new List<(JsonPropertyInfo Member, FieldInfo Field, object? Before)>();
        foreach (var member in _given.Keys)
        {
            if (fields.FindNamed(member) is { } field)
            {
                filled.Add((member, field, field.GetValue(copy)));
                Fill(field, member);
            }
        }

        foreach (var (member, field, before) in filled)
        {
            var isShown = ShowsCollection(member, field);
            _mayDiffer |= !isShown;
            if (!isShown && !Gives(member))
            {
                field.SetValue(copy, before);
            }

            _placed.Add(member);
        }
    }

    private void Finish()
    {
        if (_mayDiffer && !Place(fields.Hidden))
        {
            var changed = _given.Keys.FirstOrDefault(member => !Gives(member));
            throw new PayloadMisfitException(changed is null ? fields.DescribeMethod() : fields.DescribeChange(GetProperty(changed)));
        }
    }

    /// <summary>Finds a property for each field that needs one. If it fails, the fields are as before.</summary>
    private bool Place(ReadOnlySpan<FieldInfo> open)
    {
        if (open is not [var field, .. var rest])
        {
            return _given.Keys.All(Gives);
        }

        // No JSON tells what a method would answer. So a collection that it may read must be the very one that a property shows.
        var mustBeShown = fields.MustBeShown(field);
        var before = field.GetValue(copy);
        foreach (var member in _given.Keys.Where(one => !_placed.Contains(one) && TypeFields.CanHold(field, GetProperty(one))).ToArray())
        {
            var isNeeded = mustBeShown || !Gives(member);
            _placed.Add(member);
            if (isNeeded && TryFill(field, member) && (mustBeShown ? ShowsCollection(member, field) : Gives(member)) && Place(rest))
            {
                return true;
            }

            _placed.Remove(member);
            field.SetValue(copy, before);
        }

        return !mustBeShown && Place(rest);
    }

    private void Fill(FieldInfo field, JsonPropertyInfo member) =>
        field.SetValue(copy, WholeObjects.Convert(Read(member, _given[member]), field, copy, member.Options));

    // The items of another property may not fit the field.
    private bool TryFill(FieldInfo field, JsonPropertyInfo member) => Holds(() =>
    {
        Fill(field, member);
        return true;
    });

    private bool ShowsCollection(JsonPropertyInfo member, FieldInfo field) => TypeFields.IsCollection(field.FieldType)
        && Holds(() => Equals(field.GetValue(copy), member.Get!(copy) is { } shown ? CollectionClass.Unwrap(shown) : null));

    // The writer may have had other names and converters than the reader, so both values are read and written again.
    private bool Gives(JsonPropertyInfo member) => Holds(() =>
    {
        var computed = Write(member, member.Get!(copy));
        return JsonElement.DeepEquals(computed, _given[member])
            || JsonElement.DeepEquals(Write(member, Read(member, computed)), Write(member, Read(member, _given[member])));
    });

    private static bool Holds(Func<bool> condition)
    {
        try
        {
            return condition();
        }
#pragma warning disable CA1031 // A getter may throw anything while its field is empty.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }
    }

    private static object? Read(JsonPropertyInfo member, JsonElement json) =>
        json.Deserialize(member.PropertyType, WithConverter(member.Options, member));

    private JsonElement Write(JsonPropertyInfo member, object? value) =>
        JsonSerializer.SerializeToElement(value, member.PropertyType, WithConverter(contracts, member));

    private static JsonSerializerOptions WithConverter(JsonSerializerOptions options, JsonPropertyInfo member)
    {
        if (member.CustomConverter is not { } own)
        {
            return options;
        }

        var format = new JsonSerializerOptions(options);
        format.Converters.Insert(0, own);
        return format;
    }
}
