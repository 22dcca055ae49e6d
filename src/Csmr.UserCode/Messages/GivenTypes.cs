using System.Reflection;
using Csmr.UserCode.Checks;

namespace Csmr.UserCode.Messages;

/// <summary>Finds the types of values that code passes as objects. An unknown one is <c>object</c>, and a certain null is null.</summary>
internal static class GivenTypes
{
    /// <summary>Lists the possible types of the last value that an instruction takes.</summary>
    public static Type?[] OfLast(Site use, int position)
    {
        var before = use with { At = use.At - 1 };
        Site[] sources = [.. use.ListSources(position)];
        return before.Is("box", "castclass", "isinst") ? [(Type)before.Operand!]
            : sources is [var only] && only.Is("ldnull") ? [null]
            : [.. sources.Select(static source => Find(source) is { IsValueType: false, IsByRef: false } type ? type : typeof(object))];
    }

    /// <summary>Lists them for each item of a call's <c>params</c>; null if the array comes from elsewhere.</summary>
    public static Type?[][]? OfItems(Site call, int position)
    {
        if (call.ListSources(position).ToArray() is not [var array])
        {
            return null;
        }

        if (array.Operand is MethodInfo { Name: nameof(Array.Empty) } empty && empty.DeclaringType == typeof(Array))
        {
            return empty.ReturnType == typeof(object[]) ? [] : null;
        }

        if (!array.Is("newarr") || !typeof(object).Equals(array.Operand) || FindNumber(array, 0) is not (>= 0 and < 1000 and var length))
        {
            return null;
        }

        // The compiler stores nothing for a null.
        Type?[][] items = [.. Enumerable.Repeat<Type?[]>([null], length)];
        foreach (var (at, taken) in call.In.Flow.ListUses(array.At).Where(use => use.At != call.At))
        {
            var store = call with { At = at };
            if (at > call.At || taken != 0 || !store.Is("stelem") || FindNumber(store, 1) is not { } index || (uint)index >= length)
            {
                return null;
            }

            items[index] = OfLast(store, 2);
        }

        return items;
    }

    private static int? FindNumber(Site use, int position) => use.ListSources(position).ToArray() is [{ Constant: int only }] ? only : null;

    private static Type? Find(Site source) => source.Operand switch
    {
        string => typeof(string),
        Type item when source.Is("newarr") => item.MakeArrayType(),
        FieldInfo field => field.FieldType,
        MethodInfo called => called.ReturnType,
        ConstructorInfo called => called.DeclaringType,
        _ => source.In.Method.GetParameters().ElementAtOrDefault(~source.At - (source.In.Method.IsStatic ? 0 : 1))?.ParameterType,
    };
}
