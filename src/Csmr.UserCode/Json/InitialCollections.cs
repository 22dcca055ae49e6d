using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Json;

/// <summary>
/// JSON has only the items of a collection. So a member of an argument gets the comparer and the kind of collection from its initializer.
/// </summary>
internal static class InitialCollections
{
    public static void Keep(JsonTypeInfo type)
    {
        foreach (var member in type.Kind == JsonTypeInfoKind.Object ? type.Properties : [])
        {
            if (member is { Get: { } get, Set: { } set, CustomConverter: null } && HoldsCollection(member))
            {
                var items = new Lazy<CollectionItems>(() => CollectionItems.Of(type.Options.GetTypeInfo(member.PropertyType)));
                member.Set = (owner, read) => set(owner, read is null ? null : MakeLike(get(owner), read, items));
            }
        }
    }

    // A getter with code of its own may need members that are not read yet.
    private static bool HoldsCollection(JsonPropertyInfo member) =>
        member.PropertyType.IsAssignableTo(typeof(IEnumerable)) && member.PropertyType.IsGenericType
        && (member.AttributeProvider as PropertyInfo)?.GetMethod!.IsDefined(typeof(CompilerGeneratedAttribute)) != false;

    private static object MakeLike(object? initial, object read, Lazy<CollectionItems> declared)
    {
        if (initial is null || CollectionClass.Of(initial.GetType()) is { IsSet: false, IsDictionary: false })
        {
            return read;
        }

        var comparer = CollectionClass.FindComparer(initial);
        if (comparer is null && initial.GetType() == read.GetType())
        {
            return read;
        }

        var items = declared.Value;
        var kind = items.FindKind(initial, out var isExact);
        if (!isExact)
        {
            return read;
        }

        if (!items.IsFillable(kind))
        {
            return items.CreateFull(kind, comparer, items.Copy(read));
        }

        // A set takes an item once. A dictionary would lose a value.
        var made = items.CreateEmpty(kind, comparer);
        return items.Fill(made, items.Copy(read)) || items.KeyType is null ? made : throw new JsonException();
    }
}
