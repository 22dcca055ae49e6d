using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.UserCode.Json;

/// <summary>The serializer would drop the members of an argument that have no public setter. They arrive, or the call is refused.</summary>
internal static class UnsettableMembers
{
    // What the JSON has said of computed members. It is compared when all others are set.
    [ThreadStatic]
    private static List<(object Owner, JsonPropertyInfo Member, object? Value)>? _given;

    public static void Take(JsonTypeInfo type)
    {
        foreach (var member in type.Kind == JsonTypeInfoKind.Object ? type.Properties : [])
        {
            if (member is { Set: null, Get: not null, AssociatedParameter: null })
            {
                member.Set = HiddenSetters.Find(member.AttributeProvider)
                    ?? ((owner, value) => (_given ??= []).Add((owner, member, value)));
            }
        }
    }

    /// <summary>Forgets the members of a read that has failed.</summary>
    public static void Reset() => _given?.Clear();

    /// <summary>Compares the computed members of the last read.</summary>
    /// <exception cref="ValidationException">A computed member has another value than the JSON had.</exception>
    public static void CheckComputed(CallJson json)
    {
        foreach (var (owner, member, given) in _given ?? Enumerable.Empty<(object, JsonPropertyInfo, object?)>())
        {
            var (computed, type) = (member.Get!(owner), json.Describe(member.PropertyType));
            if (!Equals(computed, given) && !CanonicalJson.Write(computed, type).SequenceEqual(CanonicalJson.Write(given, type)))
            {
                throw new ValidationException($"The field {member.Name} cannot be set. Leave it out, or give it a setter.");
            }
        }
    }
}
