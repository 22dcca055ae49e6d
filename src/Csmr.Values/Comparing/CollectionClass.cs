using System.Collections;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Csmr.Comparing;

/// <summary>What a class of collections has besides its items.</summary>
internal sealed class CollectionClass
{
    private static readonly ConditionalWeakTable<Type, CollectionClass> Known = [];

    private readonly PropertyInfo? _comparer;
    private readonly object? _usual;
    private readonly PropertyInfo? _wrapped;

    private CollectionClass(Type type)
    {
        var interfaces = type.GetInterfaces().Where(static one => one.IsGenericType).Select(static one => one.GetGenericTypeDefinition());
        IsSet = interfaces.Any(static one => one == typeof(ISet<>) || one == typeof(IReadOnlySet<>));
        IsDictionary = interfaces.Any(static one => one == typeof(IDictionary<,>) || one == typeof(IReadOnlyDictionary<,>));
        _wrapped = FindWrapped(type);
        IsReadOnly = _wrapped is not null || type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen"
            || type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal);
        if ((type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer")) is { PropertyType.IsGenericType: true } comparer)
        {
            IsSorted = comparer.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
            _comparer = comparer;
            _usual = (IsSorted ? typeof(Comparer<>) : typeof(EqualityComparer<>))
                .MakeGenericType(comparer.PropertyType.GenericTypeArguments).GetProperty("Default")!.GetValue(null);
        }
    }

    public bool IsSet { get; }

    public bool IsDictionary { get; }

    public bool IsSorted { get; }

    /// <summary>Whether code that holds it cannot change it.</summary>
    public bool IsReadOnly { get; }

    public static CollectionClass Of(Type type) => Known.GetValue(type, static type => new CollectionClass(type));

    /// <summary>Returns the comparer of a collection; null for the default one.</summary>
    public static object? FindComparer(object? collection)
    {
        if (collection is null || Of(collection.GetType()) is not { _comparer: { } property } known)
        {
            return null;
        }

        var comparer = property.GetValue(collection);
        return comparer == known._usual || (!known.IsSorted && ReferenceEquals(comparer, StringComparer.Ordinal)) ? null : comparer;
    }

    /// <summary>Whether a sorted set has an item that was changed after it was added, and so stands at a wrong place.</summary>
    public static bool IsOutOfOrder(IEnumerable collection)
    {
        if (Of(collection.GetType()) is not { IsSorted: true, IsSet: true, _comparer: { } property })
        {
            return false;
        }

        var (comparer, items) = (property.GetValue(collection), collection.Cast<object?>().ToArray());
        var compare = property.PropertyType.GetMethod(nameof(IComparer.Compare))!;
        return items.Zip(items.Skip(1)).Any(pair => (int)compare.Invoke(comparer, [pair.First, pair.Second])! >= 0);
    }

    /// <summary>Returns the collection that the result of <c>AsReadOnly()</c> shows, and each other collection itself.</summary>
    public static object Unwrap(object collection) =>
        Of(collection.GetType())._wrapped is { } wrapped ? Unwrap(wrapped.GetValue(collection)!) : collection;

    private static PropertyInfo? FindWrapped(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        var name = definition == typeof(ReadOnlyCollection<>) ? "Items"
            : definition == typeof(ReadOnlyDictionary<,>) ? "Dictionary"
            : definition == typeof(ReadOnlySet<>) ? "Set"
            : null;
        return name is null ? null : type.GetProperty(name, BindingFlags.Instance | BindingFlags.NonPublic);
    }
}
