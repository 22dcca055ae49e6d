using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Csmr.Comparing;

/// <summary>
/// Makes two unlike values of a type, the first and the second sample. It runs no constructor of a user, which might refuse them.
/// </summary>
internal static class FieldSamples
{
    private const int DepthMax = 3;

    private static readonly Type[] Classes = [typeof(List<>), typeof(HashSet<>), typeof(Dictionary<,>)];

    /// <summary>Returns null if the type has no sample, such as an interface of a user.</summary>
    public static object? Make(Type type, bool isFirst) => Make(type, isFirst, depth: 0);

    /// <summary>Makes an object without its constructor. Its finalizer does not run.</summary>
    public static object CreateBlank(Type type)
    {
        var blank = RuntimeHelpers.GetUninitializedObject(type);
#pragma warning disable CA1816 // The object is not ours.
        GC.SuppressFinalize(blank);
#pragma warning restore CA1816
        return blank;
    }

    private static object? Make(Type declared, bool isFirst, int depth)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        return Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => Enum.ToObject(type, isFirst ? 1 : 2),
            TypeCode.Boolean => isFirst,
            TypeCode.String => isFirst ? " a " : "B",
            TypeCode.DateTime => new DateTime(isFirst ? 2001 : 2101, 2, 3, 4, 5, 6, DateTimeKind.Utc),
            TypeCode.Char or TypeCode.Byte or TypeCode.UInt16 or TypeCode.UInt32 or TypeCode.UInt64 => MakeNumber(type, isFirst ? 101 : 9),
            >= TypeCode.SByte and <= TypeCode.Decimal => MakeNumber(type, isFirst ? 101.125 : -9),
            _ when depth > DepthMax => null,
            _ when type.IsAssignableTo(typeof(IEnumerable)) => MakeCollection(type, isFirst, depth),
            _ when type.IsAbstract || type.IsPointer || type.IsAssignableTo(typeof(Delegate)) => null,
            _ when !type.IsValueType && ValueComparison.IsOfDotNet(type) => null,
            _ => MakeObject(type, isFirst, depth),
        };
    }

    private static object MakeNumber(Type type, double number) => type == typeof(char)
        ? (char)number
        : Convert.ChangeType(number, type, CultureInfo.InvariantCulture);

    private static object MakeObject(Type type, bool isFirst, int depth)
    {
        var sample = CreateBlank(type);
        var fields = type.IsValueType
            ? type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            : TypeFields.ListFields(type);
        foreach (var field in fields.Where(field => field.FieldType != type))
        {
            field.SetValue(sample, Make(field.FieldType, isFirst, depth + 1));
        }

        return sample;
    }

    private static object? MakeCollection(Type type, bool isFirst, int depth)
    {
        var item = type.GetInterfaces().Append(type).FirstOrDefault(static one => one.Name == typeof(IEnumerable<>).Name)
            ?.GenericTypeArguments[0];
        if (item is null || !(type.IsArray || ValueComparison.IsOfDotNet(type)))
        {
            return null;
        }

        // The two samples have other lengths and orders, so a count, a filter or a sort shows.
        bool[] kinds = isFirst ? [true, false] : [false, true, true];
        var items = Array.CreateInstance(item, kinds.Length);
        foreach (var (at, kind) in kinds.Index())
        {
            items.SetValue(Make(item, kind, depth + 1), at);
        }

        return type.IsInstanceOfType(items) ? items : Fill(type, items);
    }

    // A dictionary refuses a key that is null or there already, and a sorted set refuses items without an order.
    private static object? Fill(Type type, Array items)
    {
        var filled = Classes.Where(one => one.GetGenericArguments().Length == type.GenericTypeArguments.Length)
            .Select(one => one.MakeGenericType(type.GenericTypeArguments)).FirstOrDefault(type.IsAssignableFrom, type);
        var first = Array.CreateInstanceFromArrayType(items.GetType(), 1);
        first.SetValue(items.GetValue(0), 0);
        var constructor = filled.GetConstructor([typeof(IEnumerable<>).MakeGenericType(items.GetType().GetElementType()!)]);
        return TryInvoke(constructor, items) ?? TryInvoke(constructor, first);
    }

    private static object? TryInvoke(ConstructorInfo? constructor, Array items)
    {
        try
        {
            return constructor?.Invoke([items]);
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }
}
