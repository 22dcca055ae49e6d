using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Numerics;
using System.Reflection;
using System.Text;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Counting;

/// <summary>Counts the work that depends on a size. The code that <see cref="CountedCall"/> adds calls these methods.</summary>
[DebuggerNonUserCode]
public static class Sizes
{
    // A longer sequence is often a search that ends early, so only the items that are taken count.
    private const int SequenceCountedAtOnce = 1000;

    private static readonly ConcurrentDictionary<Type, Func<object, int>> Counters = new();

    /// <summary>Comes before .NET makes room for items.</summary>
    public static void Reserve(double items, int itemBytes, Meter meter) => meter.Allocate(items * itemBytes);

    /// <summary>Comes after .NET has made a text, an array or a collection.</summary>
    public static void NoteMade(object? made, int itemBytes, Meter meter) => Reserve(Count(made), itemBytes, meter);

    /// <summary>Comes before a collection grows.</summary>
    public static void Check(object? collection, int itemBytes, Meter meter) => meter.CheckSize((double)Count(collection) * itemBytes);

    /// <summary>Comes before .NET looks at each item.</summary>
    public static void Walk(object? collection, int skipped, double stepsOfItem, Meter meter) =>
        meter.Spend((long)(Math.Max(0, Count(collection) - (uint)skipped) * stepsOfItem));

    /// <summary>From .NET 11 on, <c>array.Max()</c> is a method of spans.</summary>
    public static void WalkSpan<T>(ReadOnlySpan<T> items, double stepsOfItem, Meter meter) =>
        meter.Spend((long)(items.Length * stepsOfItem));

    /// <summary>The time of a multiplication grows faster than its number.</summary>
    public static void NoteNumber(BigInteger number, Meter meter)
    {
        long bytes = number.GetByteCount();
        meter.Spend(bytes + (bytes * bytes / 8192));
    }

    /// <summary>Counts the items of a sequence that .NET computes, such as <see cref="Enumerable.Range"/>.</summary>
    public static IEnumerable<T> CountItems<T>(IEnumerable<T> sequence, Meter meter)
    {
        if (sequence.TryGetNonEnumeratedCount(out var count) && count <= SequenceCountedAtOnce)
        {
            meter.Spend(count);
            return sequence;
        }

        return meter.HasLimits ? CountEach(sequence) : sequence;
    }

    private static IEnumerable<T> CountEach<T>(IEnumerable<T> sequence)
    {
        foreach (var item in sequence)
        {
            Meter.Current.Spend(Prices.ItemBytes);
            yield return item;
        }
    }

    private static long Count(object? value) => value switch
    {
        null => 0,
        string text => text.Length,
        Array items => items.LongLength,
        StringBuilder text => text.Length,
        MemoryStream { CanSeek: true } stream => stream.Length,
        _ => Counters.GetOrAdd(value.GetType(), MakeCounter)(value),
    };

    // Counting must run no code of the user, which a wrapper or a query would.
    private static Func<object, int> MakeCounter(Type type)
    {
        if (type.Namespace != "System.Collections.Generic" || !Libraries.IsOfDotNet(type.Assembly))
        {
            return static _ => 0;
        }

        if (type.IsAssignableTo(typeof(ICollection)))
        {
            return static items => ((ICollection)items).Count;
        }

        var count = type.GetMethod("get_Count") is { } getter ? MethodInvoker.Create(getter) : null;
        return items => count?.Invoke(items) as int? ?? 0;
    }
}
