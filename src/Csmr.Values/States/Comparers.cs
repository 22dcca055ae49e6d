using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.States;

/// <summary>
/// JSON has no comparers. Below level 9, a collection gets its comparer back from its owner's constructor, or it
/// cannot be stored.
/// </summary>
internal static class Comparers
{
    // The collection that is written next, if its field restores its comparer.
    [ThreadStatic]
    private static object? _restored;

    /// <summary>Lets a field keep the collection that the constructor has made.</summary>
    /// <param name="property">The field's contract.</param>
    /// <param name="field">The field.</param>
    /// <param name="create">Makes the owner, as a read does.</param>
    /// <param name="isReading">Whether the contract is for reading.</param>
    public static void Restore(JsonPropertyInfo property, FieldInfo field, Func<object> create, bool isReading)
    {
        if (field.FieldType.GetProperty("Comparer") is null || field.FieldType.GetMethod("Clear") is not { } clear)
        {
            return;
        }

        if (isReading)
        {
            property.ObjectCreationHandling = JsonObjectCreationHandling.Populate;

            // A read must not fill a static collection, which all keys share.
            var isStatic = new Lazy<bool>(
                () => field.GetValue(create()) is { } made && made == field.GetValue(create()), LazyThreadSafetyMode.PublicationOnly);
            property.Get = owner =>
            {
                if (isStatic.Value)
                {
                    field.SetValue(owner, CreateLike(field.GetValue(owner)!));
                }

                var collection = field.GetValue(owner);
                _ = collection is null ? null : clear.Invoke(collection, null);
                return collection;
            };
            return;
        }

        var first = new Lazy<object?>(() => CollectionClass.FindComparer(field.GetValue(create())), LazyThreadSafetyMode.PublicationOnly);
        property.Get = owner =>
        {
            var collection = field.GetValue(owner);
            _restored = AreSame(CollectionClass.FindComparer(collection), first.Value) ? collection
                : collection is null ? null
                : throw Lost(collection);
            return collection;
        };
    }

    /// <summary>Refuses to write a collection whose comparer no field restores.</summary>
    public static void Guard(JsonTypeInfo collection) => collection.OnSerializing += static value =>
        _restored = ReferenceEquals(value, _restored) || CollectionClass.FindComparer(value) is null ? null : throw Lost(value);

    // A class of the user seldom has an Equals.
    private static bool AreSame(object? one, object? other) =>
        Equals(one, other) || (one is not (null or StringComparer) && one.GetType() == other?.GetType());

    private static object CreateLike(object collection) => CollectionClass.FindComparer(collection) is { } comparer
        ? collection.GetType().GetConstructors()
            .Single(static one => one.GetParameters() is [{ Name: nameof(comparer) }]).Invoke([comparer])
        : Activator.CreateInstance(collection.GetType(), nonPublic: true)!;

    private static InvalidOperationException Lost(object collection) => new(
        $"A {collection.GetType().Name.Split('`')[0]} would come back with another comparer. Keep it in a field of its own type, "
        + "and give the comparer in the field's initializer. The field's class needs a constructor without parameters.");
}
