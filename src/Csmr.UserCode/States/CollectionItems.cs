using System.Collections;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.UserCode.States;

/// <summary>
/// Makes and fills the collections that one declared type can hold. A kind is the name of a class, such as <c>HashSet</c>.
/// </summary>
internal abstract class CollectionItems
{
    protected const string ArrayKind = "Array";

    /// <summary>The type of an item, or of a dictionary's value.</summary>
    public abstract Type ItemType { get; }

    /// <summary>The type of a dictionary's key; null if the JSON is a list.</summary>
    public virtual Type? KeyType => null;

    /// <summary>The kind if nothing says another one.</summary>
    public string UsualKind { get; private set; } = "";

    protected Type Declared { get; private set; } = null!;

    /// <summary>The classes by their kinds, the usual ones first.</summary>
    private OrderedDictionary<string, Type> Classes { get; } = [];

    public static CollectionItems Of(JsonTypeInfo declared)
    {
        var type = declared.Kind == JsonTypeInfoKind.Dictionary
            ? typeof(DictionaryItems<,>).MakeGenericType(declared.KeyType!, declared.ElementType!)
            : typeof(ListItems<>).MakeGenericType(declared.ElementType!);
        var items = (CollectionItems)Activator.CreateInstance(type)!;
        items.Declared = declared.Type;
        foreach (var one in items.ListClasses().Where(declared.Type.IsAssignableFrom))
        {
            items.Classes.Add(one.IsArray ? ArrayKind : ValueLoss.Name(one), one);
        }

        items.UsualKind = items.Classes.Keys.FirstOrDefault() ?? "";
        return items;
    }

    /// <summary>
    /// Returns the kind of a collection. For another class, such as <c>FrozenSet</c>, it is the kind that acts most like it.
    /// </summary>
    public string FindKind(object collection, out bool isExact)
    {
        var type = collection.GetType();
        var kind = type.IsArray ? ArrayKind : ValueLoss.Name(type);
        isExact = Classes.GetValueOrDefault(kind) == type;
        if (isExact)
        {
            return kind;
        }

        var found = CollectionClass.Of(type);
        return Classes.FirstOrDefault(one => CollectionClass.Of(one.Value) is var known
            && (known.IsSet, known.IsDictionary, known.IsSorted) == (found.IsSet, found.IsDictionary, found.IsSorted)).Key ?? UsualKind;
    }

    public bool Has(string kind) => Classes.ContainsKey(kind);

    /// <summary>Whether an empty collection of the kind can be filled later.</summary>
    public bool IsFillable(string kind) => Classes[kind] is { IsArray: false, Namespace: not "System.Collections.Immutable" };

    /// <summary>Makes an empty collection that can be filled. A comparer that the kind cannot take is left out.</summary>
    public object CreateEmpty(string kind, object? comparer)
    {
        var type = Classes[kind];
        var constructor = comparer is null ? null : Array.Find(type.GetConstructors(), one =>
            one.GetParameters() is [var only] && only.Name == nameof(comparer) && only.ParameterType.IsInstanceOfType(comparer));
        return constructor?.Invoke([comparer]) ?? Activator.CreateInstance(type)!;
    }

    /// <summary>The type that the serializer reads the collection as.</summary>
    /// <param name="hasPlainItems">Whether it reads the items too. Otherwise they stay <see cref="JsonElement"/>.</param>
    public abstract Type GetCarrier(bool hasPlainItems);

    /// <summary>Returns the items of a carrier, for <see cref="Fill"/> and <see cref="CreateFull"/>.</summary>
    public abstract ICollection ReadItems(object carrier, Func<JsonElement, int, object?> read);

    /// <summary>Returns the items of any such collection, in the same form.</summary>
    public abstract ICollection Copy(object collection);

    /// <summary>Lists the items of a collection, or the values of a dictionary.</summary>
    public abstract IEnumerable ListValues(object collection);

    /// <summary>Replaces the items. Returns false if the collection has taken two of them for one.</summary>
    public abstract bool Fill(object collection, ICollection items);

    /// <summary>Makes a collection that cannot be filled later.</summary>
    public abstract object CreateFull(string kind, object? comparer, ICollection items);

    /// <summary>Does what <c>AsReadOnly()</c> does, if the declared type can hold the result.</summary>
    public abstract object Wrap(object collection);

    protected abstract IEnumerable<Type> ListClasses();
}

/// <summary>The collections whose JSON is a list.</summary>
internal class ListItems<T> : CollectionItems
{
    public override Type ItemType => typeof(T);

    public override Type GetCarrier(bool hasPlainItems) => hasPlainItems ? typeof(List<T>) : typeof(List<JsonElement>);

    public override ICollection ReadItems(object carrier, Func<JsonElement, int, object?> read) =>
        carrier as List<T> ?? [.. ((List<JsonElement>)carrier).Select((item, position) => (T)read(item, position)!)];

    public override ICollection Copy(object collection) => ((IEnumerable<T>)collection).ToList();

    public override IEnumerable ListValues(object collection) => (IEnumerable)collection;

    public override bool Fill(object collection, ICollection items)
    {
        if (collection is Queue<T> queue)
        {
            queue.Clear();
            ((List<T>)items).ForEach(queue.Enqueue);
            return true;
        }

        var target = (ICollection<T>)collection;
        target.Clear();
        foreach (var item in (IEnumerable<T>)items)
        {
            Add(target, item);
        }

        return target.Count == items.Count;
    }

    public override object CreateFull(string kind, object? comparer, ICollection items) => kind switch
    {
        ArrayKind => ((List<T>)items).ToArray(),
        nameof(ImmutableArray) => ((List<T>)items).ToImmutableArray(),
        nameof(ImmutableList) => ((List<T>)items).ToImmutableList(),
        _ => ((List<T>)items).ToImmutableSortedSet(comparer as IComparer<T>),
    };

    public override object Wrap(object collection) => collection switch
    {
        ISet<T> set when Declared.IsAssignableFrom(typeof(ReadOnlySet<T>)) => new ReadOnlySet<T>(set),
        IList<T> list when Declared.IsAssignableFrom(typeof(ReadOnlyCollection<T>)) => new ReadOnlyCollection<T>(list),
        _ => collection,
    };

    protected virtual void Add(ICollection<T> collection, T item) => collection.Add(item);

    protected override IEnumerable<Type> ListClasses() =>
    [
        typeof(List<T>), typeof(HashSet<T>), typeof(SortedSet<T>), typeof(Queue<T>), typeof(LinkedList<T>), typeof(T[]),
        typeof(ImmutableArray<T>), typeof(ImmutableList<T>), typeof(ImmutableSortedSet<T>),
    ];
}

/// <summary>The collections whose JSON is an object.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
internal sealed class DictionaryItems<TKey, TValue> : ListItems<KeyValuePair<TKey, TValue>>
    where TKey : notnull
{
    public override Type ItemType => typeof(TValue);

    public override Type KeyType => typeof(TKey);

    public override Type GetCarrier(bool hasPlainItems) =>
        hasPlainItems ? typeof(Dictionary<TKey, TValue>) : typeof(Dictionary<TKey, JsonElement>);

    public override ICollection ReadItems(object carrier, Func<JsonElement, int, object?> read) =>
        carrier as Dictionary<TKey, TValue> ?? (ICollection)((Dictionary<TKey, JsonElement>)carrier)
            .Select((entry, position) => KeyValuePair.Create(entry.Key, (TValue)read(entry.Value, position)!)).ToList();

    public override IEnumerable ListValues(object collection) =>
        ((IEnumerable<KeyValuePair<TKey, TValue>>)collection).Select(static entry => entry.Value);

    public override object CreateFull(string kind, object? comparer, ICollection items) =>
        ImmutableSortedDictionary.Create<TKey, TValue>(comparer as IComparer<TKey>)
            .SetItems((IEnumerable<KeyValuePair<TKey, TValue>>)items);

    public override object Wrap(object collection) =>
        Declared.IsInterface ? new ReadOnlyDictionary<TKey, TValue>((IDictionary<TKey, TValue>)collection) : collection;

    protected override void Add(ICollection<KeyValuePair<TKey, TValue>> collection, KeyValuePair<TKey, TValue> item) =>
        ((IDictionary<TKey, TValue>)collection)[item.Key] = item.Value;

    protected override IEnumerable<Type> ListClasses() =>
    [
        typeof(Dictionary<TKey, TValue>), typeof(SortedDictionary<TKey, TValue>), typeof(SortedList<TKey, TValue>),
        typeof(OrderedDictionary<TKey, TValue>), typeof(ImmutableSortedDictionary<TKey, TValue>),
    ];
}
