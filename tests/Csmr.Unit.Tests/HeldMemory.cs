using System.Reflection;

namespace Csmr.Unit.Tests;

/// <summary>
/// Adds up the sizes of all objects that one object reaches by its fields.
/// The size of the heap cannot tell this, because pools and other tests free their memory at any time.
/// </summary>
internal static class HeldMemory
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Func<object, object> Clone = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!
        .CreateDelegate<Func<object, object>>();

    public static long Of(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { root };
        var waiting = new Stack<object>([root]);
        var bytes = 0L;
        while (waiting.TryPop(out var next))
        {
            bytes += SizeOf(next);
            foreach (var held in HeldBy(next).Where(seen.Add))
            {
                waiting.Push(held);
            }
        }

        return bytes;
    }

    // A flat copy is as large as its original, and the runtime counts the allocations of each thread exactly.
    private static long SizeOf(object one)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var copy = one is string text ? new string(text.AsSpan()) : Clone(one);
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        GC.KeepAlive(copy);
        return bytes;
    }

    private static IEnumerable<object> HeldBy(object one) => one is Array array
        ? InElements(array)
        : FieldsOf(one.GetType()).SelectMany(field => InPlace(field.FieldType, field.GetValue(one)));

    private static IEnumerable<object> InElements(Array array)
    {
        var type = array.GetType().GetElementType()!;
        return type.IsPrimitive ? [] : array.Cast<object?>().SelectMany(element => InPlace(type, element));
    }

    // A struct is a part of its holder, so only what it refers to counts.
    private static IEnumerable<object> InPlace(Type type, object? value) => value switch
    {
        null => [],
        _ when !type.IsValueType => [value],
        _ when value.GetType().IsPrimitive => [],
        _ => HeldBy(value),
    };

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));
}
