using System.Collections;
using System.Reflection;
using Csmr.States;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.States;

/// <summary>Compares a static field of the running program with that of the entity's counted copy, which has its own.</summary>
internal static class StaticValues
{
    private const int DepthMax = 4;

    /// <summary>Whether the program has changed the field's object, for example by filling a table at its start.</summary>
    public static bool Differ(FieldInfo written, FieldInfo copy)
    {
        try
        {
            // The copy comes first, because only its initializer ends at a limit.
            return Hash(copy.GetValue(null), DepthMax) != Hash(written.GetValue(null), DepthMax);
        }
        catch (Exception cause) when (cause is TypeInitializationException or TargetInvocationException or InvalidOperationException)
        {
            // An initializer that throws does so in both.
            return false;
        }
    }

    // The two have different types, and a set may have another order.
    private static int Hash(object? value, int depth) => value switch
    {
        IConvertible or ISpanFormattable when value is Enum || Libraries.IsOfDotNet(value.GetType().Assembly) => value.GetHashCode(),
        null => 0,
        _ when depth == 0 => 1,
        _ => ListParts(value).Aggregate(1, (sum, part) => unchecked(sum + HashCode.Combine(Hash(part, depth - 1)))),
    };

    private static IEnumerable<object?> ListParts(object value)
    {
        var type = value.GetType();
        if (type.IsArray || (value is IEnumerable && type.Namespace == "System.Collections.Generic"))
        {
            return ((IEnumerable)value).Cast<object?>();
        }

        return StoredField.ListAll(type).Select(static stored => stored.Field)
            .Where(field => (type.IsValueType || !Libraries.IsOfDotNet(field.Module.Assembly)) && !field.FieldType.IsPointer)
            .Select(field => field.GetValue(value));
    }
}
