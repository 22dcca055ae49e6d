using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>
/// Lets a reader compare each computed property of a copy with the JSON that it was made of. They differ if the property computes with a
/// field that the JSON lacks. Types whose fields all come back are not compared, so their properties may use the clock or a new formula.
/// </summary>
internal static class ComputedMembers
{
    public static void Compare(JsonTypeInfo reading, JsonSerializerOptions contracts)
    {
        if (!WholeObjects.IsOfUser(reading))
        {
            return;
        }

        var hidden = new HiddenFields(reading);
        var computed = reading.Properties.Where(static one => one is { Set: null, Get: not null, AssociatedParameter: null })
            .Where(one => one.AttributeProvider is PropertyInfo property && hidden.MayChange(property)).ToArray();
        if (computed.Length == 0)
        {
            return;
        }

        // The members of the JSON have any order, so the comparison waits for the end of the object.
        var given = new ConditionalWeakTable<object, Dictionary<JsonPropertyInfo, JsonElement>>();
        foreach (var member in computed)
        {
            var taker = reading.CreateJsonPropertyInfo(typeof(JsonElement), member.Name);
            taker.Set = (owner, json) => given.GetOrCreateValue(owner)[member] = (JsonElement)json!;
            reading.Properties[reading.Properties.IndexOf(member)] = taker;
        }

        reading.OnDeserialized += owner =>
        {
            foreach (var (member, json) in given.GetOrCreateValue(owner))
            {
                if (!Gives(owner, member, json, contracts))
                {
                    throw new PayloadMisfitException(hidden.DescribeChange((PropertyInfo)member.AttributeProvider!));
                }
            }
        };
    }

    // The writer may have had other names and converters than the reader, so both values are read and written again.
    private static bool Gives(object owner, JsonPropertyInfo member, JsonElement json, JsonSerializerOptions contracts)
    {
        var format = contracts;
        if (member.CustomConverter is { } own)
        {
            format = new JsonSerializerOptions(contracts);
            format.Converters.Insert(0, own);
        }

        try
        {
            var computed = Write(member.Get!(owner));
            return JsonElement.DeepEquals(computed, json) || JsonElement.DeepEquals(Write(Read(computed)), Write(Read(json)));
        }
#pragma warning disable CA1031 // A getter may throw anything if its field is empty.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }

        JsonElement Write(object? value) => JsonSerializer.SerializeToElement(value, member.PropertyType, format);

        object? Read(JsonElement written) =>
            written.Deserialize(member.PropertyType, member.CustomConverter is null ? member.Options : format);
    }
}
