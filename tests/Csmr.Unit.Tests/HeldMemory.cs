using System.Reflection;
using System.Runtime.CompilerServices;

namespace Csmr.Unit.Tests;

/// <summary>
/// Adds up the sizes of all objects that one object reaches by its fields.
/// The size of the heap cannot tell this, because pools and other tests free their memory at any time.
/// </summary>
internal static class HeldMemory
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // In a 64-bit process. The header of an array has its length too.
    private const int HeaderBytes = 16;
    private const int ArrayHeaderBytes = 24;
    private const int Alignment = 8;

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

    private static long SizeOf(object one) => Align(one switch
    {
        string text => ArrayHeaderBytes + ((long)text.Length * sizeof(char)),
        Array array => ArrayHeaderBytes + (array.LongLength * SizeInPlace(array.GetType().GetElementType()!)),
        _ => HeaderBytes + FieldsOf(one.GetType()).Sum(static field => SizeInPlace(field.FieldType)),
    });

    // For a class, this is the size of a reference.
    private static long SizeInPlace(Type type) => RuntimeHelpers.SizeOf(type.TypeHandle);

    private static long Align(long bytes) => (bytes + Alignment - 1) / Alignment * Alignment;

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
