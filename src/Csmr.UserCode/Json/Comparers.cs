using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.UserCode.Json;

/// <summary>JSON has no comparers. A collection gets its comparer back from its owner's constructor, or it cannot be stored.</summary>
internal static class Comparers
{
    private static readonly ConditionalWeakTable<Type, Func<object, object?>> Finders = [];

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
            property.Get = owner =>
            {
                var collection = field.GetValue(owner);
                _ = collection is null ? null : clear.Invoke(collection, null);
                return collection;
            };
            return;
        }

        var first = new Lazy<object?>(() => FindOwn(field.GetValue(create())), LazyThreadSafetyMode.PublicationOnly);
        property.Get = owner =>
        {
            var collection = field.GetValue(owner);
            _restored = AreSame(FindOwn(collection), first.Value) ? collection
                : collection is null ? null
                : throw Lost(collection);
            return collection;
        };
    }

    /// <summary>Refuses to write a collection whose comparer no field restores.</summary>
    public static void Guard(JsonTypeInfo collection) => collection.OnSerializing += static value =>
        _restored = ReferenceEquals(value, _restored) || FindOwn(value) is null ? null : throw Lost(value);

    // A class of the user seldom has an Equals.
    private static bool AreSame(object? one, object? other) =>
        Equals(one, other) || (one is not (null or StringComparer) && one.GetType() == other?.GetType());

    /// <summary>Returns the comparer; null for the default one.</summary>
    private static object? FindOwn(object? collection) =>
        collection is null ? null : Finders.GetValue(collection.GetType(), MakeFinder)(collection);

    private static Func<object, object?> MakeFinder(Type type)
    {
        if ((type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer")) is not { PropertyType.IsGenericType: true } property)
        {
            return static _ => null;
        }

        var isOrder = property.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var usual = (isOrder ? typeof(Comparer<>) : typeof(EqualityComparer<>))
            .MakeGenericType(property.PropertyType.GenericTypeArguments).GetProperty("Default")!.GetValue(null);
        return collection => property.GetValue(collection) is var comparer
            && (comparer == usual || (!isOrder && ReferenceEquals(comparer, StringComparer.Ordinal))) ? null : comparer;
    }

    private static InvalidOperationException Lost(object collection) => new(
        $"A {collection.GetType().Name.Split('`')[0]} would come back with another comparer. Keep it in a field of its own type, "
        + "and give the comparer in the field's initializer. The field's class needs a constructor without parameters.");
}
