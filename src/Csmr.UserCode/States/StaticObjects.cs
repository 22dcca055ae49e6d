using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.Comparing;
using Csmr.States;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.States;

/// <summary>An object that the static fields of the user's code lead to.</summary>
/// <param name="Name">The way to it, such as <c>Shop.Stage.Paid</c> or <c>Shop.Stage.All[2]</c>.</param>
/// <param name="Value">The object.</param>
internal sealed record StaticObject(string Name, object Value);

/// <summary>
/// The objects in the static fields that an entity's code reads, such as <c>Stage.Paid</c>. A state may hold them, and code compares them
/// by reference. It also names the comparers of .NET.
/// </summary>
internal sealed class StaticObjects
{
    private const int DepthMax = 8;

    private static readonly StaticObject[] Comparers =
    [
        new("StringComparer.Ordinal", StringComparer.Ordinal),
        new("StringComparer.OrdinalIgnoreCase", StringComparer.OrdinalIgnoreCase),
        new("StringComparer.InvariantCulture", StringComparer.InvariantCulture),
        new("StringComparer.InvariantCultureIgnoreCase", StringComparer.InvariantCultureIgnoreCase),
        new("ReferenceEqualityComparer.Instance", ReferenceEqualityComparer.Instance),
    ];

    private readonly Dictionary<object, StaticObject> _byValue = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, StaticObject> _byName = [];

    /// <summary>Runs the initializers of the fields. The order of the fields decides which of two names an object gets.</summary>
    public StaticObjects(IEnumerable<FieldInfo> fields)
    {
        var open = new Queue<(StaticObject Found, int Depth)>(Comparers.Concat(fields.SelectMany(Read)).Select(static one => (one, 0)));
        while (open.TryDequeue(out var next))
        {
            var (found, depth) = next;
            _byName.TryAdd(found.Name, found);
            if (found.Value is not string && (found.Value.GetType().IsValueType || _byValue.TryAdd(found.Value, found)) && depth < DepthMax)
            {
                TryRead(() => ListParts(found).ToList())?.ForEach(part => open.Enqueue((part, depth + 1)));
            }
        }
    }

    public IEnumerable<StaticObject> All => _byValue.Values;

    public StaticObject? Find(object value) => _byValue.GetValueOrDefault(value);

    public StaticObject? FindNamed(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Names the comparer of a collection; null if only a constructor can make it again.</summary>
    public string? NameComparer(object? collection) => CollectionClass.FindComparer(collection) is { } comparer
        ? (Find(comparer) ?? Array.Find(Comparers, known => known.Value.Equals(comparer)))?.Name
        : Note.None;

    private static IEnumerable<StaticObject> Read(FieldInfo field) =>
        TryRead(() => field.GetValue(null)) is { } value
            ? [new($"{field.DeclaringType}.{ValueLoss.GetWrittenName(field)}", value)]
            : [];

    private static T? TryRead<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception cause) when (cause is TypeInitializationException or TargetInvocationException or InvalidOperationException)
        {
            // Each method that reads it throws too, so no state holds what is in it.
            return null;
        }
    }

    private static IEnumerable<StaticObject> ListParts(StaticObject owner)
    {
        var type = owner.Value.GetType();
        IEnumerable<(string Step, object? Value)> parts = owner.Value switch
        {
            IDictionary entries => entries.Keys.OfType<IConvertible>()
                .Select(key => ($"[{key.ToString(CultureInfo.InvariantCulture)}]", entries[key]))
                .OrderBy(static entry => entry.Item1, StringComparer.Ordinal),
            IEnumerable items when HasFixedOrder(type) => items.Cast<object?>().Select(static (item, at) => ($"[{at}]", item)),
            _ when type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>) =>
                [(".Value", TryRead(() => type.GetProperty(nameof(Lazy<>.Value))!.GetValue(owner.Value)))],
            _ when ValueComparison.IsOfDotNet(type) && !type.IsAssignableTo(typeof(ITuple)) => [],
            _ => StoredField.ListAll(type).Where(static one => !one.Field.FieldType.IsPointer)
                .Select(field => ($".{field.WrittenName}", field.Field.GetValue(owner.Value))),
        };
        return parts.Where(static part => part.Value is not (null or IConvertible))
            .Select(part => new StaticObject(owner.Name + part.Step, part.Value!));
    }

    // A sequence that is computed may never end, and the order of some sets differs between processes.
    private static bool HasFixedOrder(Type type) => type.IsArray || type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal)
        || type.Namespace is "System.Collections.Generic" or "System.Collections.ObjectModel"
        || ValueLoss.Name(type) is "ImmutableArray" or "ImmutableList" or "ImmutableSortedSet";
}
