using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Csmr.Comparing;

/// <summary>What counts when a value is compared with its copy.</summary>
internal interface IComparisonRules
{
    /// <summary>
    /// Whether it leaves out what no JSON has: comparers, the classes of .NET's collections, and the type of an <c>object</c>.
    /// </summary>
    bool ComparesOnlyJson => false;

    /// <summary>Lists the fields that must come back, with those of the base classes.</summary>
    IEnumerable<FieldInfo> ListFields(Type type);

    /// <summary>Whether two objects of one type are equal in what the listed fields do not tell.</summary>
    bool LookAlike(object value, object copy) => true;

    /// <summary>Whether the type is of a library, so that its <c>Equals</c> decides. Its fields may be caches.</summary>
    bool IsOfLibrary(Type type);

    /// <summary>Whether two references to this object must come back as references to one object.</summary>
    bool HasIdentity(object value);

    /// <summary>Whether this very object must come back.</summary>
    bool IsStatic(object value);
}

/// <summary>
/// Compares a value with the copy that a reader has made of its stored form. Equal JSON proves nothing, so this looks at the objects:
/// fields, types, items, their order, comparers, and shared references.
/// </summary>
internal sealed class ValueComparison
{
    private readonly IComparisonRules _rules;
    private readonly Queue<Pair> _open = [];
    private readonly HashSet<Visit> _visited = [];
    private readonly Dictionary<object, object> _partners = new(ReferenceEqualityComparer.Instance);

    private ValueComparison(IComparisonRules rules) => _rules = rules;

    /// <summary>Finds a difference; null if there is none.</summary>
    /// <param name="rules">What counts.</param>
    /// <param name="value">The value that was written.</param>
    /// <param name="copy">The value that was read.</param>
    /// <param name="declared">The type of the place that holds them.</param>
    /// <param name="place">Its name for people.</param>
    public static ValueLoss? FindLoss(IComparisonRules rules, object? value, object? copy, Type declared, string place)
    {
        var comparison = new ValueComparison(rules);
        comparison._open.Enqueue(new Pair(value, copy, declared, place, null, IsComparer: false));
        while (comparison._open.TryDequeue(out var pair))
        {
            if (comparison.Compare(pair) is { } kind)
            {
                return ValueLoss.Of(
                    pair.IsComparer ? LossKind.Comparer : kind, pair.Field is { } field ? ValueLoss.Name(field) : pair.Place);
            }
        }

        return null;
    }

    public static bool IsOfDotNet(Type type) => type.Namespace is "System" or ['S', 'y', 's', 't', 'e', 'm', '.', ..];

    /// <summary>Whether a text is valid UTF-16.</summary>
    public static bool IsText(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\ud800', '\udfff') is >= 0 and var at)
        {
            if (at + 1 == text.Length || !char.IsSurrogatePair(text[at], text[at + 1]))
            {
                return false;
            }

            text = text[(at + 2)..];
        }

        return true;
    }

    /// <summary>Whether it is a query or an iterator, which computes its items anew each time.</summary>
    public static bool IsLazy(object? value) => value is IEnumerable and IEnumerator;

    public static bool HasOwnEquals(Type type) => type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType is { } owner
        && owner != typeof(object) && owner != typeof(System.ValueType);

    private static LossKind? Unless(bool isEqual, LossKind kind = LossKind.Value) => isEqual ? null : kind;

    // Code that cannot add or remove items does not notice whether it has a set or a list.
    private static bool IsReadOnly(Type declared) =>
        declared.IsInterface && (declared.Name.StartsWith("IReadOnly", StringComparison.Ordinal)
            || declared.Name.StartsWith(nameof(IEnumerable), StringComparison.Ordinal));

    private static bool HasOwnCode(Type collection) => !IsOfDotNet(collection) && !collection.IsArray && collection.Name[0] != '<'
        && (HasOwnCode(collection.BaseType!) || Array.Exists(
            collection.GetMembers(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly),
            static member => member is FieldInfo or MethodInfo { IsVirtual: true }));

    private static bool IgnoresCase(JsonNode node) => node is JsonObject && node.Options?.PropertyNameCaseInsensitive == true;

    private static bool HasNoOrder(Type collection) =>
        collection == typeof(Hashtable) || collection.Namespace == "System.Collections.Concurrent";

    private static bool HasHashOrder(Type collection) =>
        collection.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen";

    private LossKind? Compare(Pair pair) => (pair.Value, pair.Copy) switch
    {
        var (value, copy) when ReferenceEquals(value, copy) => null,
        (null, _) or (_, null) => LossKind.Value,
        (not JsonElement, JsonElement) when _rules.ComparesOnlyJson => null,
        (var value, _) when _rules.ComparesOnlyJson && IsLazy(value) => null,
        (string value, string copy) => Unless(value == copy, IsText(value) ? LossKind.Value : LossKind.Text),
        (char value, char copy) => Unless(value == copy, char.IsSurrogate(value) ? LossKind.Text : LossKind.Value),
        (DateTime value, DateTime copy) => Unless(value == copy && value.Kind == copy.Kind),
        (DateTimeOffset value, DateTimeOffset copy) => Unless(value.EqualsExact(copy)),
        (JsonElement value, JsonElement copy) => Unless(JsonElement.DeepEquals(value, copy)),
        (JsonDocument value, JsonDocument copy) => Unless(JsonElement.DeepEquals(value.RootElement, copy.RootElement)),
        (Memory<byte> value, Memory<byte> copy) => Unless(value.Span.SequenceEqual(copy.Span)),
        (ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> copy) => Unless(value.Span.SequenceEqual(copy.Span)),
        (IEnumerable value, var copy) when value is System.ValueType && value.Equals(copy) => null, // an empty struct may throw
        (IEnumerable value, IEnumerable copy) => CompareObjects(pair, CollectionClass.Unwrap(value), CollectionClass.Unwrap(copy)),
        var (value, copy) => CompareObjects(pair, value, copy),
    };

    private LossKind? CompareObjects(Pair pair, object value, object copy)
    {
        if (!value.GetType().IsValueType)
        {
            if (ReferenceEquals(value, copy) || !_visited.Add(new Visit(value, copy)))
            {
                return null;
            }

            if (_rules.IsStatic(value) || _rules.IsStatic(copy))
            {
                return LossKind.Static;
            }

            if (_rules.HasIdentity(value) && !(_partners.TryAdd(value, copy) && _partners.TryAdd(copy, value)))
            {
                return LossKind.Shared;
            }
        }

        return (value, copy) switch
        {
            (byte[] bytes, byte[] others) => Unless(bytes.AsSpan().SequenceEqual(others)),
            (JsonNode { Parent: not null } node, _) when _rules.HasIdentity(node.Root) => LossKind.Shared,
            (JsonNode node, JsonNode other) => Unless(JsonNode.DeepEquals(node, other) && IgnoresCase(node) == IgnoresCase(other)),
            (IEnumerable items, IEnumerable others) => CompareCollections(pair, items, others),
            _ when value.GetType() != copy.GetType() => LossKind.Type,
            (Delegate code, Delegate other) => CompareDelegates(pair, code, other),
            _ when IsOpaque(value.GetType()) => Unless(value.Equals(copy)),
            _ when !_rules.LookAlike(value, copy) => LossKind.Value,
            _ => CompareFields(pair, value, copy, _rules.ListFields(value.GetType())),
        };
    }

    private bool IsOpaque(Type type) => type.IsPrimitive || type.IsEnum
        || ((IsOfDotNet(type) || _rules.IsOfLibrary(type)) && !type.IsAssignableTo(typeof(ITuple)) && HasOwnEquals(type));

    private LossKind? CompareDelegates(Pair pair, Delegate code, Delegate other)
    {
        _open.Enqueue(pair with { Value = code.Target, Copy = other.Target, Declared = typeof(object) });
        return Unless(code.Method == other.Method);
    }

    private LossKind? CompareFields(Pair pair, object value, object copy, IEnumerable<FieldInfo> fields)
    {
        foreach (var field in fields)
        {
            // People know the member that holds a tuple or a comparer, not the fields in there.
            var named = pair.IsComparer || IsOfDotNet(field.DeclaringType!) ? pair.Field : field;
            _open.Enqueue(
                pair with { Value = field.GetValue(value), Copy = field.GetValue(copy), Declared = field.FieldType, Field = named });
        }

        return null;
    }

    private LossKind? CompareCollections(Pair pair, IEnumerable value, IEnumerable copy)
    {
        var type = value.GetType();
        var (was, now) = (CollectionClass.Of(type), CollectionClass.Of(copy.GetType()));
        var isSameKind = (was.IsSet, was.IsDictionary, was.IsSorted) == (now.IsSet, now.IsDictionary, now.IsSorted);
        var countsKind = !_rules.ComparesOnlyJson && !IsReadOnly(pair.Declared);
        if (type != copy.GetType() && (HasOwnCode(type) ? !_rules.ComparesOnlyJson : !isSameKind && countsKind))
        {
            return LossKind.Type;
        }

        if (HasOwnCode(type) && type == copy.GetType())
        {
            CompareFields(pair, value, copy, _rules.ListFields(type).Where(static field => !IsOfDotNet(field.DeclaringType!)));
        }

        // Without its comparer, a set or a dictionary may have another order.
        if (_rules.ComparesOnlyJson)
        {
            var hasOtherOrder = (now.IsSet || now.IsDictionary) && (CollectionClass.FindComparer(value) is not null || HasHashOrder(type));
            return hasOtherOrder || (HasNoOrder(type) && type.Name != typeof(ConcurrentStack<>).Name)
                ? null
                : CompareItems(pair, value, copy);
        }

        var (comparer, other) = (CollectionClass.FindComparer(value), CollectionClass.FindComparer(copy));
        _open.Enqueue(pair with { Value = comparer, Copy = other, Declared = typeof(object), IsComparer = true });
        return comparer?.GetType() != other?.GetType() ? LossKind.Comparer
            : CollectionClass.IsOutOfOrder(value) ? LossKind.Order
            : CompareItems(pair, value, copy);
    }

    private LossKind? CompareItems(Pair pair, IEnumerable value, IEnumerable copy)
    {
        var (items, others) = (value.Cast<object?>().ToList(), copy.Cast<object?>().ToList());
        if (items.Count != others.Count)
        {
            return LossKind.Items;
        }

        if (value is IDictionary entries && copy is IDictionary found && HasNoOrder(value.GetType()))
        {
            items = [.. entries.Keys.Cast<object>().Select(key => entries[key])];
            others = [.. entries.Keys.Cast<object>().Select(key => found[key])];
        }

        // With another comparer, the order is only a consequence.
        if (CollectionClass.FindComparer(value) is null && !items.SequenceEqual(others) && items.ToHashSet().SetEquals(others))
        {
            return LossKind.Order;
        }

        var declared = pair.Declared.GetElementType() ?? (pair.Declared.GenericTypeArguments is [var only] ? only : typeof(object));
        foreach (var (item, other) in items.Zip(others))
        {
            _open.Enqueue(pair with { Value = item, Copy = other, Declared = declared });
        }

        return null;
    }

    /// <summary>
    /// Two values that must be equal. <c>Field</c> is the nearest field of the user's classes; without one, the place names them.
    /// </summary>
    private readonly record struct Pair(object? Value, object? Copy, Type Declared, string Place, FieldInfo? Field, bool IsComparer);

    private readonly record struct Visit(object Value, object Copy)
    {
        public bool Equals(Visit other) => ReferenceEquals(Value, other.Value) && ReferenceEquals(Copy, other.Copy);

        public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Value), RuntimeHelpers.GetHashCode(Copy));
    }
}
